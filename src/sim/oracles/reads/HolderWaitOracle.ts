/**
 * Checks that the holders of read leases delay a commit, a transfer or a change of voters only
 * briefly, whatever happens to them. A holder whose disk hangs still asks for renewals, and could
 * stop all writes for ever.
 */
import * as Configurations from "../../../raft/Configuration.ts"
import type { Index, Term } from "../../../raft/EntryId.ts"
import * as Log from "../../../raft/Log.ts"
import * as ReadGrants from "../../../raft/reads/ReadGrants.ts"
import * as Replication from "../../../raft/replication/Replication.ts"
import type { State } from "../../../raft/State.ts"
import type { World } from "../../engine/World.ts"

/** The leader notices a lag within two samples, which are less than two intervals apart each. */
const NOTICE_HEARTBEATS = 4

/** An entry that a majority holds, and since which tick of the leader it does. */
interface Wait {
  readonly term: Term
  readonly index: Index
  readonly since: number
}

/** For how long the leader may have to honour one grant. */
const grantTicks = ({ config: { heartbeatTicks, limits } }: State): number =>
  ReadGrants.LENGTH_HEARTBEATS * heartbeatTicks * (1 + limits.clockDriftPercent / 100) + 2

export class HolderWaitOracle {
  readonly #world: Pick<World, "marks" | "violate">
  /** By node. */
  readonly #waits: Array<Wait | undefined> = []
  /** By node: since which tick its grants hold up a transfer or a change of voters. */
  readonly #heldUpSince: Array<number | undefined> = []

  constructor(world: Pick<World, "marks" | "violate">) {
    this.#world = world
  }

  observe(node: number, state: State): void {
    this.#checkCommit(node, state)
    this.#checkHandover(node, state)
  }

  #checkHandover(node: number, state: State): void {
    const { config, configuration, now, role, transfer } = state
    const isHeldUp = role === "Leader" && ReadGrants.exist(state) &&
      (transfer !== undefined || Configurations.isJoint(configuration))
    const since = this.#heldUpSince[node] = isHeldUp ? this.#heldUpSince[node] ?? now : undefined
    if (since === undefined || now - since <= grantTicks(state)) return
    this.#world.violate(
      "holders-delay-briefly",
      `${config.id} has waited ${now - since} ticks for the end of its read leases`
    )
  }

  #checkCommit(node: number, state: State): void {
    const { commit, config, log, now, role, term } = state
    const wait = this.#waits[node]
    if (role !== "Leader" || (wait === undefined && !ReadGrants.exist(state))) return
    const index = Replication.heldByMajority(state)
    if (wait?.term !== term || wait.index <= commit || index < wait.index) {
      const isDelayed = index > commit && Log.termAt(log, index) === term
      if (isDelayed) this.#world.marks.hit("commit waited for the holder of a read lease")
      this.#waits[node] = isDelayed ? { term, index, since: now } : undefined
    } else if (now - wait.since > NOTICE_HEARTBEATS * config.heartbeatTicks + grantTicks(state)) {
      this.#world.violate(
        "holders-delay-briefly",
        `${config.id} has not committed entry ${wait.index}, which a majority has held for ` +
          `${now - wait.since} ticks`
      )
    }
  }
}
