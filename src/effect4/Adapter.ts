/**
 * What the layers for the services of `effect/persistence` share. Each imports its module of Effect
 * when it is built: those modules are unstable, and other applications must not have to load them.
 */
import { Effect } from "effect-4"
import { RaftCache } from "./CacheService.js"
import type { Service } from "./CacheService.js"
import * as Calls from "./Calls.js"

/** Provides the cache, and names a read mode, so that no near cache answers the reads. */
export const provideAtNode =
  (cache: Service) => <A, E>(self: Effect.Effect<A, E, RaftCache>): Effect.Effect<A, E> =>
    Effect.flatMap(
      Calls.optionsOf(undefined),
      ({ reads = "linearizable" }) =>
        Calls.withRequestOptions({ reads })(Effect.provideService(self, RaftCache, cache))
    )
