/**
 * Checks that a leader soon tries again what did not succeed: a write that the Raft core has
 * refused, or a chunk of a snapshot that was lost. The liveness phase rarely notices a missing
 * retry, because a longer timeout, a new snapshot or a new leader usually ends the wait.
 *
 * An instance watches the steps of the Raft core in one process. Times are that process's ticks.
 */
import type { Action } from "../../raft/Action.js"
import type { Event, NodeId, Propose } from "../../raft/Event.js"
import type * as Raft from "../../raft/Raft.js"
import type { State } from "../../raft/State.js"
import type { World } from "../engine/World.js"

export class RetryOracle {
  readonly #world: Pick<World, "violate">
  /** When the Raft core refused a write of this node, if the node has proposed none since. */
  #refusedAt: number | undefined
  /** By follower: when the transfer of its snapshot last changed. */
  readonly #transferChangedAt = new Map<NodeId, number>()

  constructor(world: Pick<World, "violate">) {
    this.#world = world
  }

  /** Returns a function that does what `step` does, and checks each step. */
  watch(step: typeof Raft.step): typeof Raft.step {
    return (before, event) => {
      const stepped = step(before, event)
      const [after, actions] = stepped
      if (event._tag === "Tick") this.#checkWrites(before)
      if (after.role === "Leader") {
        if (event._tag === "Propose") this.#proposed(after, event, actions)
        this.#checkTransfers(before, event, after, actions)
      } else {
        this.#refusedAt = undefined
      }
      return stepped
    }
  }

  #proposed({ now }: State, { items }: Propose, actions: ReadonlyArray<Action>): void {
    const last = items.findLast(({ from }) => from === undefined)
    if (last === undefined) return
    const isRefused = actions.some((action) => action._tag === "Reply" && action.ref === last.ref)
    this.#refusedAt = isRefused ? now : undefined
  }

  /**
   * A tick is the first step of a turn, so the state before it is the one in which the previous
   * turn ended. A leader proposes nothing while it writes to its disk or transfers its leadership.
   */
  #checkWrites({ config: { id }, now, transfer, writes }: State): void {
    if (this.#refusedAt === undefined || now === this.#refusedAt) return
    if (writes.length > 0 || transfer !== undefined) return
    this.#world.violate(
      "retried-in-time",
      `${id} has not proposed a write again that it refused ${now - this.#refusedAt} ticks ago`
    )
  }

  #checkTransfers(before: State, event: Event, after: State, actions: ReadonlyArray<Action>): void {
    const { config: { electionTimeoutTicks, id }, now, progress, snapshots, term } = after
    for (const peer in progress) {
      const { stream } = progress[peer]!
      if (stream === undefined) continue
      const earlier = before.progress[peer]?.stream
      const isHeartbeatResponse = event._tag === "Receive" && event.from === peer &&
        event.message._tag === "HeartbeatResponse" && event.message.term === term
      // A heartbeat response alone is no progress, whatever the leader records.
      const hasChanged = isHeartbeatResponse ? earlier === undefined : earlier !== stream
      if (hasChanged || actions.some((each) => each._tag === "SendChunk" && each.to === peer)) {
        this.#transferChangedAt.set(peer, now)
      }
      const ticks = now - (this.#transferChangedAt.get(peer) ?? now)
      // A leader sends no chunks while it takes its next snapshot.
      if (isHeartbeatResponse && ticks >= electionTimeoutTicks && snapshots.taking === undefined) {
        this.#world.violate(
          "retried-in-time",
          `${id} has sent ${peer} no chunk of its snapshot for ${ticks} ticks, although ${peer} ` +
            "answers heartbeats"
        )
      }
    }
  }
}
