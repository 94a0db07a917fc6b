/**
 * Checks that a leader soon steps down if it cannot write to its disk, or no majority answers its
 * heartbeats (thesis 6.2).
 */
import * as Quorum from "../../../raft/election/Quorum.js"
import type { NodeId } from "../../../raft/Event.js"
import type { State } from "../../../raft/State.js"
import type { World } from "../../engine/World.js"
import type { StepOracle, Stepped } from "./StepOracle.js"

/** How long a leader may continue without responses from a majority, in election timeouts. */
const SILENT_TIMEOUTS = 2

/** How long a leader may continue while a disk write is pending, in election timeouts. */
const STALLED_TIMEOUTS = 4

/** A leader may step down this number of ticks too late, because its clock advances in steps. */
const LATE_TICKS = 2

/** A write or a round. */
interface Pending {
  readonly number: number
  readonly since: number
}

export class AbdicationOracle implements StepOracle {
  readonly #world: World
  #writes: Array<Pending> = []
  #rounds: Array<Pending> = []
  /** By follower: the highest round that it has answered in this term. */
  readonly #answered = new Map<NodeId, number>()

  constructor(world: World) {
    this.#world = world
  }

  check({ actions, after, after: { now, role, term }, before, event }: Stepped): void {
    if (event._tag === "Persisted") {
      this.#writes = this.#writes.filter(({ number }) => number > event.seq)
    }
    for (const action of actions) {
      if ("seq" in action) this.#writes.push({ number: action.seq, since: now })
    }
    if (role !== "Leader") return
    if (before.role !== "Leader") {
      this.#rounds = []
      this.#answered.clear()
    }
    if (after.round > before.round) this.#rounds.push({ number: after.round, since: now })
    if (event._tag === "Receive" && event.message.term === term && "round" in event.message) {
      const { from, message: { round } } = event
      this.#answered.set(from, Math.max(round, this.#answered.get(from) ?? 0))
    }
    if (after.configuration !== before.configuration) this.#dropAnswered(before)
    if (event._tag !== "Tick") return
    this.#dropAnswered(after)
    this.#checkAge(after, "a disk write", this.#writes[0], STALLED_TIMEOUTS)
    this.#checkAge(after, "a round of heartbeats", this.#rounds[0], SILENT_TIMEOUTS)
  }

  #dropAnswered({ config, configuration, round }: State): void {
    const upTo = Quorum.reached(
      configuration,
      (voter) => voter === config.id ? round : this.#answered.get(voter) ?? 0
    )
    this.#rounds = this.#rounds.filter(({ number }) => number > upTo)
  }

  #checkAge(state: State, what: string, oldest: Pending | undefined, timeouts: number): void {
    const { config: { electionTimeoutTicks, id }, now, term } = state
    const ticks = now - (oldest?.since ?? Infinity)
    if (ticks <= timeouts * electionTimeoutTicks + LATE_TICKS) return
    this.#world.violate(
      "abdication",
      `${id} still leads term ${term}, although ${what} has been pending for ${ticks} ticks`
    )
  }
}
