/**
 * Faults that a clock would hardly ever place: right after a request has left, or in the middle of
 * a reply. The chance falls with the age of a connection. So a short test and a handshake get their
 * faults, and a long test still gets on. Also the outage of all nodes.
 */
import * as Dice from "../../sim/engine/Dice.js"
import { NO_NODE } from "../../sim/engine/Timeline.js"
import type { Run } from "./Run.js"
import type { SimProcess, Wire, WireHandlers } from "./SimProcess.js"

export class Strikes {
  readonly #run: Run
  readonly #dice: Dice.Dice
  readonly #counts = new Map<string, number>()
  readonly #undo = new Set<() => void>()
  /** The first message of a connection is struck once in so many. 0 if none is. */
  #odds = 0
  #isOver = false

  constructor(run: Run) {
    this.#run = run
    this.#dice = Dice.make(run.core.world.scenario.seed, "strikes")
  }

  start(): void {
    const { faults } = this.#run.settings
    if (faults.includes("requests")) this.#odds = this.#dice.oneOf([4, 12, 40])
    if (!faults.includes("outage") || this.#dice.chance(500)) return
    const micros = 500_000 * 2 ** this.#dice.below(7)
    this.#after(this.#dice.exponential(5_000_000), () => this.#outage(micros))
  }

  end(): void {
    this.#odds = 0
    this.#isOver = true
    for (const undo of this.#undo) undo()
  }

  /** Returns what a new connection calls after each request, and before each reply. */
  of(process: SimProcess) {
    const { name } = process
    const number = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, number)
    const dice = Dice.make(this.#run.core.world.scenario.seed, `connection ${number} of ${name}`)
    let age = 0
    const isOn = () => this.#odds > 0 && name !== "the test"
    const isStruck = (): boolean =>
      isOn() && dice.below(this.#odds + age++) === 0 && this.#run.allows(`${name}/${number}/${age}`)
    return {
      sent: (): void => {
        const [kind, micros] = [dice.below(4), 10_000 * 2 ** dice.below(10)]
        if (isStruck()) this.#after(0, () => this.#strike(process, kind, micros))
      },
      cut: ({ length }: string) => {
        const at = Math.floor(length * dice.below(1_000) / 1_000)
        return { at: isOn() ? at : 0, isLost: isStruck() }
      }
    }
  }

  wrap(
    process: SimProcess,
    handlers: WireHandlers,
    dial: (handlers: WireHandlers) => Wire | undefined
  ): Wire | undefined {
    const { cut, sent } = this.of(process)
    const wire = dial({
      ...handlers,
      received: (text) => {
        const { at, isLost } = cut(text)
        if (at > 0) handlers.received(text.slice(0, at))
        if (!isLost) return handlers.received(text.slice(at))
        this.#run.history.addFault(`a connection of ${process.name} breaks within a reply`)
        handlers.failed("read", "ECONNRESET")
      }
    })
    return wire && { ...wire, write: (text) => (wire.write(text), sent()) }
  }

  #strike(process: SimProcess, kind: number, micros: number): void {
    const { history } = this.#run
    const machine = this.#run.machineOf(process.name)
    if (machine.running !== process || machine.isPaused || this.#isOver) return
    if (kind === 0) {
      history.addFault(`${machine.name} is paused for ${micros / 1_000} ms, after a request`)
      return machine.pause(micros)
    }
    if (kind === 1 || !machine.hasLaunched || machine.node) return this.#run.disconnect(machine)
    history.addFault(`${machine.name} crashes, after a request`)
    machine.crash()
    this.#lasts(micros / 10, () => machine.isDown && !machine.isKeptDown && machine.start())
  }

  #outage(micros: number): void {
    if (this.#isOver || !this.#run.allows("outage")) return
    for (const machine of this.#run.machines.filter(({ node }) => node !== undefined)) {
      machine.crash()
      this.#lasts(micros, () => machine.isKeptDown || machine.start())
    }
  }

  #lasts(micros: number, end: () => void): void {
    const undo = (): void => void (this.#undo.delete(undo) && end())
    this.#undo.add(undo)
    this.#after(micros, undo)
  }

  #after(micros: number, work: () => void): void {
    this.#run.core.world.timeline.after(micros, NO_NODE, "fault", work)
  }
}
