/**
 * Injects random faults into the application, beside those of the nodes (testing/SeededFaults.ts).
 * One process at a time crashes, restarts, pauses or loses its connections. Only launched programs
 * come back after a crash, so other processes only lose their connections.
 */
import type { Fault } from "../../api/Faults.js"
import * as Dice from "../../sim/engine/Dice.js"
import { NO_NODE } from "../../sim/engine/Timeline.js"
import type { Run } from "./Run.js"
import { SHORT_GRACE_MICROS } from "./SimMachine.js"
import type { SimMachine } from "./SimMachine.js"

/** Mean time from the end of one fault to the beginning of the next. */
const GAP_MICROS = 700_000

/** Mean duration of a fault. Pauses must now and then outlast a lease of some seconds. */
const DURATION_MICROS = 1_500_000

/** Each kind, as often as it should be drawn in relation to the others. */
const KINDS: ReadonlyArray<Fault> = [
  "crash",
  "crash",
  "crash",
  "pause",
  "pause",
  "pause",
  "restart",
  "disconnect",
  "disconnect"
]

export class ProcessFaults {
  readonly #run: Run
  readonly #dice: Dice.Dice
  readonly #kinds: ReadonlyArray<Fault>
  #undo: (() => void) | undefined
  #isOver = false
  #count = 0

  constructor(run: Run, kinds: ReadonlyArray<Fault>) {
    this.#run = run
    this.#dice = Dice.make(run.core.world.scenario.seed, "faults of processes")
    this.#kinds = KINDS.filter((kind) => kinds.includes(kind))
    if (this.#kinds.length > 0) this.#next()
  }

  /** Ends the current fault. No further faults follow. */
  end(): void {
    this.#isOver = true
    this.#recover()
  }

  #after(meanMicros: number, work: () => void): void {
    this.#run.core.world.timeline.after(this.#dice.exponential(meanMicros), NO_NODE, "fault", work)
  }

  #recover(): void {
    this.#undo?.()
    this.#undo = undefined
  }

  #next(): void {
    this.#recover()
    this.#after(GAP_MICROS, () => {
      if (this.#isOver) return
      const choices = this.#kinds.flatMap((kind) =>
        this.#run.machines.filter((each) => this.#fits(kind, each)).map((machine) => ({
          kind,
          machine
        }))
      )
      const chosen = choices[this.#dice.below(choices.length || 1)]
      this.#undo = chosen && this.#begin(chosen.kind, chosen.machine)
      if (this.#undo === undefined) this.#next()
      else this.#after(DURATION_MICROS, () => this.#next())
    })
  }

  #fits(kind: Fault, machine: SimMachine): boolean {
    if (machine.running === undefined || machine.isPaused) return false
    return kind === "disconnect"
      ? this.#run.isConnected(machine)
      : machine.hasLaunched && machine.node === undefined
  }

  /** Returns the function that ends the fault; undefined if it is over at once. */
  #begin(kind: Fault, machine: SimMachine): (() => void) | undefined {
    const { core, history } = this.#run
    const { host, name, process } = machine
    // A fault that is left out takes its time all the same, so that the later ones stay in place.
    if (!this.#run.allows(`process ${++this.#count}`)) {
      return kind === "disconnect" ? undefined : () => {}
    }
    if (kind === "disconnect") return void this.#run.disconnect(machine)
    if (kind === "pause") {
      const { scheduler } = host.process!
      history.addFault(`${name} is paused`)
      scheduler.pause()
      return () => {
        if (process!.isAlive) history.addFault(`${name} continues`)
        scheduler.resume()
      }
    }
    history.addFault(`${name} ${kind === "crash" ? "crashes" : "is asked to stop"}`)
    if (kind === "crash") machine.crash()
    else machine.stopProcess(SHORT_GRACE_MICROS)
    return () =>
      core.when(() => !process!.isAlive || undefined, () => {
        if (machine.isKeptDown || !machine.isDown) return
        history.addFault(`${name} starts again`)
        machine.start()
      })
  }
}
