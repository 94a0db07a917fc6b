/**
 * Checks membership changes (thesis 4). It finds the configurations in the logs, and does not rely
 * on how the nodes interpret them. A committed entry must be on the disks of a majority of the
 * voters or, in a joint configuration, of a majority of both sets. A leader must have been elected
 * by such a majority. Every node must use the last configuration in its log. A node may stop
 * because it was removed only if it really is not a member.
 */
import type { Configuration } from "../../raft/Configuration.ts"
import * as Configurations from "../../raft/Configuration.ts"
import type { Entry } from "../../raft/Entry.ts"
import type { Log } from "../../raft/Log.ts"
import * as Logs from "../../raft/Log.ts"
import type { State } from "../../raft/State.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { DurableState } from "./DurableState.ts"

/**
 * Whether `ids` include a majority of `set`. Does not use the quorum code in raft/, because this
 * check must not share the arithmetic that it checks.
 */
const isMajorityOf = (set: ReadonlyArray<string>, ids: ReadonlyArray<string>): boolean =>
  set.length === 0 || 2 * set.filter((id) => ids.includes(id)).length > set.length

export const isMajority = (
  { outgoing, voters }: Pick<Configuration, "voters" | "outgoing">,
  ids: ReadonlyArray<string>
): boolean => isMajorityOf(voters, ids) && isMajorityOf(outgoing, ids)

export class MemberOracle {
  readonly #world: World
  readonly #first: Configuration
  /** Committed configurations, oldest first. */
  readonly #committed: Array<Configuration>
  /** The configurations that were seen in a log or in a message and may still be committed. */
  #possible: Array<Configuration> = []

  constructor(world: World) {
    const { nodes, spares } = world.scenario
    this.#world = world
    const members = Array.from({ length: nodes - spares }, (_, node) => nodeId(node))
    this.#first = Configurations.bootstrap(members)
    this.#committed = [this.#first]
  }

  /** The last configuration that is known to be committed. */
  get last(): Configuration {
    return this.#committed[this.#committed.length - 1]!
  }

  /**
   * The configurations that nodes may be using: the last committed one, and all later ones that are
   * in a log or in a message.
   */
  get possible(): ReadonlyArray<Configuration> {
    return [this.last, ...this.#possible.filter(({ index }) => index > this.last.index)]
  }

  isCommitted(index: number): boolean {
    return this.#committed.some((each) => each.index === index)
  }

  /** The configuration in force at a committed entry. */
  asOf(index: number): Configuration {
    return this.#committed.findLast((each) => each.index <= index) ?? this.#first
  }

  /**
   * The cluster's feature level when the node became a member, or the current level if it has not
   * become one yet.
   */
  levelAtJoining(id: string): number {
    const joined = this.#committed.find((each) => Configurations.members(each).includes(id))
    return Configurations.featureLevel(joined ?? this.last)
  }

  /** Records a committed entry. Called in the order of the log. */
  commit(entry: Entry): void {
    if (entry.kind !== "Configuration") return
    this.#checkAddresses(entry.configuration)
    this.#committed.push(entry.configuration)
  }

  /** Checks that a member's address changes only to one at which it runs at some time. */
  #checkAddresses(configuration: Configuration): void {
    const { marks, scenario: { starts = [] } } = this.#world
    for (const id of Configurations.members(configuration)) {
      const [before = "", address = ""] = [this.last, configuration].map((each) =>
        each.addresses[id]
      )
      if (address === before || !Configurations.isMember(this.last, id)) continue
      marks.hit("new address of a member committed")
      const own = starts.find((_, node) => nodeId(node) === id) ?? []
      if (own.some((start) => start.address === address)) continue
      this.#world.violate(
        "own-address",
        `entry ${configuration.index} moves ${id} to "${address}", which is not its address`
      )
    }
  }

  /**
   * Called for entries in logs and in messages to nodes. Records the entry if it is a
   * configuration.
   */
  seen(entry: Entry): void {
    if (entry.kind !== "Configuration") return
    const { configuration } = entry
    const isKnown = this.#possible.some((each) => Configurations.equals(each, configuration))
    if (!isKnown) this.#possible = [...this.possible.slice(1), configuration]
  }

  /** The last configuration in the log up to `index`. */
  #lastIn(log: Log, index: number): Configuration {
    for (let at = index; at > log.base.index; at--) {
      const entry = log.at(at)
      if (entry?.kind === "Configuration") return entry.configuration
    }
    return this.asOf(Math.min(index, log.base.index))
  }

  /**
   * Whether the nodes in `holders`, which have the entry on their disks, are enough to commit it.
   * `log` is the log of the node that has committed the entry.
   *
   * The holders must be a majority under the configuration in force at the entry, or under the next
   * configuration in the log: the leader may have appended the next configuration before the last
   * of the holders received the entry. If the entry is itself a configuration, the next
   * configuration does not count, because a leader appends it only after the entry is committed.
   */
  isHeld(log: Log, entry: Entry, holders: ReadonlyArray<string>): boolean {
    const { index } = entry
    if (isMajority(this.#lastIn(log, index), holders)) return true
    if (entry.kind === "Configuration") return false
    for (let at = index + 1; at <= log.last; at++) {
      const next = log.at(at)
      if (next?.kind === "Configuration") return isMajority(next.configuration, holders)
    }
    return false
  }

  /**
   * Checks that the voters who elected this leader are a majority. This is checked only if the
   * members have changed in this run. Otherwise the check for one leader per term is enough.
   */
  elected(node: number, { log, term, termStart }: State, voters: ReadonlyArray<string>): void {
    const hasChanged = this.last.index > 0 || this.#possible.length > 0
    if (!hasChanged || isMajority(this.#lastIn(log, termStart - 1), voters)) return
    this.#world.violate(
      "elected-by-majority",
      `${nodeId(node)} leads term ${term} without a majority: it has the votes of ` +
        (voters.join(", ") || "nobody")
    )
  }

  /**
   * Checks which configuration a node uses after a step. `before` is the node's previous state in
   * the same process.
   */
  observe(
    node: number,
    before: State | undefined,
    state: State,
    durableOf: (id: string) => DurableState
  ): void {
    const { configuration, log } = state
    const isSame = before?.configuration === configuration && log.last >= before.log.last
    if (isSame) return
    const expected = this.#lastIn(log, log.last)
    const entry = log.at(configuration.index)
    if (entry !== undefined) {
      this.seen(entry)
      if (state.role === "Leader" && entry.term === state.term) {
        this.#checkChange(node, state, durableOf)
      }
    }
    const hasNoMembers = expected.index === 0 && configuration.voters.length === 0
    if (hasNoMembers || this.#isSame(expected, configuration)) return
    this.#world.violate(
      "last-configuration",
      `${nodeId(node)} uses the configuration of entry ${configuration.index} ` +
        `(${Configurations.describe(configuration)}), but the last one in its log is that of ` +
        `entry ${expected.index} (${Configurations.describe(expected)})`
    )
  }

  /**
   * Checks a configuration that a leader has appended. The entry of the previous configuration and
   * the first entry of the leader's term must be committed. Learners that become voters must have
   * stored the entry of the previous configuration.
   */
  #checkChange(
    node: number,
    { commit, configuration: { index, learners, voters }, log, termStart }: State,
    durableOf: (id: string) => DurableState
  ): void {
    const before = this.#lastIn(log, index - 1)
    if (commit < before.index || commit < termStart) {
      this.#world.violate(
        "one-change-at-a-time",
        `${nodeId(node)} changes the members in entry ${index} before entry ` +
          `${Math.max(before.index, termStart)} is committed: its commit index is ${commit}`
      )
    }
    const term = Logs.termAt(log, before.index)
    for (const id of before.learners) {
      if (learners.includes(id) || !voters.includes(id) || term === undefined) continue
      if (durableOf(id).hasHeld(before.index, term)) continue
      this.#world.violate(
        "learners-first",
        `${nodeId(node)} makes ${id} a voter, although ${id} does not have entry ${before.index}`
      )
    }
  }

  /**
   * Whether two configurations are the same. Ignores addresses, because the initial
   * configuration of this check has none.
   */
  #isSame(one: Configuration, other: Configuration): boolean {
    return Configurations.equals({ ...one, addresses: {} }, { ...other, addresses: {} })
  }

  /**
   * Checks that a snapshot contains the configuration in force at its last entry. Nodes that
   * restore the snapshot will use this configuration.
   */
  snapshot(node: number, index: number, configuration: Configuration): void {
    const { marks } = this.#world
    if (Configurations.isJoint(configuration)) marks.hit("snapshot of a joint configuration")
    if (this.#isSame(configuration, this.asOf(index))) return
    this.#world.violate(
      "snapshot-members",
      `${nodeId(node)} has a snapshot up to ${index} with the members ` +
        `${Configurations.describe(configuration)}, but as of that entry they were ` +
        Configurations.describe(this.asOf(index))
    )
  }

  /**
   * Called when a node stops because it was removed. A committed configuration must lack the node.
   * Configurations from before the node joined do not count.
   */
  removed(node: number): void {
    const id = nodeId(node)
    this.#world.marks.hit("removed node ended")
    // The latest configuration may contain the node: the cluster may have added it again without
    // its knowledge.
    const joinedAt = this.#committed.findIndex((each) => Configurations.isMember(each, id))
    const isOut = this.#committed.findLastIndex((each) => !Configurations.isMember(each, id)) >
      joinedAt
    if (isOut && this.last.index > 0) return
    this.#world.violate(
      "removed-is-no-member",
      `${id} stopped because it had been removed, but it is a member`
    )
  }
}
