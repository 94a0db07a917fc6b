/**
 * Connects the fibers of a test with a run of `simulate`. Effect's own `Clock`, `Scheduler` and
 * `Random` use the globals of Node.js, and a fiber keeps its context of `AsyncLocalStorage`, so the
 * processes of `simulate` need nothing special for them.
 */
import { Clock, Context, Data, Deferred, Effect, Exit, Layer, Schedule, Scope } from "effect"
import * as TestClocks from "../../api/TestClocks.ts"
import { layerClient, RaftCache } from "../../cache/Api.ts"
import { tagOf } from "../../machine/Replicated.ts"
import type { Cluster, Internals, Process } from "../promise/Api.ts"
import * as Simulated from "../promise/ProcessEnded.ts"

/**
 * The process in which a program ran has crashed or was stopped, and this has ended the program.
 *
 * ```ts
 * const placed = ClusterTest.on("n1", placeOrder("1")).pipe(
 *   Effect.catchTag("ProcessEnded", ({ node }) => Effect.log(`${node} has crashed`))
 * )
 * ```
 */
export class ProcessEnded extends Data.TaggedError("ProcessEnded")<{ readonly node: string }> {
  override get message(): string {
    return `the process of ${this.node} has ended`
  }
}

/** A process that could not connect tries again, as if a supervisor restarted it. */
const RECONNECT_MILLIS = 1_000

/** The usual clock, in place of a `TestClock`, under which no timer of a program would fire. */
const clockWith = (wait: (sleep: Effect.Effect<void>) => Effect.Effect<void>): Clock.Clock => {
  const usual = Clock.Clock.defaultValue()
  const sleep: Clock.Clock["sleep"] = (time) => wait(usual.sleep(time))
  return Object.assign(Object.create(usual), { sleep }, TestClocks.refusals(Effect.die))
}

const PROGRAM_CLOCK = clockWith((sleep) => sleep)

/** The cache or the state machine that the programs of a process share. */
interface Shared {
  readonly opened: Promise<Context.Context<never>>
  readonly scope: Scope.Closeable
  users: number
}

export class Session {
  readonly cluster: Cluster & Internals
  /** For the fibers of the test. */
  readonly clock: Clock.Clock = clockWith((sleep) => this.wait(sleep))
  readonly #machine: string | undefined
  readonly #shared = new WeakMap<Process, Shared>()
  readonly #failed = Deferred.makeUnsafe<never>()

  /** `machine` is the name of the state machine, if the nodes replicate one. */
  constructor(cluster: Cluster, machine: string | undefined) {
    this.cluster = cluster as Cluster & Internals
    this.#machine = machine
  }

  get hasFailed(): boolean {
    return Deferred.isDoneUnsafe(this.#failed)
  }

  /** Ends all waits of the test, now and later, because the simulation has ended. */
  fail(error: unknown): void {
    Deferred.doneUnsafe(this.#failed, Effect.die(error))
  }

  wait<A, E>(self: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.raceFirst(Deferred.await(this.#failed), self)
  }

  /**
   * Runs a program with the context of the caller, and waits for it. With `isLaunched`, it runs
   * again after each restart, and only its failure ends the wait.
   */
  run<A, E>(
    name: string,
    program: Effect.Effect<A, E, unknown>,
    given: Context.Context<never>,
    isLaunched: boolean
  ): Effect.Effect<A, E | ProcessEnded> {
    const { cluster } = this
    return this.wait(Effect.callback((resume) => {
      const interrupted = new AbortController()
      let last: { readonly process: Process; readonly ended: Promise<unknown> } | undefined
      let isCancelled = false
      const start = async (process: Process): Promise<Exit.Exit<A, E | ProcessEnded>> => {
        if (isCancelled) return Exit.interrupt()
        const ended = this.#runIn(process, program, given, interrupted.signal)
        last = { process, ended }
        return ended
      }
      if (isLaunched) {
        cluster.launch(name, async (process) => {
          const exit = await start(process)
          if (!process.stopping.aborted) resume(exit)
        })
      } else {
        cluster.on(name, start).then(resume, (error: unknown) =>
          resume(
            error instanceof Simulated.ProcessEnded
              ? Effect.fail(new ProcessEnded({ node: name }))
              : Effect.die(error)
          ))
      }
      return Effect.suspend(() => {
        isCancelled = true
        const running = last
        if (running === undefined || this.hasFailed) return Effect.void
        // In the process, so that no finalizer runs while it is paused, or after its crash.
        const interrupt = () => (interrupted.abort(), running.ended)
        const within = cluster["~raftcache/internals"].within(running.process, interrupt)
        return Effect.raceFirst(
          Effect.exit(Deferred.await(this.#failed)),
          Effect.promise(() => within)
        )
          .pipe(Effect.asVoid)
      })
    }))
  }

  /** Connects the client of a process, which a test may cut off before its first program. */
  connect(name: string): Promise<unknown> {
    return this.cluster.on(name, (process) => this.#sharedIn(process).opened)
  }

  /** Runs the application in a process. If it fails, the test fails. */
  launch(name: string, application: Layer.Layer<never, unknown, unknown>): void {
    this.cluster.launch(name, async (process) => {
      const exit = await this.#runIn(process, Layer.launch(application), Context.empty())
      if (!process.stopping.aborted) await Effect.runPromise(exit)
    })
  }

  async #runIn<A, E>(
    process: Process,
    program: Effect.Effect<A, E, unknown>,
    given: Context.Context<never>,
    interrupted?: AbortSignal
  ): Promise<Exit.Exit<A, E | ProcessEnded>> {
    const { name, stopping } = process
    const shared = this.#sharedIn(process)
    const provided = Effect.flatMap(
      Effect.promise(() => shared.opened),
      (opened) => Effect.provideContext(program as Effect.Effect<A, E>, opened)
    )
    shared.users += 1
    const fiber = Effect.runForkWith(Context.add(given, Clock.Clock, PROGRAM_CLOCK))(provided)
    const interrupt = (): void => fiber.interruptUnsafe()
    for (const signal of [stopping, interrupted]) signal?.addEventListener("abort", interrupt)
    if (stopping.aborted) interrupt()
    const exit = await new Promise<Exit.Exit<A, E>>((resolve) => fiber.addObserver(resolve))
    for (const signal of [stopping, interrupted]) signal?.removeEventListener("abort", interrupt)
    if (--shared.users === 0 && stopping.aborted) {
      await shared.opened
      await Effect.runPromise(Scope.close(shared.scope, Exit.void))
    }
    return stopping.aborted && Exit.hasInterrupts(exit)
      ? Exit.fail(new ProcessEnded({ node: name }))
      : exit
  }

  #sharedIn(process: Process): Shared {
    const known = this.#shared.get(process)
    if (known !== undefined) return known
    const { cluster } = this
    const scope = Scope.makeUnsafe()
    const isClient = !cluster.nodes.includes(process.name) && this.#machine === undefined
    const built = isClient
      ? Effect.retry(
        Layer.buildWithScope(layerClient(cluster.url), scope),
        Schedule.spaced(RECONNECT_MILLIS)
      )
      : Layer.buildWithScope(
        cluster["~raftcache/internals"].nodeLayer() as Layer.Layer<never, unknown>,
        scope
      )
    const opened = Effect.runPromise(Effect.map(built, Context.omit(Layer.CurrentMemoMap)))
    const shared = { opened, scope, users: 0 }
    this.#shared.set(process, shared)
    // A layer of the application that has other timeouts restarts the node, and closes this.
    opened.then((context) => {
      const { stopped } = this.#machine === undefined
        ? Context.getUnsafe(context, RaftCache)
        : Context.getUnsafe(context, tagOf(this.#machine))
      Effect.runFork(stopped).addObserver((exit) =>
        Exit.hasInterrupts(exit) && this.#shared.delete(process)
      )
    }, () => {})
    return shared
  }
}
