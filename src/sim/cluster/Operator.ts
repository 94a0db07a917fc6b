/**
 * A simulated operator. It asks any node to transfer leadership or to change the members, and
 * checks that each request is answered once, in time and truthfully.
 *
 * In every configuration that it requests, a majority of the voters have disks that the scenario
 * never damages.
 */
import type { MembershipOutcome, TransferOutcome } from "../../node/Node.ts"
import type { Configuration } from "../../raft/Configuration.ts"
import * as Configurations from "../../raft/Configuration.ts"
import { NO_NODE } from "../engine/Timeline.ts"
import type { World } from "../engine/World.ts"
import type { FaultKind } from "../faults/Scenario.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { Oracles } from "../oracles/Oracles.ts"
import * as AnswerTime from "./AnswerTime.ts"
import * as HealthyMajority from "./HealthyMajority.ts"
import type { Host } from "./Host.ts"

/**
 * A requested change of members. `expected` is the index of the configuration that the change
 * applies to.
 */
export interface RequestedChange {
  readonly add: ReadonlyArray<string>
  readonly remove: ReadonlyArray<string>
  readonly expected: number
}

type ChangeMembers = Extract<FaultKind, { readonly _tag: "ChangeMembers" }>

export class Operator {
  readonly #world: World
  readonly #oracles: Oracles
  readonly #requested: Array<RequestedChange> = []

  constructor(world: World, oracles: Oracles) {
    this.#world = world
    this.#oracles = oracles
  }

  /**
   * Asks `host`, if it is running, to transfer leadership to `to`. If `to` is undefined, the leader
   * chooses its successor.
   */
  transfer(
    host: Host,
    to: string | undefined,
    decided: (outcome: TransferOutcome) => void = () => {}
  ): void {
    const node = host.status === "Running" ? host.node : undefined
    if (node === undefined) return
    const reply = this.#expectAnswer<TransferOutcome>(host, "a transfer", (outcome) => {
      this.#checkTransfer(host, outcome)
      decided(outcome)
    })
    node.transfer(to, reply.answer)
    reply.hasReturned()
  }

  /**
   * Asks `host`, if it is running, to change the members. Starts the nodes that are to be added.
   */
  changeMembers(
    host: Host,
    change: ChangeMembers,
    hosts: ReadonlyArray<Host>,
    leader?: number
  ): void {
    const node = host.status === "Running" ? host.node : undefined
    const configuration = node?.state().configuration
    if (node === undefined || configuration === undefined) return
    const requested = this.#choose(configuration, change, leader)
    if (requested === undefined) return
    this.#requested.push(requested)
    for (const { id, number } of hosts) if (requested.add.includes(id)) hosts[number]!.start()
    const { expected, remove } = requested
    const add = requested.add.map((id) => ({ id, address: "" }))
    const reply = this.#expectAnswer<MembershipOutcome>(host, "a change of members", (outcome) => {
      this.#checkChange(host, requested, outcome)
    })
    node.changeMembers({ add, remove, expected }, reply.answer)
    reply.hasReturned()
  }

  /** The sets of voters that may result from requested changes. */
  get possible(): ReadonlyArray<ReadonlyArray<string>> {
    const { members } = this.#oracles
    return members.possible.flatMap((configuration) => {
      const { learners, leaving, voters } = configuration
      const staying = voters.filter((id) => !leaving.includes(id))
      const own = learners.length > 0 ? [[...staying, ...learners]] : []
      // Include requests that name an earlier configuration with the same voters. The leader
      // accepts them, too, if only settings such as the feature level have changed since then
      // (raft/membership/MembershipChange.ts).
      const applicable = this.#requested.filter(({ expected }) =>
        expected === configuration.index || (expected < configuration.index &&
          voters.join() === members.asOf(expected).voters.join())
      )
      return [...own, ...applicable.map((requested) => votersAfter(configuration, requested))]
    })
  }

  /**
   * Chooses the change to request. Returns undefined if there is nothing to change, or if damaged
   * disks could cost the new configuration its majority.
   */
  #choose(
    configuration: Configuration,
    { add, isLeaderFirst, order, remove }: ChangeMembers,
    leader: number | undefined
  ): RequestedChange | undefined {
    const { scenario } = this.#world
    const isMember = (id: string): boolean => Configurations.isMember(configuration, id)
    const sound = order.filter((node) => !HealthyMajority.hasDamagedDisk(scenario, node)).map(
      nodeId
    )
    const first = isLeaderFirst && leader !== undefined ? [leader, ...order] : order
    const members = [...new Set(first)].map(nodeId).filter(isMember)
    const requested: RequestedChange = {
      add: sound.filter((id) => !isMember(id)).slice(0, add),
      remove: members.slice(0, remove),
      expected: configuration.index
    }
    if (requested.add.length + requested.remove.length === 0) return undefined
    const after = votersAfter(configuration, requested)
    const damaged = HealthyMajority.range(scenario.nodes).filter((node) =>
      HealthyMajority.hasDamagedDisk(scenario, node)
    )
    const lost = after.filter((id) => damaged.some((node) => nodeId(node) === id))
    return 2 * lost.length < after.length ? requested : undefined
  }

  /**
   * Checks that the node answers the request once, in time, and not before the function that sends
   * the request has returned.
   */
  #expectAnswer<A>(host: Host, what: string, answered: (outcome: A) => void) {
    const { node } = host
    let hasReturned = false
    let hasAnswered = false
    const { isAwake: wasAwake, isPaused: wasPaused, pauses } = host
    const millis = AnswerTime.limitMillis(this.#world.scenario, host)
    this.#world.timeline.after(1_000 * millis, NO_NODE, "deadline", () => {
      const hasRun = host.node === node && host.pauses === pauses && !wasPaused && wasAwake
      if (hasAnswered || !hasRun) return
      this.#world.violate("answered-in-time", `${host.id} has not answered ${what}`)
    })
    return {
      hasReturned: () => void (hasReturned = true),
      answer: (outcome: A): void => {
        if (!hasReturned || hasAnswered) {
          const when = hasAnswered ? "twice" : "before the call that sent the request returned"
          this.#world.violate("answered-once", `${host.id} has answered ${what} ${when}`)
        }
        hasAnswered = true
        answered(outcome)
      }
    }
  }

  /**
   * If the node says that the change is done, checks that it is committed and is the requested one.
   */
  #checkChange(host: Host, { add, remove }: RequestedChange, outcome: MembershipOutcome): void {
    const { marks } = this.#world
    if (outcome._tag === "ChangeRefused") marks.hit("change of members refused")
    if (outcome._tag === "UnknownOutcome") marks.hit("change of members unknown")
    if (outcome._tag !== "MembershipChanged") return
    marks.hit("change of members begun")
    // Let the oracles (sim/oracles) record the commit first, because the node answers in the same
    // step that commits the change.
    this.#oracles.checkCommits(host.number)
    const { members } = this.#oracles
    const after = members.asOf(outcome.index)
    const { leaving } = after
    const isSo = members.isCommitted(outcome.index) &&
      add.every((id) => Configurations.isMember(after, id)) &&
      remove.every((id) => leaving.includes(id) || !after.voters.includes(id))
    if (isSo) return
    this.#world.violate(
      "change-true",
      `${host.id} reports that entry ${outcome.index} changed the members as asked, but it did not`
    )
  }

  #checkTransfer(host: Host, outcome: TransferOutcome): void {
    if (outcome._tag !== "Transferred" || this.#oracles.hasLed(outcome.to)) return
    this.#world.violate(
      "transfer-true",
      `${host.id} reports that ${outcome.to} is the leader, but ${outcome.to} has never led`
    )
  }
}

const votersAfter = (
  { learners, leaving, voters }: Configuration,
  { add, remove }: RequestedChange
): ReadonlyArray<string> =>
  [...voters.filter((id) => !leaving.includes(id)), ...learners, ...add]
    .filter((id) => !remove.includes(id))
