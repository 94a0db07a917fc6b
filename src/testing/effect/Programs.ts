/**
 * Runs the programs of an application in the processes of a simulated cluster, next to a node or a
 * client. If a process crashes, its programs end without running finalizers. If a process is asked
 * to stop, it first interrupts its programs, so that finalizers can use the cache.
 */
import { Clock, Context, type Duration, Effect, Exit, Random, Runtime, RuntimeFlags, Scope } from "effect"
import * as TestClocks from "../../api/TestClocks.js"
import type { ClientHost } from "../../sim/clients/ClientHost.js"
import type { Host } from "../../sim/cluster/Host.js"
import type { World } from "../../sim/engine/World.js"
import type { Provided } from "../Replicas.js"
import * as OutsideWorld from "./OutsideWorld.js"

const runtimeFlags = RuntimeFlags.disable(
  Runtime.defaultRuntimeFlags,
  RuntimeFlags.RuntimeMetrics
)

export const NO_TEST_CLOCK: object = TestClocks.refusals(Effect.die)

export interface Options extends Omit<OutsideWorld.Surroundings, "clock"> {
  /** Called when a new process is ready to run programs. */
  readonly running: () => void
}

/** A machine, with or without a node, and what its processes offer to programs. */
export interface Setting {
  readonly host: Host | ClientHost
  /** Makes the services of a process that has just started. */
  readonly provide: () => Effect.Effect<Context.Context<never>, never, Scope.Scope>
  /** Whether something other than a program waits for the clock, such as a key with a TTL. */
  readonly hasTimers: () => boolean
}

/** The programs of the application that a test runs in the processes of one simulated machine. */
export class Programs {
  readonly host: Host | ClientHost
  readonly #world: World
  readonly #setting: Setting
  readonly #options: Options
  /** Called when the current process ends. */
  readonly #ends = new Set<() => void>()
  #services: Context.Context<Provided> | undefined
  #sleeping = 0
  #started = 0

  constructor(setting: Setting, world: World, options: Options) {
    this.host = setting.host
    this.#world = world
    this.#setting = setting
    this.#options = options
  }

  /** Whether the process runs, and programs can be started in it. */
  get isRunning(): boolean {
    return this.#services !== undefined && this.host.status === "Running"
  }

  /** Whether something waits for the clock: a program that sleeps, or a key with a TTL. */
  get isAwake(): boolean {
    return this.#sleeping > 0 || this.#setting.hasTimers()
  }

  /** Makes the services of the new process available to programs. */
  processStarted(): void {
    const { host } = this
    const { scheduler, scope } = host.process!
    OutsideWorld.surround(scheduler, { ...this.#options, clock: host.clock.service })
    const build = this.#setting.provide().pipe(
      Scope.provide(scope),
      Effect.map((services) => {
        // `services` has either the cache or a custom state machine, but the cast claims both. If a
        // program requires the missing service, Effect reports that at run time.
        this.#services = services as Context.Context<Provided>
        this.#options.running()
      })
    )
    Effect.runForkWith(Runtime.defaultRuntime)(this.#inside(build), { scheduler, immediate: false })
  }

  processEnded(): void {
    this.#services = undefined
    this.#sleeping = 0
    const ends = [...this.#ends]
    this.#ends.clear()
    for (const end of ends) end()
  }

  /**
   * Starts a program in the current process, with the context and the fiber refs of `caller`. Calls
   * `ended` with the exit of the program, or without an argument if the process has ended. Returns
   * a function that interrupts the program.
   */
  start<A, E, R>(
    program: Effect.Effect<A, E, R | Provided>,
    caller: Context.Context<R>,
    ended: (exit?: Exit.Exit<A, E>) => void
  ): () => void {
    const { scheduler, scope } = this.host.process!
    const context = Context.merge(caller.context, this.#services!)
    const runtime = Runtime.make({ context, fiberRefs: caller.fiberRefs, runtimeFlags })
    const fiber = Effect.runForkWith(runtime)(this.#inside(program), {
      scheduler,
      scope,
      immediate: false
    })
    const processEnded = () => ended()
    this.#ends.add(processEnded)
    fiber.addObserver((exit) => {
      // When a process is asked to stop, it interrupts its programs before it ends. Do not call
      // `ended` for this interruption: `processEnded` calls it when the process has ended.
      const isStopped = Exit.hasInterrupts(exit) && this.host.status === "Stopping"
      if (!isStopped && this.#ends.delete(processEnded)) ended(exit)
    })
    return () => fiber.unsafeInterruptAsFork(fiber.id())
  }

  /** Runs the effect with the clock of this machine, and with random numbers from the seed. */
  #inside<A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    const { clock: { service }, id } = this.host
    const seed = `${this.#world.scenario.seed}/${id}/program ${++this.#started}`
    const count = (by: number) => Effect.sync(() => void (this.#sleeping += by))
    const clock = {
      ...service,
      ...NO_TEST_CLOCK,
      sleep: (duration: Duration.Duration) =>
        Effect.acquireUseRelease(count(1), () => service.sleep(duration), () => count(-1))
    }
    return effect.pipe(
      Effect.provideService(Clock.Clock, clock),
      Effect.provideService(Random.Random, Random.make(seed)),
      Effect.annotateLogs("node", id)
    )
  }
}
