/** A loading cache with exact invalidation, for Effect 3 (docs/caching.md). */
import { Effect, Either, Metric, MetricBoundaries, MetricKey, Predicate, Record } from "effect"
import type { MetricKeyType, Scope } from "effect"
import type * as Interfaces from "../../api/Interfaces.js"
import * as Loading from "../../api/Loading.js"
import * as Arguments from "../Arguments.js"
import type { Invalid } from "../CacheError.js"
import type { DurationInput, RaftCache, Types, WriteError } from "../CacheService.js"
import type { SchemaOf } from "../Collection.js"
import * as Requests from "../Requests.js"
import { deleteMany } from "../Values.js"
import { Binding, loadOf, nameOf } from "./Binding.js"
import * as Settings from "./Settings.js"

/** Options of `cached`. At least one of `load` and `loadMany` is needed. */
export interface CachedOptions<Id, A, E = never, R = never, Absent = never> extends
  Loading.Options<
    DurationInput,
    SchemaOf<NoInfer<Exclude<A, undefined>>>,
    Id,
    NoInfer<A | Absent>
  >
{
  readonly load?: ((id: Id) => Effect.Effect<A, E, R>) | undefined
  /** An id that the map lacks has the value `undefined`. */
  readonly loadMany?: ((ids: Array<Id>) => Effect.Effect<ReadonlyMap<Id, A>, E, R>) | undefined
}

/** A loading cache. `E` and `R` are those of its source. */
export interface Cached<Id, A, E = never, R = never>
  extends Interfaces.Cached<Types, Id, A, E, R>
{}

/** The label is a part of each key, because `Metric.tagged` would look it up at each update. */
const meterOf = (label: string): Loading.Meter => {
  const boundaries = MetricBoundaries.exponential(Loading.BUCKETS)
  const metrics = Record.map(Loading.metrics, ([name, description], measure) => {
    const key: MetricKey.MetricKey<MetricKeyType.MetricKeyType<number, unknown>> =
      measure === "loadSeconds"
        ? MetricKey.histogram(`raftcache_${name}`, boundaries, description)
        : MetricKey.counter(`raftcache_${name}`, { description, incremental: true })
    return Metric.fromMetricKey(MetricKey.tagged(key, "prefix", label))
  })
  return (measure, amount) => metrics[measure].unsafeUpdate(amount, [])
}

const NO_EFFECT = "the load is not an effect. Return one such as Effect.promise(() => load(id))"

const scoped = <Given, A, E, R>(load: ((given: Given) => Effect.Effect<A, E, R>) | undefined) =>
  load && ((given: Given) =>
    Effect.scoped(Effect.suspend((): Effect.Effect<A, E | Invalid, R> => {
      const effect = load(given)
      return Effect.isEffect(effect) ? effect : Arguments.invalid(NO_EFFECT)
    })))

/**
 * Makes a loading cache. A `get` that begins after an invalidation has returned, in any process,
 * gets no value whose load began before that invalidation. Make it once: its callers share loads.
 *
 * ```ts
 * const pages = RaftCache.cached({
 *   prefix: "page:",
 *   ttl: "5m",
 *   load: (path: string) => Effect.succeed(`<h1>${path}</h1>`),
 *   tags: () => ["layout"]
 * })
 * const page = yield* pages.get("home")
 * ```
 */
export const cached: {
  <Id, A, E = never, R = never>(
    options: CachedOptions<Id, A, E, R> & { readonly loadMany?: undefined }
  ): Cached<Id, A, E, Exclude<R, Scope.Scope>>
  <Id, A, E = never, R = never>(
    options: CachedOptions<Id, A, E, R, undefined>
  ): Cached<Id, A | undefined, E, Exclude<R, Scope.Scope>>
} = <Id, A, E, R>(
  options: CachedOptions<Id, A, E, R, A>
): Cached<Id, A, E, Exclude<R, Scope.Scope>> => {
  // Wrong options fail each request, and not the start of the application.
  const checked = Settings.check<Id, A>(options)
  const source = loadOf({ load: scoped(options?.load), loadMany: scoped(options?.loadMany) })
  const load: typeof source = (ids) =>
    Effect.withSpan(source(ids), Loading.SPAN, Loading.spanOptions(options.prefix, ids.length))
  const bindings = new WeakMap<Requests.Requests, Binding<Id, A, E>>()
  const binding = Effect.flatMap(Requests.ofService, (requests) => {
    const known = bindings.get(requests)
    return known ?
      Effect.succeed(known) :
      Effect.zipWith(checked, Effect.clock, (settings, clock) => {
        if (!bindings.has(requests)) {
          bindings.set(requests, new Binding(requests, clock, settings, meterOf))
        }
        return bindings.get(requests)!
      })
  })
  const getMany = (given: Iterable<Id>) => {
    const ids = Predicate.hasProperty(given, "next") ? Array.from(given) : given
    return Effect.flatMap(binding, (found) => found.getMany(ids, load))
  }
  return {
    get: (id) =>
      Effect.flatMap(binding, (found) =>
        Effect.withFiberRuntime((fiber) => {
          const hit = found.getNow(id, Requests.optionsOf(fiber).reads)
          return hit
            ? Effect.succeed(hit.value)
            : Effect.map(getMany([id]), ([value]) => value as A)
        })),
    getMany,
    invalidate: (id) => invalidate(checked, id)
  }
}

/** @internal */
export const invalidate = (
  checked: Either.Either<{ readonly prefix: string }, Invalid>,
  id: unknown
): Effect.Effect<void, WriteError, RaftCache> =>
  Effect.flatMap(
    Either.flatMap(checked, ({ prefix }) => nameOf(prefix, id)),
    (name) => Effect.asVoid(deleteMany([name]))
  )

/**
 * Invalidates the values of all loading caches that have one of these tags, also those that are
 * being loaded, by one write. If it fails, it must be repeated.
 *
 * ```ts
 * yield* RaftCache.invalidateTags(["shop:3"])
 * ```
 */
export const invalidateTags = (
  tags: Iterable<string>
): Effect.Effect<void, WriteError, RaftCache> => {
  const check = Arguments.repeatable(tags, () => Settings.tagNames(tags))
  return Effect.asVoid(Effect.flatMap(Effect.suspend(check), deleteMany))
}
