/**
 * About once a second, a node tells each peer what it knows of the replicas (Comparisons.ts) and to
 * which members it is connected, and asks for the peer's clock (ClusterClock.ts). A lost message is
 * made up for by the next one.
 */
import type { Clock } from "effect"
import * as Configurations from "../../raft/Configuration.ts"
import type { NodeId } from "../../raft/Event.ts"
import type { State } from "../../raft/State.ts"
import { monotonicMillis } from "../../service/MonotonicTime.ts"
import type { PeerCheckMessage, Progress } from "../../wire/PeerCheckMessage.ts"
import type { ApplySteps } from "../ApplySteps.ts"
import type { CorePort } from "../CorePort.ts"
import type { FeatureLevels } from "../FeatureLevels.ts"
import * as Ticker from "../Ticker.ts"
import type { ClusterClock } from "./ClusterClock.ts"
import type { Comparisons } from "./Comparisons.ts"

export const INTERVAL_MILLIS = 1_000

export interface Dependencies {
  readonly clock: Clock.Clock
  readonly time: ClusterClock
  readonly comparisons: Comparisons
  readonly applying: Pick<ApplySteps, "hasDiverged" | "leaderPassed">
  readonly featureLevels: Pick<FeatureLevels, "connected">
}

/**
 * A leader that has committed an entry of its own term has committed every verdict that its state
 * depends on. Any other node may have a snapshot that is ahead of such a verdict.
 */
const progressOf = ({ applied, commit, log, role, term }: State): Progress | undefined =>
  role === "Leader" && log.termAt(commit) === term ? { applied, commit } : undefined

export class PeerChecks {
  /** See `Node.leaderCommit`. */
  leaderCommit = 0
  readonly #deps: Dependencies
  /** The last peer check that was sent, and when, by the monotonic clock. */
  #sent = { id: -1, atMillis: 0 }
  /** In ticks. */
  #dueAt = 0
  /** What each member has reported last. Any of them may become the leader. */
  readonly #connections = new Map<NodeId, ReadonlyArray<NodeId>>()

  constructor(deps: Dependencies) {
    this.#deps = deps
  }

  /** Makes the next turn send a peer check. */
  hasten(): void {
    this.#dueAt = 0
  }

  turn(state: State, core: CorePort): void {
    this.#deps.time.voters = state.configuration.voters
    if (state.now < this.#dueAt) return
    this.#dueAt = state.now + Ticker.toTicks(INTERVAL_MILLIS)
    const { applying, clock, comparisons, featureLevels } = this.#deps
    if (applying.hasDiverged) comparisons.confess()
    const standing = comparisons.standing()
    const peers = Configurations.members(state.configuration).filter((id) => id !== state.config.id)
    if (peers.length === 0) return
    const [id, progress] = [core.newRef(), progressOf(state)]
    this.#sent = { id, atMillis: monotonicMillis(clock) }
    const members = featureLevels.connected(state)
    for (const peer of this.#connections.keys()) {
      if (!members.includes(peer)) this.#connections.delete(peer)
    }
    for (const peer of peers) {
      core.send(peer, { _tag: "PeerCheck", id, progress, ...standing })
      if (members.includes(peer)) core.send(peer, { _tag: "Connections", members })
    }
  }

  /** See `Node.missingVoters`. */
  missingVoters(state: State): ReadonlyArray<NodeId> {
    const { config, configuration: { voters }, leader } = state
    const own = this.#deps.featureLevels.connected(state)
    if (leader === undefined || leader === config.id || !own.includes(leader)) return []
    // Until its first report has arrived, the leader may reach any voter.
    const reached = this.#connections.get(leader) ?? voters
    return voters.filter((id) => reached.includes(id) && !own.includes(id))
  }

  receive(
    from: NodeId,
    message: PeerCheckMessage,
    { configuration }: State,
    core: CorePort
  ): void {
    const { applying, clock, comparisons, time } = this.#deps
    if (!Configurations.isMember(configuration, from)) return
    if (message._tag === "Connections") return void this.#connections.set(from, message.members)
    if (message._tag === "ClockReading") {
      if (message.id !== this.#sent.id) return
      return time.heard(from, message.millis, this.#sent.atMillis)
    }
    const millis = Math.max(0, Math.floor(clock.currentTimeMillisUnsafe()))
    core.send(from, { _tag: "ClockReading", id: message.id, millis })
    comparisons.heard(from, message)
    if (message.progress === undefined) return
    this.leaderCommit = message.progress.commit
    applying.leaderPassed(message.progress)
  }
}
