/**
 * Reads a value, or computes and stores it, for Effect 4.
 */
import type { Scope } from "effect-4"
import { Effect } from "effect-4"
import * as Direct from "../api/Direct.js"
import type * as Options from "../api/Options.js"
import type * as Promised from "../promise/index.js"
import { Invalid } from "./CacheError.js"
import type { DurationInput, RaftCache, WriteError } from "./CacheService.js"
import * as Calls from "./Calls.js"

/** Options of `getOrSet`. */
export interface GetOrSetOptions<A> extends Options.GetOrSet<DurationInput, A> {}

const NO_EFFECT = "the computation is not an effect. Pass one such as Effect.promise(() => load())"

type Options<A> = Partial<Promised.GetOrSetOptions<A>>

const optionsOf = <A>(
  { maxWait, staleFor, ttl }: Partial<GetOrSetOptions<A>>
): Options<A> => ({
  ...ttl !== undefined && {
    ttl: typeof ttl === "function" ? (value) => Calls.toMillis(ttl(value)) : Calls.toMillis(ttl)
  },
  staleFor: Calls.millis(staleFor),
  maxWait: Calls.millis(maxWait)
})

type Method<A> = Direct.WithSync<
  [key: string, make: (signal: AbortSignal) => Promise<A>, options: Promised.GetOrSetOptions<A>],
  A
>

/** The computation of a direct read, which only takes a hit. */
const unused = (): Promise<never> => Promise.reject(new Error("a direct read computes nothing"))

/** Calls a `getOrSet` of `raftcache/promise`, with the effect `make` as an async function. */
export const through = <A, E, R>(
  methodOf: (cache: Promised.RaftCache) => Method<A>,
  key: string,
  make: Effect.Effect<A, E, R>,
  options: Partial<GetOrSetOptions<A>> | undefined
): Effect.Effect<A, E | WriteError, Exclude<R, Scope.Scope> | RaftCache> => {
  if (!Effect.isEffect(make)) return Effect.fail(new Invalid({ message: NO_EFFECT }))
  const merged = (common: Promised.ReadOptions) =>
    Calls.merge(
      common,
      options as GetOrSetOptions<A> | undefined,
      (own) => ({ ...optionsOf<A>(own), signal: common.signal })
    ) as Promised.GetOrSetOptions<A>
  const promised = () =>
    Calls.requestRunning<Calls.Writing, E, Exclude<R, Scope.Scope>>()((cache, common, run) =>
      methodOf(cache)(key, (signal) => run(Effect.scoped(make), signal), merged(common))
    )
  return Effect.flatMap(
    Calls.cache,
    (cache) =>
      Effect.flatMap(Calls.optionsOf(undefined), (common) => {
        const hit = methodOf(cache)[Direct.sync]?.(key, unused, merged(common))
        return hit === undefined ? promised() : Effect.succeed(hit.value)
      })
  )
}

/**
 * Returns the value of a key. If there is none, runs `make`, stores the result and returns it.
 * Normally one caller in the cluster runs `make`, and all others wait for its result. If `make`
 * fails, is interrupted or its process dies, the next caller runs its own `make`. So a caller only
 * gets errors of its own `make`.
 *
 * If the key is written or deleted while `make` runs, the result is returned but not stored. To
 * avoid outdated values, delete the key after each change of the data that `make` reads.
 *
 * ```ts
 * const page = RaftCache.getOrSet("page:home", render, { ttl: "1 minute", staleFor: "1 hour" })
 * ```
 */
export const getOrSet = <E, R>(
  key: string,
  make: Effect.Effect<string, E, R>,
  options: GetOrSetOptions<string>
): Effect.Effect<string, E | WriteError, Exclude<R, Scope.Scope> | RaftCache> =>
  through((cache) => cache.getOrSet, key, make, options)
