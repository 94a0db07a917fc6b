/**
 * The faults of a seed, beside those of single nodes (testing/SeededFaults.ts). One process at a
 * time crashes, restarts or pauses, by the clock or at a request (TargetedFaults.ts). Only launched
 * programs come back after a crash, so other processes only lose their connections.
 *
 * Each fault has a name, and a random generator of its own. So leaving one out moves the others
 * little.
 */
import type { Fault } from "../../api/Faults.ts"
import * as Rng from "../../sim/engine/Rng.ts"
import { NO_NODE } from "../../sim/engine/Timeline.ts"
import type { Run } from "./Run.ts"
import type { SimMachine } from "./SimMachine.ts"
import { SHORT_GRACE_MICROS } from "./SimMachine.ts"
import type { SimProcess } from "./SimProcess.ts"

/** Mean time from the end of one fault by the clock to the beginning of the next. */
const GAP_MICROS = 700_000

/** Mean duration of a fault. Pauses must now and then outlast a lease of some seconds. */
const DURATION_MICROS = 1_500_000

/** Mean time until an outage begins, unless a request has caused it earlier. */
const OUTAGE_GAP_MICROS = 3_000_000

/** The possible durations of an outage. */
const OUTAGE_SECONDS = [0.5, 1, 2, 4, 8, 16, 32] as const

type Weights = Readonly<Partial<Record<Fault | "node", number>>>

/** How often each kind is drawn in relation to the others. */
const BY_CLOCK: Weights = { crash: 3, pause: 3, restart: 1, disconnect: 2 }
const AT_REQUEST: Weights = { crash: 14, pause: 3, restart: 1, disconnect: 1, node: 1, outage: 1 }

type Choice = readonly [kind: keyof Weights, SimMachine]

export class RandomFaults {
  /** The names of the faults so far. */
  readonly struck: Array<string> = []
  areOn = false
  readonly #run: Run
  /** What ends the fault of a process, and the outage. */
  readonly #undo = new Map<"process" | "outage", () => void>()
  #hasHadOutage = false

  constructor(run: Run) {
    this.#run = run
  }

  start(): void {
    const { core, settings } = this.#run
    this.areOn = settings.faults.length > 0
    if (!this.areOn) return
    core.faults.startSeeded(settings.faults, (name) => this.allows(name))
    this.#byClock(1)
    const rng = this.rngOf("o")
    this.#after(rng.exponential(OUTAGE_GAP_MICROS), () => this.#outage("o", rng))
  }

  /** Ends the current faults. No further ones follow. */
  end(): void {
    this.areOn = false
    for (const undo of this.#undo.values()) undo()
  }

  has(kind: Fault): boolean {
    return this.areOn && this.#run.settings.faults.includes(kind)
  }

  rngOf(name: string): Rng.Rng {
    return Rng.make(this.#run.core.world.scenario.seed, `fault ${name}`)
  }

  /** Each fault asks before it happens. A reduced run has only some of them. */
  allows(name: string): boolean {
    return (this.#run.settings.only?.includes(name) ?? true) && this.struck.push(name) > 0
  }

  atRequest(name: string, rng: Rng.Rng, process: SimProcess): void {
    const machine = this.#run.machineOf(process.name)
    const [kind] = process.isAlive && this.#choose(rng, AT_REQUEST, [machine]) || []
    if (kind === "node") this.#run.core.faults.seeded?.inject(name, rng, machine.node?.number)
    else if (kind === "outage") this.#outage(name, rng)
    else if (kind !== undefined && this.allows(name)) {
      this.#begin([kind, machine], rng.exponential(DURATION_MICROS), " after a request")
    }
  }

  #after(micros: number, work: () => void): void {
    this.#run.core.world.timeline.after(micros, NO_NODE, "fault", work)
  }

  #byClock(count: number, fromMicros = 0): void {
    const rng = this.rngOf(`p${count}`)
    this.#after(fromMicros + rng.exponential(GAP_MICROS), () => {
      if (!this.areOn) return
      const micros = rng.exponential(DURATION_MICROS)
      const chosen = this.#choose(rng, BY_CLOCK, this.#run.machines)
      if (chosen !== undefined && this.allows(`p${count}`)) this.#begin(chosen, micros, "")
      this.#byClock(count + 1, chosen === undefined || chosen[0] === "disconnect" ? 0 : micros)
    })
  }

  #choose(rng: Rng.Rng, weights: Weights, machines: ReadonlyArray<SimMachine>) {
    const choices = (Object.keys(weights) as Array<keyof Weights>).flatMap((kind) =>
      machines.filter((machine) => this.#fits(kind, machine))
        .flatMap((machine) => Array.from({ length: weights[kind]! }, (): Choice => [kind, machine]))
    )
    return choices[rng.below(choices.length || 1)]
  }

  #fits(kind: keyof Weights, machine: SimMachine): boolean {
    if (kind === "node") return this.#run.core.faults.seeded?.mayInject === true
    if (!this.has(kind) || machine.running === undefined || machine.isPaused) return false
    if (kind === "outage") return !this.#hasHadOutage
    if (this.#undo.has("process")) return false
    return kind === "disconnect"
      ? this.#run.isConnected(machine)
      : machine.hasLaunched && machine.node === undefined
  }

  #begin([kind, machine]: Choice, micros: number, when: string): void {
    const { core, history } = this.#run
    const { host, name, process } = machine
    if (kind === "disconnect") return this.#run.disconnect(machine)
    if (kind === "pause") {
      const { scheduler } = host.process!
      history.addFault(`${name} is paused${when}`, name)
      scheduler.pause()
      return this.#lasts("process", micros, () => {
        if (process!.isAlive) history.addFault(`${name} continues`)
        scheduler.resume()
      })
    }
    history.addFault(`${name} ${kind === "crash" ? "crashes" : "is asked to stop"}${when}`, name)
    if (kind === "crash") machine.crash()
    else machine.stopProcess(SHORT_GRACE_MICROS)
    const hasEnded = () => !process!.isAlive || undefined
    this.#lasts("process", micros, () => core.when(hasEnded, () => this.#run.revive(machine)))
  }

  #outage(name: string, rng: Rng.Rng): void {
    if (!this.has("outage") || this.#hasHadOutage || !this.allows(name)) return
    this.#hasHadOutage = true
    this.#run.history.addFault("an outage of all nodes begins")
    this.#lasts("outage", 1e6 * rng.oneOf(OUTAGE_SECONDS), this.#run.core.faults.outage())
  }

  #lasts(what: "process" | "outage", micros: number, end: () => void): void {
    const undo = (): void => void (this.#undo.delete(what) && end())
    this.#undo.set(what, undo)
    this.#after(micros, undo)
  }
}
