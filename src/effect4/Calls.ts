/**
 * Runs calls of `raftcache/promise` as effects of Effect 4, with the options that
 * `withRequestOptions` has set for the caller.
 */
import { Cause, Context, Duration, Effect, Exit, Option, Predicate, Scope, Stream } from "effect-4"
import * as Direct from "../api/Direct.js"
import type * as Options from "../api/Options.js"
import * as Tracing from "../api/Tracing.js"
import type {
  Code,
  RaftCache as PromiseCache,
  ReadMode,
  ReadOptions,
  WriteOption
} from "../promise/index.js"
import * as CacheError from "./CacheError.js"
import type { DurationInput, WriteOptions } from "./CacheService.js"
import * as CacheService from "./CacheService.js"
import { RaftCache } from "./CacheService.js"
import { Interruption } from "./Interruption.js"
import * as Spans from "./Spans.js"

/** The codes of the errors of a read. */
export type Reading = "Unavailable" | "Invalid"

/** The codes of the errors of a write. */
export type Writing = Reading | "UnknownOutcome"

/** Options for all requests of an effect. */
export interface RequestOptions extends Options.Request<DurationInput> {}

const CurrentOptions = Context.Reference<RequestOptions>("raftcache/RequestOptions", {
  defaultValue: () => ({})
})

/**
 * Sets options for all requests of an effect. With unknown options, it dies with `Invalid`.
 *
 * ```ts
 * const limited = RaftCache.withRequestOptions({ timeout: "200 millis" })(program)
 * ```
 */
export const withRequestOptions =
  (options: RequestOptions) => <A, E, R>(self: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    Effect.flatMap(
      CurrentOptions,
      (outer) =>
        isObject(options) && Object.entries(options).every(isRequestOption)
          ? Effect.provideService(self, CurrentOptions, {
            reads: options.reads ?? outer.reads,
            timeout: options.timeout ?? outer.timeout
          })
          : Effect.die(new CacheError.Invalid({ message: NO_OPTIONS }))
    )

const isRequestOption = ([name, value]: readonly [string, unknown]): boolean =>
  value === undefined || name === "reads" || name === "timeout"

const NO_OPTIONS = `these are not options of requests. Pass { reads: "stale", timeout: "1 second" }`

const isObject = (given: unknown): given is object =>
  Object.prototype.toString.call(given) === "[object Object]"

const UNIT = /^(week|day|hour|minute|(milli|micro|nano)?second)s$/

/**
 * Whether an object names a duration, like `{ minutes: 5 }`. Effect takes any other object for
 * zero, also a `Date` and `{ minute: 5 }`, and a TTL of zero deletes the key.
 */
const hasUnits = (input: object): boolean => {
  const parts = Object.entries(input).filter(([, amount]) => amount !== undefined)
  return parts.length > 0 &&
    parts.every(([unit, amount]) => UNIT.test(unit) && typeof amount === "number" && !isNaN(amount))
}

/**
 * Converts a duration to milliseconds. This and the next functions leave a wrong argument as it is,
 * so that `raftcache/promise` refuses it and says what is wrong.
 */
export const toMillis = (input: DurationInput): number => {
  const isParts = Predicate.isObject(input) && !Duration.isDuration(input)
  if (typeof input === "number" || (isParts && !hasUnits(input))) return input as number
  return Option.match(Duration.fromInput(input as Duration.Input), {
    onNone: () => input as unknown as number,
    onSome: Duration.toMillis
  })
}

export const millis = (
  input: DurationInput | undefined
): number | undefined => input === undefined ? undefined : toMillis(input)

/** Adds the options of a call to `common`, after `convert` has converted their durations. */
export const merge = <C extends object, O extends object, B extends object>(
  common: C,
  given: O | undefined,
  convert: (given: Partial<O>) => B
): C & Omit<O, keyof B> & B => {
  const own: unknown = given === undefined || given === null || given as unknown === false
    ? {}
    : given
  return (isObject(own) ? { ...common, ...own, ...convert(own) } : own) as C & Omit<O, keyof B> & B
}

/** Converts the option `ttl` to milliseconds, and adds the options to `common`. */
export const withMillis = <O extends { readonly ttl?: DurationInput | undefined }>(
  given: O | undefined,
  common: ReadOptions = {}
) => merge(common, given, ({ ttl }) => ({ ttl: millis(ttl) }))

type Entry<V, O> = readonly [key: string, value: V, options?: O]

/** Converts the entries of `setMany`. */
export const entries = <V>(
  given: Iterable<Entry<V, WriteOptions>>
): Iterable<Entry<V, WriteOption>> =>
  typeof given === "object" && Predicate.isIterable(given)
    ? Array.from(
      given,
      (entry) => Array.isArray(entry) ? [entry[0], entry[1], withMillis(entry[2])] : entry as never
    )
    : given

/**
 * Adds what was passed after the entries of `setMany` to `common`, so that a misplaced TTL is
 * refused. A number is the index that `Effect.forEach` passes.
 */
export const afterEntries = (given: unknown, common: ReadOptions): ReadOptions =>
  typeof given === "number" ? common : withMillis(given as object, common)

/** Reads an iterator at once. Otherwise a retry would find it empty, and do nothing. */
export const repeatable = <A>(given: Iterable<A>): Iterable<A> =>
  Predicate.hasProperty(given, "next") ? Array.from(given) : given

export const optional = <A, E, R>(
  effect: Effect.Effect<A | undefined, E, R>
): Effect.Effect<Option.Option<A>, E, R> => Effect.map(effect, Option.fromUndefinedOr)

export const optionsOf = (
  reads: ReadMode | undefined
): Effect.Effect<ReadOptions & Tracing.Observed> =>
  Effect.withFiber((fiber) => {
    const current = fiber.getRef(CurrentOptions)
    const options = { reads: reads ?? current.reads, timeout: millis(current.timeout) }
    const observer = Spans.observerOf(fiber.context)
    return Effect.succeed(observer ? { ...options, [Tracing.observer]: observer } : options)
  })

/**
 * Converts a promise to an effect. `C` are the codes of the errors with which the promise rejects.
 * An interruption aborts the signal, and waits until the call has ended.
 */
export const fromPromise = <C extends Code>() => <A>(body: (signal: AbortSignal) => Promise<A>) =>
  Effect.callback<A, CacheError.Errors[C]>((resume, signal) => {
    const ended = (async () => body(signal))().then(
      (value) => resume(Effect.succeed(value)),
      (error: unknown) => resume(CacheError.fromPromise<C>(error))
    )
    return Effect.promise(() => ended)
  })

/**
 * Opens a resource, and closes it with the scope. `open` returns undefined if there is nothing to
 * close. An abort can come too late to keep the resource from being opened. So an interruption
 * waits for the result of `open`, and closes it.
 */
export const acquire =
  <C extends Code>() =>
  <A>(
    open: (signal: AbortSignal) => Promise<A>,
    close: (resource: A) => Promise<void> | undefined
  ): Effect.Effect<A, CacheError.Errors[C], Scope.Scope> =>
    Effect.uninterruptibleMask((restore) =>
      Effect.gen(function*() {
        const scope = yield* Scope.fork(yield* Effect.scope)
        const aborting = new AbortController()
        const opened = (async () => open(aborting.signal))()
        yield* Scope.addFinalizer(
          scope,
          Effect.promise(() => {
            aborting.abort()
            return opened.then(close, () => {})
          })
        )
        const result = Effect.catch(
          Effect.tryPromise({ try: () => opened, catch: (error) => error }),
          (error) => aborting.signal.aborted ? Effect.interrupt : CacheError.fromPromise<C>(error)
        )
        return yield* Effect.onExit(
          restore(result),
          (exit) =>
            Exit.isSuccess(exit) && exit.value !== undefined
              ? Effect.void
              : Scope.close(scope, exit)
        )
      })
    )

const INTERRUPTS = { [Direct.interrupts]: true }

/**
 * Runs a call of `raftcache/promise` with the options that `withRequestOptions` has set. `C` are
 * the codes of the errors with which the call can fail.
 */
export const call =
  <C extends Code = Writing>() =>
  <A>(
    body: (options: ReadOptions) => Promise<A>,
    reads?: ReadMode
  ) =>
    Effect.flatMap(
      optionsOf(reads),
      (options) => fromPromise<C>()((signal) => body({ ...options, ...INTERRUPTS, signal }))
    )

/**
 * Like `call`, for one request to the node. An interruption only ends the wait.
 */
export const single =
  <C extends Code = Writing>() =>
  <A>(body: (options: ReadOptions) => Promise<A>, reads?: ReadMode) =>
    Effect.flatMap(optionsOf(reads), (options) => settled<C, A>(body(options)))

const settled = <C extends Code, A>(
  promise: Promise<A>,
  interruption?: Interruption
): Effect.Effect<A, CacheError.Errors[C]> =>
  Effect.callback((resume) => {
    promise.then(
      (value) => resume(Effect.succeed(value)),
      (error: unknown) => resume(CacheError.fromPromise<C>(error))
    )
    return interruption && Effect.sync(() => interruption.abort())
  })

/** Like `call`, for a read of `raftcache/promise` that may be direct. */
export const read =
  <C extends Code = Reading>() =>
  <Keys, A>(
    method: Direct.WithSync<[keys: Keys, options?: ReadOptions], A>,
    keys: Keys,
    reads: ReadMode | undefined
  ): Effect.Effect<A, CacheError.Errors[C]> =>
    Effect.flatMap(optionsOf(reads), (options) => {
      const direct = method[Direct.sync]?.(keys, options)
      if (direct !== undefined) return Effect.succeed(direct.value)
      const interruption = new Interruption()
      return settled<C, A>(method(keys, { signal: interruption.signal, ...options }), interruption)
    })

/** The cache of `raftcache/promise` to which the service `RaftCache` passes its calls. */
export const cache: Effect.Effect<PromiseCache, never, RaftCache> = Effect.flatMap(
  RaftCache,
  (service) => {
    const found = service[CacheService.node] as PromiseCache | undefined
    return found === undefined
      ? Effect.die(
        new Error(
          "this function needs a running node, but the RaftCache service is a mock. " +
            "Provide RaftCache.layerMemory instead"
        )
      )
      : Effect.succeed(found)
  }
)

/** Like `call`, but also passes the cache of the service `RaftCache` to `body`. */
export const request =
  <C extends Code = Writing>() =>
  <A>(
    body: (cache: PromiseCache, options: ReadOptions) => Promise<A>,
    reads?: ReadMode
  ) => Effect.flatMap(cache, (found) => call<C>()((options) => body(found, options), reads))

/** Like `request`, for a write. An interruption only ends the wait, so it needs no signal. */
export const write =
  <C extends Code = Writing>() =>
  <A>(body: (cache: PromiseCache, options: ReadOptions) => Promise<A>) =>
    Effect.flatMap(cache, (found) => single<C>()((options) => body(found, options)))

/** Carries the failure of an effect of the application through a promise. */
export class Failed<E> {
  readonly cause: Cause.Cause<E>
  constructor(cause: Cause.Cause<E>) {
    this.cause = cause
  }

  /** For a warning, if no caller gets the failure. */
  get message(): string {
    return Cause.pretty(this.cause).split("\n")[0]!
  }
}

/** Runs an effect of the application as a promise, and interrupts it when `signal` is aborted. */
export type Run<E, R> = <A>(effect: Effect.Effect<A, E, R>, signal: AbortSignal) => Promise<A>

/**
 * Like `request`, for calls that run effects of the application, with `run`. Ends only after the
 * effects that the call has aborted have ended.
 */
export const requestRunning =
  <C extends Code, E, R>() =>
  <A>(
    body: (cache: PromiseCache, options: ReadOptions, run: Run<E, R>) => Promise<A>
  ): Effect.Effect<A, E | CacheError.Errors[C], R | RaftCache> =>
    Effect.gen(function*() {
      const start = Effect.runPromiseExitWith(yield* Effect.context<R>())
      let last: { readonly signal: AbortSignal; readonly ended: Promise<unknown> } | undefined
      const run: Run<E, R> = async (effect, signal) => {
        const ended = start(effect, { signal })
        last = { signal, ended }
        const exit = await ended
        if (Exit.isSuccess(exit)) return exit.value
        throw new Failed(exit.cause)
      }
      const exit = yield* request<C>()(async (cache, options): Promise<Exit.Exit<A, E>> => {
        try {
          return Exit.succeed(await body(cache, options, run))
        } catch (error) {
          if (error instanceof Failed) return Exit.failCause(error.cause as Cause.Cause<E>)
          throw error
        } finally {
          if (last?.signal.aborted === true) await last.ended
        }
      })
      return yield* exit
    })

/** Like `fromPromise`, for an `AsyncIterable`. */
export const fromIterable = <C extends Code>() => <A>(iterable: AsyncIterable<A>) =>
  Stream.fromAsyncIterable(iterable, (error) => error).pipe(
    Stream.catch((error) => Stream.fromEffect(CacheError.fromPromise<C>(error)))
  )

/** Like `request`, for calls that return an `AsyncIterable`, which becomes a stream. */
export const stream =
  <C extends Code = Reading>() =>
  <A>(
    body: (cache: PromiseCache, options: ReadOptions) => AsyncIterable<A>
  ) =>
    Stream.unwrap(Effect.gen(function*() {
      const found = yield* cache
      const options = yield* optionsOf(undefined)
      return fromIterable<C>()(body(found, options))
    }))
