/**
 * Stores the elements of `PersistedQueue` as keys of the cache. A process that works on an element
 * holds a lease on it. If the process dies, the lease ends, and another process can take the
 * element.
 */
import { PersistedQueueError, PersistedQueueStore } from "@effect/experimental/PersistedQueue"
import { type Duration, Effect, Exit, Layer, Option, Result, Schema, Scope, Semaphore } from "effect"
import * as AdapterService from "../../cache/AdapterService.js"
import * as Lease from "../../cache/Lease.js"
import * as RaftCache from "../../cache/RaftCache.js"
import * as AsyncContext from "../../live/AsyncContext.js"
import * as Listing from "./Listing.js"
import * as Names from "./Names.js"
import * as Options from "./Options.js"

/** Options of the store for queues. */
export interface QueueStoreOptions {
  /** The prefix of the keys in the cache. */
  readonly prefix: string
  /**
   * How long the id of a finished element is remembered, if the application has chosen the id.
   * During this time, an element with the same id is not added again. Default 1 day.
   */
  readonly rememberIds?: Duration.Input | undefined
}

const Item = Schema.Struct({
  element: Schema.Unknown,
  attempts: Schema.Number,
  isCustomId: Schema.Boolean
})

/**
 * Interval at which waiting callers poll for an element. Usually a write wakes them. But when a
 * process dies, its element becomes free without a write to any key.
 */
const POLL_MILLIS = 5_000

interface Keys {
  readonly items: RaftCache.Collection<typeof Item.Type>
  /** The key that remembers a finished element. */
  readonly finished: (id: string) => string
  /** The name of the lease for work on an element. */
  readonly lease: (id: string) => string
  readonly rememberIds: Duration.Input
}

const keysOf = ({ prefix, rememberIds = "1 day" }: QueueStoreOptions, queue: string): Keys => {
  const name = encodeURIComponent(queue)
  return {
    items: RaftCache.collection(Item, { prefix: `${prefix}item:${name}:` }),
    finished: (id) => `${prefix}finished:${name}:${id}`,
    lease: (id) => Names.lease(`${prefix}${name}:${id}`),
    rememberIds
  }
}

/** An element that this process works on. */
interface Claimed {
  readonly id: string
  readonly item: typeof Item.Type
  readonly lease: Lease.Held
}

/** Takes an element, unless another caller works on it or has finished it. */
const claim = (keys: Keys, id: string) =>
  Effect.gen(function*() {
    const name = keys.lease(id)
    // First check for holders with a cheap local read, because requesting a lease is a write.
    const holders = yield* RaftCache.withRequestOptions({ reads: "stale" })(Lease.holders(name))
    if (holders.length > 0) return Option.none()
    const lease = yield* Lease.acquireIfFree(name)
    if (Option.isNone(lease)) return Option.none()
    const item = yield* keys.items.get(id, "linearizable")
    return Option.map(item, (item): Claimed => ({ id, item, lease: lease.value }))
  })

/** Removes an element. The cluster refuses this if another process has taken the element. */
const finish = ({ finished, items, rememberIds }: Keys, { id, item, lease }: Claimed) =>
  RaftCache.transaction((tx) => {
    items.in(tx).delete(id)
    if (item.isCustomId) tx.set(finished(id), "", { ttl: rememberIds })
    return Result.void
  }, { lease })

/**
 * Writes an element again, which moves it to the end of the queue and wakes the callers that wait.
 */
const requeue = ({ items }: Keys, { id }: Claimed, failures: number) =>
  items.modify(id, (item) => ({ ...item, attempts: item.attempts + failures }))

/**
 * Ends the work on an element. After success or the last attempt, the element is removed. A failure
 * is counted while the lease is held, so that the next caller sees it. Callers that wait are woken
 * after the lease is released, so that they find the element free.
 */
const settle =
  (
    keys: Keys,
    claimed: Claimed,
    maxAttempts: number,
    release: Effect.Effect<void>
  ) =>
  (exit: Exit.Exit<unknown, unknown>) =>
    Effect.gen(function*() {
      const failures = Exit.hasInterrupts(exit) || Exit.isSuccess(exit) ? 0 : 1
      if (Exit.isSuccess(exit) || claimed.item.attempts + failures >= maxAttempts) {
        return yield* finish(keys, claimed)
      }
      if (failures > 0) yield* requeue(keys, claimed, failures)
      yield* release
      yield* requeue(keys, claimed, 0)
    }).pipe(
      Effect.ensuring(release),
      Effect.catch(({ message }) =>
        Effect.logWarning(
          `Could not record the outcome of the queue element ${keys.lease(claimed.id)}: ${message}`
        )
      )
    )

/**
 * Like `Effect.addFinalizer`, but also runs the finalizer if the calling fiber is interrupted and
 * does not close the scope. `PersistedQueue` fails to close it if the interruption comes just as
 * the store returns an element, and this process would then hold the element forever.
 */
const addFinalizer = <R>(
  finalizer: (exit: Exit.Exit<unknown, unknown>) => Effect.Effect<void, never, R>
): Effect.Effect<void, never, R | Scope.Scope> =>
  Effect.withFiber((fiber) =>
    Effect.gen(function*() {
      const scope = yield* Effect.scopeWith((outer) => Scope.fork(outer, outer.strategy))
      const runFork = Effect.runForkWith(yield* Effect.context<never>())
      const observer = (exit: Exit.Exit<unknown, unknown>): void => {
        if (Exit.hasInterrupts(exit)) runFork(Scope.close(scope, exit))
      }
      fiber.addObserver(observer)
      const forget = Effect.sync(() => fiber.removeObserver(observer))
      yield* Scope.provide(
        Effect.addFinalizer((exit) => Effect.andThen(forget, finalizer(exit))),
        scope
      )
    })
  )

/** Makes the function that takes the elements of one queue, for all callers of this process. */
const makeTake = (keys: Keys) => {
  const waiting = Listing.make(keys.items, () => true)
  // One caller at a time looks for an element, so that they do not compete for the same one.
  const turn = Semaphore.makeUnsafe(1)
  return (maxAttempts: number) =>
    Effect.uninterruptibleMask((restore) => {
      const attempt = (id: string) =>
        Effect.gen(function*() {
          const scope = yield* Scope.make()
          const release = Scope.close(scope, Exit.void)
          const claimed = yield* restore(Scope.provide(claim(keys, id), scope)).pipe(
            Effect.onError(() => release)
          )
          if (Option.isNone(claimed)) yield* release
          else yield* addFinalizer(settle(keys, claimed.value, maxAttempts, release))
          return claimed
        })
      const search = Effect.gen(function*() {
        while (true) {
          for (const id of (yield* restore(waiting.entries)).keys()) {
            const claimed = yield* attempt(id)
            if (Option.isNone(claimed)) continue
            const { attempts, element } = claimed.value.item
            return { id, attempts, element }
          }
          yield* restore(Effect.timeoutOption(waiting.nextWrite, POLL_MILLIS))
        }
      })
      return Effect.andThen(restore(turn.take(1)), Effect.ensuring(search, turn.release(1)))
    }).pipe(AsyncContext.keep)
}

/**
 * Stores the elements of `PersistedQueue` for all processes. Each element is processed at least
 * once: if the process that works on it dies or is cut off from the cluster, another process takes
 * the element within 15 seconds.
 *
 * ```ts
 * const QueuesLive = PersistedQueue.layer.pipe(
 *   Layer.provide(layerPersistedQueueStore({ prefix: "queues:" })),
 *   Layer.provide(CacheLive)
 * )
 * ```
 */
export const layerPersistedQueueStore = (
  options: QueueStoreOptions
): Layer.Layer<PersistedQueueStore, never, RaftCache.RaftCache> =>
  Layer.effect(
    PersistedQueueStore,
    Effect.gen(function*() {
      const cache = yield* AdapterService.patient
      const checked = yield* Options.check("layerPersistedQueueStore", options, "rememberIds")
      const takes = new Map<string, ReturnType<typeof makeTake>>()
      const takeOf = (queue: string) => {
        const take = takes.get(queue) ?? makeTake(keysOf(checked, queue))
        takes.set(queue, take)
        return take
      }
      const run = <A, E extends { readonly message: string }, R>(
        request: Effect.Effect<A, E, R>
      ) =>
        request.pipe(
          Effect.provideService(RaftCache.RaftCache, cache),
          Effect.mapError((cause) => new PersistedQueueError({ message: cause.message, cause }))
        )
      return PersistedQueueStore.of({
        offer: ({ element, id, isCustomId, name }) => {
          const { finished, items } = keysOf(checked, name)
          return run(RaftCache.transaction((tx) =>
            Result.gen(function*() {
              const own = items.in(tx)
              const isKnown = isCustomId &&
                (Option.isSome(tx.get(finished(id))) || Option.isSome(yield* own.get(id)))
              if (!isKnown) yield* own.set(id, { element, attempts: 0, isCustomId })
            })
          ))
        },
        take: ({ maxAttempts, name }) => run(takeOf(name)(maxAttempts))
      })
    })
  )
