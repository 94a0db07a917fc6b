/** `cachedCalls` for Effect (docs/caching.md#cachedcalls). */
import type { Effect, Scope } from "effect"
import * as Shared from "../../api/CachedCalls.ts"
import type { DurationInput, RaftCache, ReadError } from "../CacheService.ts"
import type { LoadingCache } from "./Cached.ts"
import { cached } from "./Cached.ts"

/** Options of `cachedCalls`. */
export interface CachedCallsOptions extends Shared.Options<DurationInput> {}

/** Options of one call of `CachedCalls.get`. */
export interface CachedCallOptions<A> extends Shared.Storing<DurationInput, A> {}

/** A loading cache in which each call brings its loader. */
export interface CachedCalls
  extends Pick<LoadingCache<string, never>, "clear" | "invalidate" | "invalidateMany">
{
  /** Returns the value, from the cache or else from `load`. `undefined` is not stored. */
  readonly get: <A, E, R>(
    key: string,
    load: Effect.Effect<A, E, R>,
    options?: CachedCallOptions<NoInfer<A>>
  ) => Effect.Effect<A, E | ReadError, Exclude<R, Scope.Scope> | RaftCache>
}

/** Stands for the loader of any call, whose errors and services the type of `get` has. */
type Load = Effect.Effect<unknown>

/**
 * Makes a loading cache in which each call brings its loader, with the guarantee of `cached`.
 * Create it once and reuse it. The key of a call must name all that its loader depends on.
 *
 * ```ts
 * const calls = RaftCache.cachedCalls({ prefix: "app:", ttl: "5m" })
 * const count = yield* calls.get("orders:ann", Effect.succeed(3), { tags: ["orders"] })
 * ```
 */
export const cachedCalls = (options: CachedCallsOptions): CachedCalls => {
  const all = cached<Shared.Call<DurationInput, Load>, unknown>({
    ...Shared.optionsOf(options),
    load: ({ load }) => load
  })
  return {
    ...Shared.invalidationsOf<CachedCalls>(all),
    get: (key, load, given) => all.get(Shared.callOf(key, load as never, given)) as never
  }
}
