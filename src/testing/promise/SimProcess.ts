/**
 * The event loop of a simulated process that runs ordinary asynchronous code. Its callbacks keep
 * the order that Node.js would give them.
 *
 * They are no events of the cluster's timeline, and draw no random numbers. Libraries keep state
 * between two runs, such as a pool of buffers with its timer, and that must not change a run.
 */
import { AsyncResource } from "node:async_hooks"
import { EventEmitter, setMaxListeners } from "node:events"
import type * as Simulated from "../../cache/Simulated.ts"
import type { ClientHost } from "../../sim/clients/ClientHost.ts"
import * as Rng from "../../sim/engine/Rng.ts"
import type { SimScheduler } from "../../sim/engine/SimScheduler.ts"
import { NO_NODE, Timeline } from "../../sim/engine/Timeline.ts"
import type { World } from "../../sim/engine/World.ts"
import * as Globals from "../Globals.ts"
import { currentLine, NEVER_MILLIS } from "../RealWaits.ts"
import type { Process, Program } from "./Api.ts"
import type { FileQueue } from "./builtins/FileQueue.ts"
import type { History } from "./History.ts"
import { ProcessEnded } from "./ProcessEnded.ts"
import type { Servers } from "./Servers.ts"
import * as Turns from "./Turns.ts"

export type Outcome<A> = { readonly value: A } | { readonly error: unknown }

export const outcomeOf = <A>(work: () => A | PromiseLike<A>): Promise<Outcome<A>> =>
  (async () => work())().then((value) => ({ value }), (error: unknown) => ({ error }))

export type Cancel = () => void

/** What a process needs of its run. */
export interface Dependencies {
  readonly world: World
  /** Fails the test. `how` is the last line of its events. */
  readonly fail: (error: unknown, how?: string) => void
  readonly isOver: () => boolean
  readonly seamOf: (process: SimProcess) => Simulated.Process
  readonly servers: Pick<Servers, "dial" | "freePort" | "listen">
  readonly files: FileQueue
  readonly requested: (process: SimProcess) => void
  readonly real: <A>(
    process: SimProcess,
    work: () => A | PromiseLike<A>,
    end: (outcome: Outcome<A>) => void
  ) => void
  /** The process ends by itself, with a code or by a signal. */
  readonly exited: (process: SimProcess, how: number | string) => void
  /** What keeps a process from reaching others, such as "is paused". */
  readonly faultOf: (process: SimProcess) => string | undefined
  readonly history: Pick<History, "add">
  readonly warn: (message: string) => void
}

/** The name of the machine on which the test itself runs. */
export const TEST = "the test"

const ESCAPED = {
  uncaughtException: "an uncaught exception",
  unhandledRejection: "an unhandled rejection"
}

/**
 * Whether an error is a failed assertion of node:assert or of a test runner. No handler of the
 * application may hide such an error.
 */
const isAssertion = (error: unknown): boolean =>
  Object(error).name === "AssertionError" || "matcherResult" in Object(error)

const OWN_CLIENTS = "Open clients within the program, or launch its file with entry()"

/** A turn of the event loop takes time, so that a loop of `setImmediate` cannot stop the clock. */
const TURN_MICROS = 20

const TICK_MICROS = 1_000

/** With a negative window, a timeline never has a choice. */
const IN_ORDER = { granularityMicros: 1, windowMicros: -1 }

export class SimProcess {
  readonly name: string
  readonly host: ClientHost
  readonly deps: Dependencies
  readonly surroundings: Globals.Surroundings
  /** What its programs get. */
  readonly handle: Process
  readonly stopping = new AbortController()
  /**
   * The fields from `events` to `exitCode` simulate their counterparts on `process` and
   * `performance`.
   */
  readonly events = new EventEmitter()
  readonly pid: number
  readonly startedMicros: number
  readonly originMillis: number
  exitCode: typeof process.exitCode
  /** The end of what it has printed (builtins/Output.ts). */
  output = ""
  /** Whether it is ending in good order, so that its system closes its connections. */
  isLeaving = false
  /** Whether its entry has loaded a module that all processes share. */
  hasSharedModules = false
  /** Each says what the process waits for, for the message of a test that is stuck. */
  readonly waits = new Set<() => string>()
  /** What must be done when the process has ended. */
  readonly finalizers = new Set<() => void>()
  /** Each frees something real. They are called at the end of the process, or of the run. */
  readonly resources = new Set<() => void>()
  readonly #scheduler: SimScheduler
  readonly #phaseMicros: number
  readonly #queue: Timeline
  /** Each tells whether it keeps the event loop alive. */
  readonly #holds = new Set<{ readonly hasRef: () => boolean }>()
  /** The other processes that have used its clients. */
  readonly #borrowers = new WeakSet<SimProcess>()
  #isExiting = false
  #programs = 0
  #timers = 0

  /** `number` counts the processes of the machine. */
  constructor(host: ClientHost, number: number, deps: Dependencies) {
    const { chooser, scenario: { seed } } = deps.world
    const rng = Rng.make(seed, `process ${number} of ${host.id}`)
    this.name = host.id
    this.host = host
    this.deps = deps
    this.surroundings = { clock: host.clock.service, chance: Globals.chance(rng.below(2 ** 31)) }
    // All programs of the process share the signal.
    setMaxListeners(0, this.stopping.signal)
    this.handle = { name: host.id, stopping: this.stopping.signal }
    this.#scheduler = host.process!.scheduler
    this.#phaseMicros = rng.below(TICK_MICROS)
    this.#queue = new Timeline(IN_ORDER, chooser)
    this.pid = rng.between(2, 2 ** 22)
    this.startedMicros = deps.world.nowMicros
    const { clock } = this.surroundings
    this.originMillis = clock.currentTimeMillisUnsafe() -
      Number(clock.currentTimeNanosUnsafe() / 1_000_000n)
  }

  get isTest(): boolean {
    return this.name === TEST
  }

  /** Whether Node.js would end it, because nothing can call it back. */
  get isIdle(): boolean {
    for (const { hasRef } of this.#holds) if (hasRef()) return false
    return this.waits.size === 0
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
    try {
      this.#queue.next()!.run()
    } catch (error) {
      Turns.inProcess(this, () => this.escaped("uncaughtException", error, "uncaughtException"))
    }
  }

  hold(hasRef = (): boolean => true): Cancel {
    const hold = { hasRef }
    this.#holds.add(hold)
    return () => void this.#holds.delete(hold)
  }

  /** Runs `work` in this process, in a turn of its own. */
  post(work: () => void, micros = 0, hasRef?: () => boolean): Cancel {
    Turns.current()?.checkTurn()
    if (!this.isAlive) return () => {}
    // It keeps the application's own contexts of `AsyncLocalStorage`.
    const context = new AsyncResource("raftcache", { requireManualDestroy: true })
    const release = this.hold(hasRef)
    const run = (): void => {
      release()
      context.runInAsyncScope(Turns.inProcess, undefined, this, work)
    }
    const timer = this.#queue.at(this.deps.world.nowMicros + micros, NO_NODE, "callback", run)
    return () => {
      release()
      timer.isCancelled = true
    }
  }

  /** Like `setImmediate`. */
  afterIo(work: () => void): Cancel {
    return this.post(work, TURN_MICROS)
  }

  /** Like `setTimeout`, by the clock of this machine, whose timers tick once a millisecond. */
  after(
    millis: number,
    work: () => void,
    isBackground = false,
    hasRef = () => !isBackground
  ): Cancel {
    const { nowMicros } = this.deps.world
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
    const cancel = this.post(run, ticks * TICK_MICROS + this.#phaseMicros - nowMicros, hasRef)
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

  /** Runs `work` in the real world, while simulated time stands still. */
  real<A>(work: () => A | PromiseLike<A>): Promise<A> {
    return new Promise((resolve, reject) =>
      this.deps.real(this, work, (it) => "value" in it ? resolve(it.value) : reject(it.error))
    )
  }

  /** Like `process.exit`, in a turn of this process. */
  exit(code = process.exitCode): never {
    const isFirst = !this.#isExiting
    this.#isExiting = true
    if (isFirst && this.isAlive) this.events.emit("exit", Number(code ?? 0))
    return this.end(Number(code ?? 0))
  }

  /** Throws to leave the running code. Nobody hears of the errors of a process that has ended. */
  end(how: number | string): never {
    const error = new Error(`${this.name} has exited with ${how}, ${currentLine()}`)
    this.isLeaving = true
    if (this.isTest) this.deps.fail(error)
    else if (this.isAlive) this.deps.exited(this, how)
    throw error
  }

  /** Nobody has caught the error. That fails the test, unless the application has a handler. */
  escaped(event: keyof typeof ESCAPED, error: unknown, origin?: unknown): void {
    if (!this.isAlive) return
    const how = `${this.name} has ${ESCAPED[event]}`
    const handled = [event, "uncaughtException"].find((each) => this.events.listenerCount(each) > 0)
    if (handled === undefined || this.isTest || isAssertion(error)) {
      return this.deps.fail(error, how)
    }
    this.deps.history.add(`${how}: ${Object(error).message}`)
    try {
      this.events.emit(handled, error, handled === event ? origin : event)
    } catch (thrown) {
      if (this.isAlive) this.deps.fail(thrown, how)
    }
  }

  /** Adds to `resources`, or calls `free` at once if the process has ended. */
  adopt(free: () => void): Cancel {
    if (this.isAlive && !this.deps.isOver()) this.resources.add(free)
    else free()
    return () => void this.resources.delete(free)
  }

  discard(): void {
    for (const free of this.resources) if (this.resources.delete(free)) free()
  }

  /** Fails the test because the process waits for something real. Returns the error. */
  refuse(what: string, line = currentLine()): Error {
    const error = new Error(
      `${this.name} waits for ${what}, which is not simulated, ${line}. Give the program a ` +
        "version for tests, or make the call within cluster.real(() => ...)"
    )
    if (this.isAlive) this.deps.fail(error)
    return error
  }

  /** Code of a process that runs between turns was woken by the real world, at a real time. */
  checkTurn(): void {
    if (Turns.isInTurn()) return
    this.refuse(
      "a promise from outside of the simulation, for example from a client that was " +
        "opened before the run"
    )
  }

  /**
   * Call this when a client of this process is used. Returns whether the process is alive. A module
   * that keeps a client past its process would make the test hang, so that fails it.
   */
  checkClient(): boolean {
    const user = Turns.current()
    user?.checkTurn()
    if (user === undefined || user === this) return this.isAlive
    if (user.deps === this.deps && (user.name !== this.name || this.isAlive)) {
      if (Turns.isIn(user)) this.#lendTo(user)
      return this.isAlive
    }
    if (this.isAlive || !user.isAlive) return this.isAlive
    const origin = user.deps !== this.deps ? "an earlier run" : "its earlier process"
    user.deps.fail(
      new Error(
        `${user.name} uses a client of ${origin}, ${currentLine()}. The state of a module ` +
          `survives, but its connections do not. ${OWN_CLIENTS}`
      )
    )
    return false
  }

  /** The faults of a process do not reach the client of another. */
  #lendTo(user: SimProcess): void {
    const fault = this.isAlive ? this.deps.faultOf(user) : undefined
    if (fault === undefined && this.#borrowers.has(user)) return
    this.#borrowers.add(user)
    const use = `${user.name} uses a client of ${this.name}, ${currentLine()}`
    if (fault === undefined) {
      this.deps.warn(
        `${use}. Faults that are injected into the calling ` +
          `process do not affect that client. ${OWN_CLIENTS}`
      )
    } else this.deps.fail(new Error(`${use}, although it ${fault}. ${OWN_CLIENTS}`))
  }
}
