/** Whether a load balancer should send clients to a node: the answer of `/readyz`. */
import { Clock, Effect, Option } from "effect"
import * as ComparisonRules from "../../node/checks/ComparisonRules.ts"
import type { Node, ReadOutcome, Refused } from "../../node/Node.ts"
import { monotonicMillis } from "../../service/MonotonicTime.ts"

/** In this time, a ready node serves a linearizable read, and writes what that read has seen. */
export const READ_MILLIS = 1_000

const DISK_POLL_MILLIS = 20
const pause = Effect.sleep(DISK_POLL_MILLIS)

const LATE_DISK = `the disk of this node has not written committed entries within ${READ_MILLIS} ms`

/** How long a node that has started waits for other voters. CoreDNS keeps an address for 30 s. */
export const VOTERS_WAIT_MILLIS = 40_000

const refusals: Readonly<Record<Refused["reason"], string>> = {
  NoLeader: "there is no leader",
  Overloaded: "too many requests are pending",
  Behind: "this node has not caught up with the leader",
  Stopping: "this node is stopping"
}

/**
 * Why the node is not ready, or nothing if it is. All nodes run a long script at the same time, so
 * one that `hasServed` since its start stays ready while the replies to its requests will come.
 */
const obstacle = (
  node: Pick<Node["Service"], "read" | "state" | "status">,
  hasServed: boolean
): Effect.Effect<Option.Option<string>> =>
  Effect.gen(function*() {
    const { comparing, id, membership } = node.status()
    if (!membership.members.some((member) => member.id === id && member.role === "Voter")) {
      return Option.some("this node is not a voter")
    }
    if (comparing.last?.outvoted.includes(id)) {
      return Option.some(ComparisonRules.describe(comparing.last))
    }
    // A node serves reads although its disk hangs. But it is no copy then, and a rollout must not
    // stop a second node. If all disks stall, nothing new is committed, so none falls behind.
    let seenIndex = node.state().commit
    const isWritten = (): boolean => node.state().stable >= seenIndex
    const outcome = yield* Effect.callback<ReadOutcome>((resume) =>
      node.read((each) => {
        seenIndex = each._tag === "Readable" ? node.state().applying : 0
        resume(Effect.succeed(each))
      })
    ).pipe(
      Effect.tap(() => isWritten() ? Effect.void : Effect.repeat(pause, { until: isWritten })),
      Effect.timeoutOption(READ_MILLIS)
    )
    if (Option.isNone(outcome)) {
      if (!isWritten()) return Option.some(LATE_DISK)
      const { busy, leader, suspendsTimeouts } = node.status()
      if (hasServed && suspendsTimeouts) return Option.none()
      const slow = busy ?? `a read takes over ${READ_MILLIS} ms`
      return Option.some(leader === undefined ? refusals.NoLeader : slow)
    }
    const read = outcome.value
    return read._tag === "Readable" ? Option.none() : Option.some(refusals[read.reason])
  })

/**
 * Makes the check for a node that has just started. A rollout stops the next node when this one is
 * ready. If that is the leader, the quorum needs the connections between the other voters.
 */
export const make = (
  node: Pick<Node["Service"], "missingVoters" | "read" | "state" | "status">,
  hasServed: () => boolean
): Effect.Effect<Effect.Effect<Option.Option<string>>> =>
  Effect.map(Clock.Clock, (clock) => {
    const untilMillis = monotonicMillis(clock) + VOTERS_WAIT_MILLIS
    let wasReady = false
    const awaited = (): Option.Option<string> => {
      const seconds = Math.ceil((untilMillis - monotonicMillis(clock)) / 1_000)
      const missing = node.missingVoters()
      wasReady ||= missing.length === 0 || seconds <= 0
      return wasReady ? Option.none() : Option.some(
        `this node waits for a connection to ${missing.join(", ")}, which the leader reaches, ` +
          `for at most ${seconds} s more`
      )
    }
    return Effect.suspend(() => Effect.map(obstacle(node, hasServed()), Option.orElse(awaited)))
  })
