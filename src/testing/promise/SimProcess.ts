/**
 * The event loop of a simulated process that runs ordinary asynchronous code. Its callbacks keep
 * the order that Node.js would give them.
 *
 * They are no events of the cluster's timeline, and draw no random numbers. Libraries keep state
 * between two runs, such as a pool of buffers with its timer, and that must not change a run.
 */
import { AsyncResource } from "node:async_hooks"
import { setMaxListeners } from "node:events"
import type * as Simulated from "../../cache/Simulated.js"
import type { ClientHost } from "../../sim/clients/ClientHost.js"
import * as Dice from "../../sim/engine/Dice.js"
import type { SimScheduler } from "../../sim/engine/SimScheduler.js"
import { NO_NODE, Timeline } from "../../sim/engine/Timeline.js"
import type { World } from "../../sim/engine/World.js"
import * as Globals from "../Globals.js"
import { currentLine, NEVER_MILLIS } from "../RealWaits.js"
import type { Process, Program } from "./Api.js"
import { ProcessEnded } from "./ProcessEnded.js"
import * as Turns from "./Turns.js"

export type Outcome<A> = { readonly value: A } | { readonly error: unknown }

export const outcomeOf = <A>(work: () => A | PromiseLike<A>): Promise<Outcome<A>> =>
  (async () => work())().then((value) => ({ value }), (error: unknown) => ({ error }))

export type Cancel = () => void

/** The client's end of a connection to a Redis port. Texts have one character for each byte. */
export interface Wire {
  readonly write: (text: string) => void
  readonly end: () => void
  readonly reset: () => void
}

/** Each is called in a turn of the process. `failed` gets the code of a system error. */
export interface WireHandlers {
  readonly connected: () => void
  readonly received: (text: string) => void
  readonly ended: () => void
  readonly failed: (call: string, code: string) => void
}

/** What a process needs of its run. */
export interface Parts {
  readonly world: World
  /** Fails the test. `how` is the last line of its events. */
  readonly fail: (error: unknown, how?: string) => void
  readonly isOver: () => boolean
  readonly seamOf: (process: SimProcess) => Simulated.Process
  readonly dial: (process: SimProcess, host: string, port: number, handlers: WireHandlers) => Wire
  readonly listen: (
    process: SimProcess,
    port: number,
    accept: (wire: Wire) => WireHandlers
  ) => { readonly port: number; readonly close: () => void }
  readonly real: (
    process: SimProcess,
    work: () => unknown,
    end: (it: Outcome<unknown>) => void
  ) => void
  readonly exit: (process: SimProcess, code: number) => void
}

/** A turn of the event loop takes time, so that a loop of `setImmediate` cannot stop the clock. */
const TURN_MICROS = 20

const TICK_MICROS = 1_000

/** With a negative window, a timeline never has a choice. */
const IN_ORDER = { granularityMicros: 1, windowMicros: -1 }

export class SimProcess {
  readonly name: string
  readonly host: ClientHost
  readonly parts: Parts
  readonly surroundings: Globals.Surroundings
  /** What its programs get. */
  readonly handle: Process
  readonly stopping = new AbortController()
  /** Each says what the process waits for, for the message of a test that is stuck. */
  readonly waits = new Set<() => string>()
  /** What must be done when the process has ended. */
  readonly finalizers = new Set<() => void>()
  /** Each frees something real. They are called at the end of the process, or of the run. */
  readonly resources = new Set<() => void>()
  readonly #scheduler: SimScheduler
  readonly #phaseMicros: number
  readonly #queue: Timeline
  #programs = 0
  #timers = 0

  /** `number` counts the processes of the machine. */
  constructor(host: ClientHost, number: number, parts: Parts) {
    const { chooser, scenario: { seed } } = parts.world
    const dice = Dice.make(seed, `process ${number} of ${host.id}`)
    this.name = host.id
    this.host = host
    this.parts = parts
    this.surroundings = { clock: host.clock.service, chance: Globals.chance(dice.below(2 ** 31)) }
    // All programs of the process share the signal.
    setMaxListeners(0, this.stopping.signal)
    this.handle = { name: host.id, stopping: this.stopping.signal }
    this.#scheduler = host.process!.scheduler
    this.#phaseMicros = dice.below(TICK_MICROS)
    this.#queue = new Timeline(IN_ORDER, chooser)
  }

  get isAlive(): boolean {
    return this.#scheduler.state !== "Dead"
  }

  get hasPrograms(): boolean {
    return this.#programs > 0
  }

  /** Whether the application waits for the clock. */
  get hasTimers(): boolean {
    return this.#timers > 0
  }

  /** When the next callback is due. Never, while the process is paused. */
  get dueMicros(): number {
    return this.#scheduler.state === "Running" ? this.#queue.nextAtMicros() : Infinity
  }

  runNext(): void {
    Turns.giveTo(this)
    this.#queue.next()!.run()
  }

  /** Runs `work` in this process, in a turn of its own. */
  post(work: () => void, micros = 0): Cancel {
    Turns.current()?.checkTurn()
    if (!this.isAlive) return () => {}
    // It keeps the application's own contexts of `AsyncLocalStorage`.
    const context = new AsyncResource("raftcache", { requireManualDestroy: true })
    const run = () => context.runInAsyncScope(Turns.inProcess, undefined, this, work)
    const timer = this.#queue.at(this.parts.world.nowMicros + micros, NO_NODE, "callback", run)
    return () => void (timer.isCancelled = true)
  }

  /** Like `setImmediate`. */
  afterIo(work: () => void): Cancel {
    return this.post(work, TURN_MICROS)
  }

  /** Like `setTimeout`, by the clock of this machine, whose timers tick once a millisecond. */
  after(millis: number, work: () => void, isBackground = false): Cancel {
    const { nowMicros } = this.parts.world
    const due = nowMicros + Math.max(0, millis) * 1e9 / (1e6 + this.host.clock.drift) + 1
    const ticks = Math.ceil((due - this.#phaseMicros) / TICK_MICROS)
    let counted = isBackground || millis >= NEVER_MILLIS ? 0 : 1
    this.#timers += counted
    const uncount = (): void => {
      this.#timers -= counted
      counted = 0
    }
    const run = (): void => {
      uncount()
      work()
    }
    const cancel = this.post(run, ticks * TICK_MICROS + this.#phaseMicros - nowMicros)
    return () => {
      uncount()
      cancel()
    }
  }

  /** Calls `end` once: with the outcome of the program, or with `ProcessEnded`. */
  start<A>(program: Program<A>, end: (outcome: Outcome<A>) => void): void {
    const ended = (): void => end({ error: new ProcessEnded(this.name) })
    this.finalizers.add(ended)
    this.#programs += 1
    this.post(async () => {
      const outcome = await outcomeOf(() => program(this.handle))
      this.checkTurn()
      this.#programs -= 1
      if (this.isAlive && this.finalizers.delete(ended)) end(outcome)
    })
  }

  discard(): void {
    for (const free of this.resources) free()
  }

  /** Fails the test because the process waits for something real. Returns the error. */
  refuse(what: string, line = currentLine()): Error {
    const error = new Error(
      `${this.name} waits for ${what}, which is not simulated, ${line}. Give the program a ` +
        "version for tests, or make the call within cluster.real(() => ...)"
    )
    if (this.isAlive) this.parts.fail(error)
    return error
  }

  /** Code of a process that runs between turns was woken by the real world, at a real time. */
  checkTurn(): void {
    if (Turns.isInTurn()) return
    this.refuse("a promise from outside of the simulation, as of a client that was opened before")
  }

  /**
   * Call this when a client of this process is used. Returns whether the process is alive. A module
   * that keeps a client past its process would make the test hang, so that fails it.
   */
  checkClient(): boolean {
    const user = Turns.current()
    user?.checkTurn()
    if (this.isAlive || user?.isAlive !== true) return this.isAlive
    const origin = user.parts !== this.parts ? "an earlier run" : "its earlier process"
    if (user.parts === this.parts && user.name !== this.name) return false
    user.parts.fail(
      new Error(
        `${user.name} uses a client of ${origin}, ${currentLine()}. The state of a module ` +
          "survives, but its connections do not. Open clients within the program"
      )
    )
    return false
  }
}
