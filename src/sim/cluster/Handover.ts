/**
 * A planned change of leader in the last phase of a run (Liveness.ts). An operator requests the
 * change, or the leader is asked to stop. In this phase, a majority of the nodes is healthy (free
 * of faults). So the new leader must be elected in the next term, without an election timeout.
 */
import type { Term } from "../../raft/EntryId.ts"
import type { World } from "../engine/World.ts"
import { nodeId } from "../faults/Scenario.ts"
import type { Oracles } from "../oracles/Oracles.ts"
import type { Host } from "./Host.ts"
import type { Operator } from "./Operator.ts"

/** How long a handover may take, in election timeouts. */
export const HANDOVER_TIMEOUTS = 20

export interface Dependencies {
  readonly world: World
  readonly hosts: ReadonlyArray<Host>
  readonly oracles: Oracles
  readonly operator: Operator
  /** The leader among the healthy nodes, if there is one. */
  readonly leader: () => number | undefined
}

export class Handover {
  readonly #deps: Dependencies
  readonly #isStop: boolean
  #from: number
  #to: number
  #term: Term
  #isPending = false

  /**
   * Requests a transfer of leadership from `from`, the current leader, to `to`. With `isStop`, asks
   * the leader to stop instead. `isStop` requires a healthy majority without the leader.
   */
  constructor(deps: Dependencies, from: number, to: number, isStop: boolean) {
    this.#deps = deps
    this.#isStop = isStop
    this.#from = from
    this.#to = to
    this.#term = deps.oracles.termOf(from)
    if (isStop) deps.hosts[from]!.stop()
    else this.#request()
  }

  /** Returns whether the handover is complete, or a text that says why it has failed. */
  check(): boolean | string {
    const { hosts, leader: leaderNow, oracles } = this.#deps
    const leader = leaderNow()
    const isNext = leader !== undefined && oracles.termOf(leader) === this.#term + 1
    if (this.#isStop) {
      const host = hosts[this.#from]!
      if (host.status !== "Down") return false
      host.start()
      if (isNext && leader !== this.#from) return true
      return `${host.id} has stopped, and no other node leads term ${this.#term + 1}`
    }
    if (this.#isPending) return false
    if (isNext && leader === this.#to) return true
    // Request a failed transfer again. A transfer can fail even without faults, for example if a
    // heartbeat arrives late and a follower starts an election.
    if (leader === undefined) return false
    this.#to = leader === this.#to ? this.#from : this.#to
    this.#from = leader
    this.#term = oracles.termOf(leader)
    this.#request()
    return false
  }

  /** Sends the request to the successor, which forwards it to the leader. */
  #request(): void {
    const { hosts, operator, world } = this.#deps
    this.#isPending = true
    operator.transfer(hosts[this.#to]!, nodeId(this.#to), ({ _tag }) => {
      this.#isPending = false
      if (_tag !== "UnknownOutcome") return
      world.violate("liveness", `${hosts[this.#to]!.id} did not learn the outcome of a transfer`)
    })
  }
}
