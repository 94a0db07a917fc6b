/**
 * Checks every node that would answer a linearizable read by itself, whether or not a client asks:
 * it has every committed write to the key, and nobody can be elected. A lease that is a few ticks
 * too long hardly ever causes a stale read, because an election, a write and a read must all fall
 * into these ticks. Here it fails at the first of them.
 *
 * Each node is judged by its clock at the moment of the check, also between its turns and while it
 * is paused.
 */
import type { Key } from "../../../contract/Key.ts"
import type { Node } from "../../../node/Node.ts"
import { TICK_MILLIS } from "../../../node/Ticker.ts"
import type { State } from "../../../raft/State.ts"
import type { Host } from "../../cluster/Host.ts"
import type { Replica } from "../../cluster/ReplicaWatch.ts"
import * as SimClock from "../../engine/SimClock.ts"
import type { World } from "../../engine/World.ts"
import type { Oracles } from "../Oracles.ts"
import * as Electorate from "./Electorate.ts"
import { HolderWaitOracle } from "./HolderWaitOracle.ts"
import * as KeyChanges from "./KeyChanges.ts"

/** The last tick of a process, and when it was counted by the node's clock. */
interface LastTick {
  readonly node: Node["Service"]
  readonly now: number
  readonly atMicros: number
}

/** Asking every node for its vote is dear, so it is done at most once in this time. */
const POLL_MICROS = 1_000 * TICK_MILLIS / 2

/** A node would answer a read of no keys whenever it would answer any. */
const NO_KEYS: ReadonlyArray<Key> = []

export class LocalReadOracle {
  readonly #world: World
  readonly #hosts: ReadonlyArray<Host>
  readonly #oracles: Oracles
  readonly #changes = new KeyChanges.KeyChanges()
  readonly #waits: HolderWaitOracle
  readonly #lastTicks: Array<LastTick | undefined> = []
  #nextPollMicros = 0

  constructor(world: World, hosts: ReadonlyArray<Host>, oracles: Oracles) {
    this.#world = world
    this.#hosts = hosts
    this.#oracles = oracles
    this.#waits = new HolderWaitOracle(world)
  }

  /** Called after every event. */
  observe(): void {
    let reader: Host | undefined
    for (const host of this.#hosts) {
      const { node, number, replica } = host
      if (node === undefined || replica === undefined) continue
      if (this.#lastTicks[number]?.node !== node) this.#changes.watch(replica)
      this.#noteTick(number, node)
      this.#waits.observe(number, node.state())
      if (node.wouldReadNow("local", NO_KEYS) === undefined) continue
      reader = host
      this.#checkTerm(node.state())
      if (replica.appliedIndex < this.#world.known.index) this.#checkWrites(host.id, node, replica)
    }
    if (reader !== undefined && this.#world.nowMicros >= this.#nextPollMicros) this.#poll(reader)
  }

  /** Checks a node that has not applied all committed commands. */
  #checkWrites(id: string, node: Node["Service"], replica: Replica): void {
    const isWrong = (changed: KeyChanges.Changed): boolean => {
      const nowMillis = node.wouldReadNow("local", [changed.key])
      return nowMillis !== undefined && !KeyChanges.hasExpired(replica, changed, nowMillis)
    }
    const key = node.wouldReadNow("local") === undefined
      ? this.#changes.outdated(replica).find(isWrong)?.key
      : "any key"
    if (key === undefined) return
    this.#world.violate(
      "local-read-recent",
      `${id} would answer a read of ${key} by itself from its state at index ` +
        `${replica.appliedIndex}, although ${this.#world.known.index} is committed`
    )
  }

  /** No promise binds the voters of a candidate that the leader has asked to take over. */
  #checkTerm({ config, term }: State): void {
    const hasSuccessor = term < this.#world.known.term
    if (!hasSuccessor && !this.#oracles.handedOver.has(term)) return
    this.#world.violate(
      "lease-excludes-election",
      `${config.id} would answer a read by itself in term ${term}, although ` +
        (hasSuccessor ? "a later term has a leader" : "its leader has sent TimeoutNow")
    )
  }

  #poll(reader: Host): void {
    this.#nextPollMicros = this.#world.nowMicros + POLL_MICROS
    const free: Array<State> = []
    for (const { node, number } of this.#hosts) {
      // Such a node may have forgotten how long it promised not to vote, but nobody gets its vote.
      if (this.#oracles.restores.isRefusedByAll(number)) continue
      const state = node?.state()
      if (state !== undefined && Electorate.isFree(state, this.#ticksSince(number))) {
        free.push(state)
      }
    }
    const election = Electorate.possibleElection(free)
    if (election === undefined) return
    this.#world.violate(
      "lease-excludes-election",
      `${reader.id} would answer a read by itself, although ${election.winner} could be elected ` +
        `with the votes of ${election.voters.join(", ")}`
    )
  }

  #noteTick(number: number, node: Node["Service"]): void {
    const { now } = node.state()
    const last = this.#lastTicks[number]
    if (last?.node === node && last.now === now) return
    this.#lastTicks[number] = { node, now, atMicros: this.#clockMicros(number) }
  }

  /** The ticks that the node could count now. It may have carried over a part of one more. */
  #ticksSince(number: number): number {
    const micros = this.#clockMicros(number) - this.#lastTicks[number]!.atMicros
    return Math.floor(micros / (1_000 * TICK_MILLIS))
  }

  #clockMicros(number: number): number {
    const { nowMicros, scenario } = this.#world
    return SimClock.drifted(nowMicros, scenario.clocks[number]?.driftPartsPerMillion ?? 0)
  }
}
