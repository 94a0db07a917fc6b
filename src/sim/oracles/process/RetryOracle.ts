/**
 * Checks that a leader soon retries a write that its Raft core has refused, and resends a lost
 * chunk of a snapshot. The liveness check at the end of a run rarely notices a missing retry,
 * because a longer timeout, a new snapshot or a new leader usually ends the wait.
 */
import { unappliedBytes } from "../../../node/LeaderBatch.ts"
import type { Writes } from "../../../node/requests/Writes.ts"
import type { Action } from "../../../raft/Action.ts"
import type { Index } from "../../../raft/EntryId.ts"
import type { Event, NodeId, Propose } from "../../../raft/Event.ts"
import type { State } from "../../../raft/State.ts"
import * as Proposal from "../../../wire/Proposal.ts"
import type { Machine } from "../../Application.ts"
import type { World } from "../../engine/World.ts"
import type { BacklogOracle } from "./BacklogOracle.ts"
import type { StepOracle, Stepped } from "./StepOracle.ts"

interface Refusal {
  /** In ticks. */
  readonly at: number
  readonly isVerdict: boolean
  /** The size of the refused batch. */
  readonly bytes: number
  /** `Log.unloaded` at that time. */
  readonly unloaded: Index
}

export class RetryOracle implements StepOracle {
  writes: Pick<Writes, "exceedsWindow"> | undefined
  readonly #world: Pick<World, "violate">
  readonly #backlog: BacklogOracle
  readonly #trials: Machine["trials"]
  readonly #shedding: Machine["shedding"]
  /** Defined if the Raft core has refused this node's latest write. */
  #refusal: Refusal | undefined
  /** By follower: the last tick at which the snapshot transfer to it progressed. */
  readonly #transferChangedAt = new Map<NodeId, number>()

  constructor(
    world: Pick<World, "violate">,
    backlog: BacklogOracle,
    { shedding, trials }: Pick<Machine, "shedding" | "trials">
  ) {
    this.#shedding = shedding
    this.#trials = trials
    this.#backlog = backlog
    this.#world = world
  }

  check({ actions, after, before, event }: Stepped): void {
    if (event._tag === "Tick") this.#checkWrites(before)
    if (after.role === "Leader") {
      if (event._tag === "Propose") this.#proposed(after, event, actions)
      this.#checkTransfers(before, event, after, actions)
    } else {
      this.#refusal = undefined
    }
  }

  #proposed(
    { log: { unloaded }, now }: State,
    { items, together = 1 }: Propose,
    actions: ReadonlyArray<Action>
  ): void {
    // Leave out the leader's chores, which precede the first write and are not retried.
    const last = items.slice(together - 1).findLast(({ from }) => from === undefined)
    if (last === undefined) return
    const isRefused = actions.some((action) => action._tag === "Reply" && action.ref === last.ref)
    const command = Proposal.decode(last.bytes)?.command
    const isVerdict = command !== undefined && this.#trials?.isVerdict(command) === true
    const bytes = items.reduce((sum, item) => sum + item.bytes.length, 0)
    this.#refusal = isRefused ? { at: now, bytes, isVerdict, unloaded } : undefined
  }

  /**
   * Checks that a refused write was retried by the end of a batch of inputs (node/Loop.ts). Runs
   * before each tick, because a tick begins the next batch. No retry is required while the leader
   * writes to its disk, transfers its leadership, or must take no entries.
   */
  #checkWrites(state: State): void {
    const { applied, applying, config: { id }, log, now, transfer, writes } = state
    if (this.#refusal === undefined || now === this.#refusal.at) return
    const { at, bytes, isVerdict, unloaded } = this.#refusal
    // Entries that have left the memory may hold another verdict, so the leader first reads them
    // back (node/Verdicts.ts).
    if (isVerdict && log.unloaded > unloaded) return
    // A leader whose window is full first applies its last batch (docs/adr/0052-admission.md).
    if (!isVerdict && applying > applied && this.writes?.exceedsWindow === true) return
    if (!isVerdict && this.#mayNotFit(state, bytes)) return
    if (writes.length > 0 || transfer !== undefined || this.#backlog.isFull(state)) return
    this.#world.violate(
      "retried-in-time",
      `${id} has not retried a write that its Raft core refused ${now - at} ticks ago`
    )
  }

  /** Such writes wait for eviction. Each byte counts four times (docs/adr/0012-memory.md). */
  #mayNotFit(state: State, bytes: number): boolean {
    if (this.#shedding === undefined) return false
    return 4 * (bytes + unappliedBytes(state)) >= this.#shedding.headroomBytes()
  }

  #checkTransfers(before: State, event: Event, after: State, actions: ReadonlyArray<Action>): void {
    const { config: { electionTimeoutTicks, id }, now, progress, snapshots, term } = after
    for (const peer in progress) {
      const { stream } = progress[peer]!
      if (stream === undefined) continue
      const earlier = before.progress[peer]?.stream
      // Round 0 is no answer to a heartbeat, but the receipt for a chunk that is still arriving.
      const isHeartbeatResponse = event._tag === "Receive" && event.from === peer &&
        event.message._tag === "HeartbeatResponse" && event.message.term === term &&
        event.message.round > 0
      // A heartbeat response does not advance a running transfer, even if it changes `stream`.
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
