/**
 * Stores the runners of Effect Cluster as keys of the cache, and their locks on shards as leases.
 */
import { Effect, Exit, Layer, Option, Result, Schema, Scope } from "effect"
import { PersistenceError } from "effect/cluster/ClusterError"
import * as RunnerStorage from "effect/cluster/RunnerStorage"
import * as AdapterService from "../../cache/AdapterService.ts"
import * as RaftCache from "../../cache/Api.ts"
import type { DurationInput } from "../../cache/CacheService.ts"
import * as Lease from "../../cache/locks/Lease.ts"
import * as Listing from "./Listing.ts"
import * as Options from "./Options.ts"

/** Options of the store for runners. */
export interface RunnerStoreOptions {
  /** The prefix of the keys in the cache. All runners of a cluster use the same prefix. */
  readonly prefix: string
  /**
   * How long the shards of a runner stay locked after it has died. If you set this, use the value
   * of `shardLockExpiration` in Effect Cluster's `ShardingConfig`. Both default to 35 seconds.
   */
  readonly shardLockExpiration?: DurationInput | undefined
}

const Runner = Schema.Struct({
  machineId: Schema.Number,
  runner: Schema.String,
  healthy: Schema.Boolean
})

/** The shards that this process has locked. A lock ends when it is released or its lease ends. */
const makeLocks = (prefix: string, ttl: DurationInput) =>
  Effect.gen(function*() {
    const held = new Map<string, Scope.Closeable>()
    const release = (shard: string) =>
      Effect.suspend(() => {
        const scope = held.get(shard)
        return scope === undefined ? Effect.void : Scope.close(scope, Exit.void)
      }).pipe(Effect.uninterruptible)
    const releaseAll = Effect.suspend(() =>
      Effect.forEach([...held.keys()], release, { concurrency: "unbounded", discard: true })
    )
    const all = yield* Effect.flatMap(Effect.scope, (scope) => Scope.fork(scope, "parallel"))

    /** Locks a shard, unless another runner has locked it. */
    const acquire = (shard: string) =>
      Effect.uninterruptibleMask((restore) =>
        Effect.gen(function*() {
          const scope = yield* Scope.fork(all, "sequential")
          const lease = yield* restore(
            Scope.provide(Lease.acquireIfAbandoned(`${prefix}shard:${shard}`, { ttl }), scope)
          ).pipe(Effect.onError((cause) => Scope.close(scope, Exit.failCause(cause))))
          if (Option.isNone(lease)) return yield* Scope.close(scope, Exit.void)
          held.set(shard, scope)
          yield* Effect.catch(lease.value.lost, () => release(shard)).pipe(
            Effect.forkIn(scope, { startImmediately: true })
          )
          yield* Scope.addFinalizer(scope, Effect.sync(() => held.delete(shard)))
        })
      )
    /** Locks the shards that are free. If one request fails, the new locks are released. */
    const acquireFree = (shards: ReadonlyArray<string>) => {
      const wanted = shards.filter((shard) => !held.has(shard))
      return Effect.forEach(wanted, acquire, { concurrency: "unbounded", discard: true }).pipe(
        Effect.onError(() => Effect.forEach(wanted, release, { discard: true })),
        Effect.map(() => shards.filter((shard) => held.has(shard)))
      )
    }
    return { acquireFree, held, release, releaseAll }
  })

/**
 * The `RunnerStorage` of Effect Cluster. A runner that does not renew its registration within
 * `shardLockExpiration` is removed, and other runners can lock its shards. A runner that is
 * restarted with the same node locks them again at once.
 *
 * ```ts
 * const RunnersLive = layerRunnerStorage({ prefix: "runners:" }).pipe(Layer.provide(CacheLive))
 * ```
 */
export const layerRunnerStorage = (
  options: RunnerStoreOptions
): Layer.Layer<RunnerStorage.RunnerStorage, never, RaftCache.RaftCache> =>
  Layer.effect(
    RunnerStorage.RunnerStorage,
    Effect.gen(function*() {
      const cache = yield* AdapterService.withoutFailFast
      const { prefix, shardLockExpiration: ttl = "35 seconds" } = yield* Options.check(
        "layerRunnerStorage",
        options,
        "shardLockExpiration"
      )
      const runners = RaftCache.collection(Runner, { prefix: `${prefix}runner:`, ttl })
      const registered = new Map<string, typeof Runner.Type>()
      const update = Listing.follow(runners, registered)
      const locks = yield* makeLocks(prefix, ttl)
      const run = <A, E>(request: Effect.Effect<A, E, RaftCache.RaftCache>) =>
        PersistenceError.refail(Effect.provideService(request, RaftCache.RaftCache, cache))
      return RunnerStorage.makeEncoded({
        register: (address, runner, healthy) =>
          run(RaftCache.transaction((tx) =>
            Result.gen(function*() {
              const own = runners.in(tx)
              const known = Option.getOrUndefined(yield* own.get(address))
              const last = Number(Option.getOrElse(tx.get(`${prefix}machines`), () => "0"))
              const machineId = known?.machineId ?? last + 1
              if (known === undefined) tx.set(`${prefix}machines`, String(machineId))
              yield* own.set(address, { machineId, runner, healthy })
              return machineId
            })
          )),
        unregister: (address) => Effect.asVoid(run(runners.delete(address))),
        getRunners: run(Effect.map(
          update,
          () => Array.from(registered.values(), ({ healthy, runner }) => [runner, healthy] as const)
        )),
        setRunnerHealth: (address, healthy) =>
          Effect.asVoid(run(runners.modify(address, (runner) => ({ ...runner, healthy })))),
        acquire: (_, shards) => run(locks.acquireFree(shards)),
        // If this process is cut off from the cluster, this write fails. Effect Cluster then stops
        // the entities of this process before the leases of their shards end.
        refresh: (address, shards, options) =>
          run(Effect.map(
            options?.heartbeat === false
              ? runners.get(address, "linearizable")
              : runners.getAndTouch(address),
            () => shards.filter((shard) => locks.held.has(shard))
          )),
        release: (_, shard) => locks.release(shard),
        releaseAll: () => locks.releaseAll
      })
    })
  )
