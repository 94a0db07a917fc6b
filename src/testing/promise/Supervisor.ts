/**
 * Starts a process again that has exited by itself, and notices one that always exits at its start.
 * Such a service may only be waiting for another one. So it fails the test early only if nothing
 * else can happen. Otherwise it is started less often, because a start can take much real time.
 */
import { NO_NODE } from "../../sim/engine/Timeline.ts"
import { printable } from "../FailureReport.ts"
import * as Output from "./builtins/Output.ts"
import type { Run } from "./Run.ts"
import type { SimMachine } from "./SimMachine.ts"
import type { SimProcess } from "./SimProcess.ts"
import { TEST } from "./SimProcess.ts"

const RESTART_MICROS = 1_000_000

/** A process that exits within this time has exited at its start. */
const START_MICROS = 30_000_000

/** Number of exits in a row from which a failure names them. */
const REPORTED_EXITS = 2

/** Number of exits in a row at which a warning names them. */
const WARNED_EXITS = 10

/** The test fails if nothing but these exits could happen for this time. */
const HOPELESS_MICROS = 50_000_000

/** While the test only waits, a start is delayed by this share of the time without progress. */
const DELAY_SHARE = 1 / 8

/** A test whose last request is younger than this is polling, and not sleeping. */
const POLL_MICROS = 2_000_000

const OUTPUT_LINES = 20

/** The exits in a row of a machine's processes. */
interface Exits {
  readonly count: number
  readonly firstMicros: number
  /** When something else was last going on that could have helped. */
  readonly hopeMicros: number
  /** `how`, `output` and `ranMicros` describe the last process. */
  readonly how: number | string
  readonly output: string
  readonly ranMicros: number
}

export class Supervisor {
  /** The machines for which `cluster.listening` waits. */
  readonly awaited = new Set<string>()
  readonly #run: Run
  readonly #exits = new Map<SimMachine, Exits>()

  constructor(run: Run) {
    this.#run = run
  }

  /** Describes each service that keeps exiting. One that now runs for longer has recovered. */
  get problems(): ReadonlyArray<string> {
    const { nowMicros } = this.#run.core.world
    return [...this.#exits].filter(([{ isKeptDown, process }, { count, ranMicros }]) =>
      count >= REPORTED_EXITS && !isKeptDown &&
      nowMicros - (process?.startedMicros ?? nowMicros) <= ranMicros + RESTART_MICROS
    ).map(([{ name }, exits]) => describe(name, exits))
  }

  exited(process: SimProcess, how: number | string): void {
    const [{ core: { world }, history, deps }, { name }] = [this.#run, process]
    const machine = this.#run.machineOf(name)
    const { isStopping } = machine
    if (how !== 0 && !history.hasFaults) {
      deps.warn(`${name} has exited with ${how}, before any fault, and is started again`)
    }
    history.addFault(`${name} exits with ${how}`, name)
    machine.host.crash()
    if (isStopping) return
    this.#count(machine, process, how)
    if (machine.node !== undefined) world.timeline.after(0, NO_NODE, "exit", () => machine.crash())
    this.#startLater(machine, world.nowMicros)
  }

  #count(machine: SimMachine, process: SimProcess, how: number | string): void {
    const { core: { world: { nowMicros } }, deps } = this.#run
    const { name, output, startedMicros } = process
    const [ranMicros, isAwaited] = [nowMicros - startedMicros, this.awaited.has(name)]
    const hasWorked = ranMicros > START_MICROS || (how === 0 && !isAwaited)
    if (hasWorked) return void this.#exits.delete(machine)
    Output.startKeeping()
    const last = this.#exits.get(machine) ??
      { count: 0, firstMicros: nowMicros, hopeMicros: nowMicros }
    const hopeMicros = !isAwaited || this.#run.isBusy() ? nowMicros : last.hopeMicros
    const exits = { ...last, count: last.count + 1, hopeMicros, how, output, ranMicros }
    this.#exits.set(machine, exits)
    // The timeout of the test runner may come before any report.
    if (exits.count === WARNED_EXITS && !this.#run.faults.areOn) deps.warn(describe(name, exits))
    if (nowMicros - Math.max(hopeMicros, this.#run.history.progressMicros()) >= HOPELESS_MICROS) {
      deps.fail(new Error(describe(name, exits)))
    }
  }

  #startLater(machine: SimMachine, exitMicros: number): void {
    this.#run.core.world.timeline.after(RESTART_MICROS, NO_NODE, "supervisor", () => {
      if (this.#mayDelay(machine, exitMicros)) this.#startLater(machine, exitMicros)
      else this.#run.revive(machine)
    })
  }

  /** A test that sleeps, or has done something new, may rely on a start within a second. */
  #mayDelay(machine: SimMachine, exitMicros: number): boolean {
    const { core: { world: { nowMicros } }, history } = this.#run
    const exits = this.#exits.get(machine)
    if (exits === undefined || exits.count < WARNED_EXITS || !machine.isDown) return false
    const isSleeping = this.#run.machineOf(TEST).process?.hasTimers === true &&
      nowMicros - history.testRequestMicros > POLL_MICROS
    const sinceMicros = Math.max(exits.firstMicros, history.progressMicros([TEST, machine.name]))
    return !isSleeping && nowMicros - exitMicros < DELAY_SHARE * (exitMicros - sinceMicros)
  }
}

const describe = (name: string, { count, how, output }: Exits): string => {
  const lines = output.split("\n").map(printable).filter((line) => line.trim() !== "")
  return [
    `${name} exits with ${how} at its start, ${count} times in a row. Check its environment ` +
    "variables, and launch the services that it needs.",
    lines.length === 0 ? "It has printed nothing." : "Its last output:",
    ...lines.slice(-OUTPUT_LINES).map((line) => `  | ${line}`)
  ].join("\n")
}
