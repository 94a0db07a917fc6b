/**
 * Checks that one hung disk harms no client, in runs whose other disks and links are quick
 * (faults/SwarmAhead.ts). Every node applies what is committed while it has room, no transfer holds
 * up writes for long, and a term that no disk has stored deposes no leader.
 */
import type { Entry } from "../../raft/Entry.ts"
import { sizeBytes } from "../../raft/Entry.ts"
import type { State } from "../../raft/State.ts"
import type { World } from "../engine/World.ts"
import type { Scenario } from "../faults/Scenario.ts"
import type { DurableState } from "./DurableState.ts"

/**
 * Number of election timeouts within which a node must apply an entry. It may be cut off for one of
 * them.
 */
const APPLY_TIMEOUTS = 4

/** A transfer has one election timeout, and its target may catch up for another. */
const TRANSFER_TIMEOUTS = 2

/** Maximum average delay of a disk or a link that counts as quick. */
const QUICK_MICROS = 1_000

/** A program may have adjusted a drawn scenario, so that more is slow than one disk at a time. */
const applies = (scenario: Scenario): boolean => {
  const { disk, electionTimeoutMillis, faults, isHungDiskTest, limits, network } = scenario
  return isHungDiskTest === true && limits.aheadBytes > 0 &&
    network.dropPerMille + network.reorderPerMille + disk.stallPerMille === 0 &&
    (network.bytesPerSecond ?? disk.bytesPerSecond ?? scenario.applyMicros) === undefined &&
    [network.delay, disk.sync].every((each) =>
      each.leastMicros + each.meanMicros <= QUICK_MICROS
    ) &&
    faults.every(({ forMicros, trouble }) =>
      trouble._tag === "Stall" || forMicros <= 1_000 * electionTimeoutMillis
    )
}

export class HungDiskOracle {
  readonly #world: World
  readonly #durable: ReadonlyArray<DurableState>
  readonly #untilMicros: number
  /** By index: when it was committed, and the size of the log up to it. */
  readonly #commits = [{ atMicros: 0, totalBytes: 0 }]
  /** By node: when its process started, or it was last unable to follow. */
  readonly #excusedMicros: Array<number> = []
  /** By node: when it was last seen without a transfer of its own leadership. */
  readonly #freeMicros: Array<number> = []

  constructor(world: World, durable: ReadonlyArray<DurableState>) {
    this.#world = world
    this.#durable = durable
    this.#untilMicros = applies(world.scenario) ? world.scenario.safetyMicros : 0
  }

  committed(entry: Entry): void {
    const { nowMicros: atMicros } = this.#world
    if (atMicros >= this.#untilMicros) return
    this.#commits.push({
      atMicros,
      totalBytes: this.#commits.at(-1)!.totalBytes + sizeBytes(entry)
    })
  }

  observe(node: number, before: State | undefined, state: State): void {
    const { marks, nowMicros } = this.#world
    if (nowMicros >= this.#untilMicros) return
    const { applied, config: { id }, role, term, transfer } = state
    if (before === undefined) this.#excusedMicros[node] = nowMicros
    if (role !== "Leader" || transfer === undefined) this.#freeMicros[node] = nowMicros
    if (this.#isOver(this.#freeMicros[node]!, TRANSFER_TIMEOUTS)) {
      this.#world.violate("transfer-ends", `${id} still holds up writes for ${transfer?.to}`)
    }
    const target = before?.transfer && state.progress[before.transfer.to]
    if (target !== undefined && transfer === undefined && target.match < before!.log.last) {
      marks.hit("transfer to a hung node abandoned")
    }
    const isStored = this.#durable.some(({ hardState }) => hardState.term >= term)
    if (before?.role === "Leader" && role === "Follower" && !isStored) {
      this.#world.violate("stable-leader", `${id} is deposed by term ${term}, which no disk has`)
    }
    // The target of a transfer has left its leader's term, and cannot return to it.
    if (!isStored) return this.#markCandidate(node, state)
    if (applied > (before?.applied ?? 0) && this.#durable[node]!.hardState.term < term) {
      marks.hit("node applied in a term that it had not stored")
    }
    this.#checkApplied(node, state)
  }

  #markCandidate(node: number, { config, now, writes }: State): void {
    this.#excusedMicros[node] = this.#world.nowMicros
    if (now - (writes[0]?.since ?? now) < config.electionTimeoutTicks) return
    this.#world.marks.hit("target of a transfer could not store its term")
  }

  #checkApplied(node: number, { applied, config: { id, limits } }: State): void {
    const next = this.#commits[applied + 1]
    if (next === undefined) return
    const stored = this.#commits[Math.min(applied, this.#durable[node]!.entries.length)]!
    // Beyond its limit a node may wait. It gets time to catch up after that, as after a start.
    if (next.totalBytes - stored.totalBytes >= limits.aheadBytes) {
      this.#excusedMicros[node] = this.#world.nowMicros
    }
    if (!this.#isOver(Math.max(next.atMicros, this.#excusedMicros[node]!), APPLY_TIMEOUTS)) return
    this.#world.violate(
      "serves-ahead",
      `${id} has room for entry ${applied + 1}, and has not applied it long after its commit`
    )
  }

  #isOver(sinceMicros: number, timeouts: number): boolean {
    const { nowMicros, scenario } = this.#world
    return nowMicros - sinceMicros > 1_000 * timeouts * scenario.electionTimeoutMillis
  }
}
