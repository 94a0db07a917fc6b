/**
 * Checks a node with `Limits.aheadBytes` (docs/adr/0056-apply-ahead.md): what waits for its disk is
 * bounded, and as a leader it prefers a successor whose disk keeps up.
 */
import * as Quorum from "../../../raft/election/Quorum.ts"
import { sizeBytes } from "../../../raft/Entry.ts"
import type { NodeId } from "../../../raft/Event.ts"
import type { World } from "../../engine/World.ts"
import { isReceipt } from "./AbdicationOracle.ts"
import type { StepOracle, Stepped } from "./StepOracle.ts"

/** The kinds of messages that may wait for the disk. */
const DEFERRED_KINDS = 6

/** A leader may be this share of a window ahead of its disk. */
const LEAD_SHARE = 1 / 8

/** Number of heartbeat intervals after an answer for which a voter counts as reachable. */
const LATE_HEARTBEATS = 2

/** A write that was requested, and is not durable. */
interface Pending {
  readonly seq: number
  readonly bytes: number
  /** Whether it has only entries, so that a long list can merge it. */
  readonly isPlain: boolean
}

export class AheadOracle implements StepOracle {
  readonly #world: World
  #writes: Array<Pending> = []
  /** The number of the last write that was requested before the commit index last rose. */
  #earlierSeq = 0
  /** By follower: the tick at which it last answered a new round. */
  readonly #answeredAt = new Map<NodeId, number>()

  constructor(world: World) {
    this.#world = world
  }

  check(stepped: Stepped): void {
    const { actions, after, before, event } = stepped
    if (after.config.limits.aheadBytes === 0) return
    if (event._tag === "Persisted") this.#writes = this.#writes.filter(({ seq }) => seq > event.seq)
    if (after.commit > before.commit) this.#earlierSeq = before.seq
    for (const action of actions) {
      if (!("seq" in action)) continue
      const entries = action._tag === "Persist" ? action.append : []
      if (entries.length > 0) this.#checkRoom(stepped)
      this.#writes.push({
        seq: action.seq,
        bytes: entries.reduce((sum, entry) => sum + sizeBytes(entry), 0),
        isPlain: action._tag === "Persist" && action.hardState === undefined
      })
    }
    this.#checkLists(stepped)
    if (after.applied > after.stable) this.#world.marks.hit("node applied ahead of its disk")
    if (after.role !== "Leader") return this.#answeredAt.clear()
    if (event._tag === "TransferLeadership" && event.to === undefined) this.#checkSuccessor(stepped)
    if (event._tag !== "Receive") return
    const [was, is] = [before.progress[event.from], after.progress[event.from]]
    if ((is?.round ?? 0) > (was?.round ?? Infinity)) this.#answeredAt.set(event.from, after.now)
    if (was?.mode === "Probe" && is?.mode === "Replicate" && isReceipt(stepped)) {
      this.#world.marks.hit("receipt ended a probe")
    }
  }

  /**
   * The node writes further entries. A follower may be one window beyond its limit. A leader's
   * batch may consist of several proposals, so only its earlier batches count.
   */
  #checkRoom({ after: { config: { id, limits }, role }, event }: Stepped): void {
    const isLeader = role === "Leader"
    if (isLeader && event._tag !== "Propose") return
    const { aheadBytes, inflightBytes, windowsBytes } = limits
    const mostBytes = isLeader
      ? Math.min(aheadBytes, LEAD_SHARE * inflightBytes)
      : aheadBytes + Math.max(inflightBytes, windowsBytes)
    const bytes = this.#writes.filter(({ seq }) => !isLeader || seq <= this.#earlierSeq)
      .reduce((sum, write) => sum + write.bytes, 0)
    if (!isLeader && bytes >= aheadBytes) {
      this.#world.marks.hit("follower took entries beyond aheadBytes")
    }
    if (bytes < mostBytes) return
    this.#world.violate(
      "ahead-is-bounded",
      `${id} takes entries as a ${role.toLowerCase()}, although ${bytes} bytes wait for its disk`
    )
  }

  #checkLists({ after: { config: { id, limits }, deferred, writes } }: Stepped): void {
    const most = limits.inflightAppends + 1
    if (Math.max(writes.length, deferred.length) <= most) return
    const unmerged = this.#writes.filter(({ isPlain }) => !isPlain).length
    const kinds = DEFERRED_KINDS * this.#world.scenario.nodes
    if (writes.length <= most + unmerged && deferred.length <= most + kinds) return
    this.#world.violate(
      "ahead-is-bounded",
      `${id} keeps ${writes.length} pending writes and ${deferred.length} deferred messages`
    )
  }

  #checkSuccessor({ after, before }: Stepped): void {
    const { config: { heartbeatTicks, id }, configuration, now, progress, stable, transfer } = after
    if (transfer === undefined || before.transfer !== undefined) return
    const storedBy = (voter: NodeId): number => voter === id ? stable : progress[voter]?.match ?? 0
    const stored = storedBy(transfer.to)
    if (stored >= Quorum.reached(configuration, storedBy)) return
    const better = configuration.voters.find((voter) =>
      storedBy(voter) > stored && !configuration.leaving.includes(voter) &&
      progress[voter]?.mode === "Replicate" && !progress[voter].isLost &&
      now - (this.#answeredAt.get(voter) ?? -Infinity) <= LATE_HEARTBEATS * heartbeatTicks
    )
    if (better === undefined) return
    this.#world.violate(
      "best-successor",
      `${id} chooses ${transfer.to}, whose disk is behind, although ${better} has stored more`
    )
  }
}
