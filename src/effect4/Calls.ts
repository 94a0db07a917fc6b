/**
 * Runs calls of `raftcache/promise` as effects of Effect 4, with the options that
 * `withRequestOptions` has set for the caller.
 */
import { Context, Duration, Effect, Option, Stream } from "effect-4"
import type { Code, RaftCache as PromiseCache, ReadMode, ReadOptions } from "../promise/index.js"
import * as CacheError from "./CacheError.js"
import { RaftCache } from "./CacheService.js"
import * as CacheService from "./CacheService.js"

/** The codes of the errors of a write. */
export type Writing = "Unavailable" | "Invalid" | "UnknownOutcome"

/**
 * Options for all requests of an effect.
 *
 * ```ts
 * const options: RaftCache.RequestOptions = { reads: "lease", timeout: "200 millis" }
 * const limited = RaftCache.withRequestOptions(options)(program)
 * ```
 */
export interface RequestOptions {
  /** How current the values of reads must be. The argument `reads` of a call overrides this. */
  readonly reads?: ReadMode | undefined
  /** Time limit for each request, if it is shorter than the layer's `requestTimeout`. */
  readonly timeout?: Duration.Input | undefined
}

const CurrentOptions = Context.Reference<RequestOptions>("raftcache/RequestOptions", {
  defaultValue: () => ({})
})

/**
 * Sets options for all requests of an effect.
 *
 * ```ts
 * const limited = RaftCache.withRequestOptions({ timeout: "200 millis" })(program)
 * ```
 */
export const withRequestOptions =
  (options: RequestOptions) => <A, E, R>(self: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    Effect.flatMap(CurrentOptions, (outer) =>
      Effect.provideService(self, CurrentOptions, {
        reads: options.reads ?? outer.reads,
        timeout: options.timeout ?? outer.timeout
      }))

/**
 * Converts a duration to milliseconds. An invalid one becomes `NaN`, which `raftcache/promise`
 * refuses.
 */
export const toMillis = (input: Duration.Input): number =>
  Number.isNaN(input)
    ? NaN
    : Option.match(Duration.fromInput(input), { onNone: () => NaN, onSome: Duration.toMillis })

export const millis = (input: Duration.Input | undefined): number | undefined =>
  input === undefined ? undefined : toMillis(input)

/** Converts the option `ttl` of a write to milliseconds. */
export const withMillis = <O extends { readonly ttl?: Duration.Input | undefined }>(
  options: O | undefined
): Omit<O, "ttl"> & { readonly ttl: number | undefined } =>
  ({ ...options, ttl: millis(options?.ttl) }) as Omit<O, "ttl"> & { ttl: number | undefined }

const optionsOf = (reads: ReadMode | undefined): Effect.Effect<ReadOptions> =>
  Effect.map(CurrentOptions, (current) => ({
    reads: reads ?? current.reads,
    timeout: millis(current.timeout)
  }))

/**
 * Converts a promise to an effect. `C` are the codes of the errors with which the promise rejects.
 */
export const fromPromise = <C extends Code>() => <A>(body: (signal: AbortSignal) => Promise<A>) =>
  Effect.catch(
    Effect.tryPromise({ try: body, catch: (error) => error }),
    CacheError.fromPromise<C>
  )

/**
 * Runs a call of `raftcache/promise` with the options that `withRequestOptions` has set. `C` are
 * the codes of the errors with which the call can fail.
 */
export const call = <C extends Code = Writing>() =>
<A>(
  body: (options: ReadOptions) => Promise<A>,
  reads?: ReadMode
) =>
  Effect.flatMap(
    optionsOf(reads),
    (options) => fromPromise<C>()((signal) => body({ ...options, signal }))
  )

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
export const request = <C extends Code = Writing>() =>
<A>(
  body: (cache: PromiseCache, options: ReadOptions) => Promise<A>,
  reads?: ReadMode
) => Effect.flatMap(cache, (found) => call<C>()((options) => body(found, options), reads))

/** Like `request`, for calls that return an `AsyncIterable`, which becomes a stream. */
export const stream = <C extends Code = "Unavailable" | "Invalid">() =>
<A>(
  body: (cache: PromiseCache, options: ReadOptions) => AsyncIterable<A>
) =>
  Stream.unwrap(Effect.gen(function*() {
    const found = yield* cache
    const options = yield* optionsOf(undefined)
    return Stream.fromAsyncIterable(body(found, options), (error) => error).pipe(
      Stream.catch((error) => Stream.fromEffect(CacheError.fromPromise<C>(error)))
    )
  }))
