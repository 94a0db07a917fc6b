/** Logs the progress of a node that needs long to catch up after its start. */
import { Effect, Layer, type Scope } from "effect"
import * as PeerChecks from "../node/checks/PeerChecks.ts"
import { Node } from "../node/Node.ts"
import { monotonicNow } from "../service/MonotonicTime.ts"

/** The time until the first line, and between two lines. */
export const INTERVAL_MILLIS = 10_000

/** The last entry that the node knows of. It may not have received that entry yet. */
export const lastKnown = ({ leaderCommit, state }: Node["Service"]): number => {
  const { log, snapshots: { incoming } } = state()
  return Math.max(log.last, leaderCommit(), incoming?.snapshot.id.index ?? 0)
}

/** Undefined if there is nothing to do. LeaderWatch.ts reports a missing leader. */
const describe = (node: Node["Service"] | undefined): string | undefined => {
  if (node === undefined) return "is still starting, and has not loaded its data yet"
  const [{ appliedIndex, leader }, last] = [node.status(), lastKnown(node)]
  if (leader === undefined || appliedIndex >= last) return undefined
  const { incoming } = node.state().snapshots
  const percent = incoming && Math.floor(100 * incoming.received / incoming.snapshot.sizeBytes)
  return `is still catching up: it has applied ${appliedIndex} of ${last} log entries` +
    (percent === undefined ? "" : `, and has received ${percent}% of the leader's snapshot`)
}

const report = (started: () => Node["Service"] | undefined): Effect.Effect<void> =>
  Effect.gen(function*() {
    const startMillis = yield* monotonicNow
    // Under steady writes, a node is always a little behind. So it has caught up when it has
    // applied what it knew of one poll earlier. A peer check tells it the leader's last entry.
    let [goal, hadLeader, hasLogged] = [Infinity, false, false]
    let [polledMillis, dueMillis] = [0, INTERVAL_MILLIS]
    for (;;) {
      yield* Effect.sleep(PeerChecks.INTERVAL_MILLIS)
      const [node, millis] = [started(), (yield* monotonicNow) - startMillis]
      const subject = `after ${Math.round(millis / 1_000)} s, this node`
      if (node !== undefined) {
        const { appliedIndex, leader } = node.status()
        if (appliedIndex >= goal) {
          return hasLogged ? yield* Effect.logInfo(`${subject} has caught up`) : undefined
        }
        if (hadLeader) goal = leader === undefined ? Infinity : lastKnown(node)
        hadLeader ||= leader !== undefined
        // The wait for the first leader does not count.
        if (!hadLeader) dueMillis += millis - polledMillis
      }
      polledMillis = millis
      const text = millis < dueMillis ? undefined : describe(node)
      if (text === undefined) continue
      hasLogged = true
      dueMillis = millis + INTERVAL_MILLIS
      yield* Effect.logWarning(`${subject} ${text}`)
    }
  })

type Attach = Layer.Layer<never, never, Node>

/** Run it before the data folder is opened. Returns the layer that passes it the started node. */
export const begin: Effect.Effect<Attach, never, Scope.Scope> = Effect.gen(function*() {
  let started: Node["Service"] | undefined
  yield* Effect.forkScoped(report(() => started))
  return Layer.effectDiscard(Effect.map(Node, (node) => started = node))
})
