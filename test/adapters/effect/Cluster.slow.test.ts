import { assert, describe, it } from "@effect/vitest"
import {
  Cause,
  Context,
  Deferred,
  Effect,
  Layer,
  Logger,
  Option,
  Schema,
  Scope,
  Stream
} from "effect"
import {
  ClusterSchema,
  Entity,
  Runner,
  RunnerAddress,
  RunnerHealth,
  Runners,
  RunnerStorage,
  ShardId,
  Sharding,
  ShardingConfig
} from "effect/cluster"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import { vi } from "vitest"
import { layerMessageStorage, layerRunnerStorage } from "../../../src/adapters/effect/Cluster.ts"
import * as Keys from "../../../src/cache/keys/Keys.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as Requests from "../../../src/cache/requests/Requests.ts"
import * as Command from "../../../src/contract/Command.ts"
import * as LeaseNames from "../../../src/contract/LeaseNames.ts"
import * as ClusterTest from "../../../src/testing/effect/ClusterTest.ts"
import { endLeases } from "../../cache/EndLeases.ts"
import { layerCache, onNode } from "../../entrypoints/Connected.ts"

const options = { prefix: "cluster:" }

/** The storage as another process has it. */
const another = Effect.map(
  Layer.build(Layer.fresh(layerRunnerStorage(options))),
  Context.get(RunnerStorage.RunnerStorage)
)

const runner = (port: number) =>
  new Runner.Runner({
    address: RunnerAddress.make("localhost", port),
    groups: ["default"],
    weight: 1
  })

const [ann, bob] = [runner(1), runner(2)]

const shards = (...ids: ReadonlyArray<number>) => ids.map((id) => ShardId.make("default", id))

const provided = Effect.provide(layerCache)

describe("the storage of runners", () => {
  it.effect("lets one runner lock a shard, until it releases it or is cut off", () =>
    Effect.gen(function*() {
      const [one, other] = [yield* another, yield* another]
      assert.deepStrictEqual(yield* one.acquire(ann.address, shards(1, 2)), shards(1, 2))
      assert.deepStrictEqual(yield* other.acquire(bob.address, shards(2, 3)), shards(3))
      yield* one.release(ann.address, shards(2)[0]!)
      assert.deepStrictEqual(yield* other.acquire(bob.address, shards(2, 3)), shards(2, 3))
      assert.deepStrictEqual(yield* one.refresh(ann.address, shards(1, 2)), shards(1))
      yield* onNode(endLeases)
      assert.deepStrictEqual(yield* one.refresh(ann.address, shards(1)), [])
      assert.deepStrictEqual(yield* other.acquire(bob.address, shards(1)), shards(1))
    }).pipe(provided))

  it.effect("holds no lock after its layer is closed", () =>
    Effect.gen(function*() {
      const closed = yield* Effect.scoped(
        Effect.tap(another, (storage) => storage.acquire(ann.address, shards(1)))
      )
      yield* Effect.exit(closed.acquire(ann.address, shards(2)))
      const other = yield* another
      assert.deepStrictEqual(yield* other.acquire(bob.address, shards(1, 2)), shards(1, 2))
    }).pipe(provided))

  it.effect("knows the runners that renew their registration", () =>
    Effect.gen(function*() {
      const [one, other] = [yield* another, yield* another]
      const ids = [yield* one.register(ann, true), yield* other.register(bob, true)]
      assert.strictEqual(new Set(ids).size, 2)
      assert.strictEqual(yield* one.register(ann, true), ids[0])
      yield* other.setRunnerHealth(ann.address, false)
      const found = yield* one.getRunners
      assert.deepStrictEqual(
        found.map(([{ address: { port } }, isHealthy]) => [port, isHealthy]).sort(),
        [[1, false], [2, true]]
      )
      yield* TestClock.adjust("20 seconds")
      yield* one.refresh(ann.address, [])
      yield* TestClock.adjust("20 seconds")
      assert.deepStrictEqual((yield* other.getRunners).map(([{ address }]) => address.port), [1])
    }).pipe(provided))
})

describe("a runner that was killed", () => {
  /** Locks shards, and keeps them for as long as the process runs. */
  const lock = (node: string, who: Runner.Runner, ...ids: ReadonlyArray<number>) =>
    ClusterTest.on(
      node,
      Effect.gen(function*() {
        const storage = yield* Scope.provide(another, yield* Scope.make())
        yield* RaftCache.ready
        const locked = yield* storage.acquire(who.address, shards(...ids))
        return locked.map(({ id }) => id)
      })
    )

  it("locks its shards again at once, and only it does", () =>
    ClusterTest.run(
      { seeds: 3 },
      Effect.gen(function*() {
        assert.deepStrictEqual(yield* lock("n1", ann, 1, 2), [1, 2])
        assert.deepStrictEqual(yield* lock("n2", bob, 3), [3])
        yield* ClusterTest.crash("n1")
        yield* ClusterTest.restart("n1")
        assert.deepStrictEqual(yield* lock("n2", bob, 1, 2), [])
        assert.deepStrictEqual(yield* lock("n1", ann, 1, 3), [1])
        yield* Effect.sleep("1 minute")
        assert.deepStrictEqual(yield* lock("n2", bob, 1, 2), [2])
      })
    ))

  it.effect("does not lock a shard that goes to another runner while it asks", () =>
    Effect.gen(function*() {
      const { backend: { local }, leases, write } = yield* Requests.ofService
      const { node, store } = local!
      const storage = yield* another
      yield* storage.acquire(ann.address, shards(9))
      const name = LeaseNames.nameOf("cluster:shard:default:1")
      const take = (process: number, node: string) =>
        Command.encode({
          _tag: "TakeLease",
          process,
          node,
          name,
          number: 1,
          ttlMillis: 35_000,
          permits: 1,
          mode: "Wait"
        })
      yield* write(take(1, "n1"))
      yield* write(take(2, "n2"))
      const isAbandoned = leases.isAbandoned.bind(leases)
      vi.spyOn(leases, "isAbandoned").mockImplementationOnce((name) => {
        node.write(
          Command.encode({ _tag: "RenewLeases", process: 1, released: [1] }),
          () => {}
        )
        return isAbandoned(name)
      })
      assert.deepStrictEqual(yield* storage.acquire(ann.address, shards(1)), [])
      assert.deepStrictEqual(store.leases.holders(name).map(({ node }) => node), ["n2"])
    }).pipe(Effect.provide(RaftCache.layerMemory)))
})

const Add = Rpc.make("Add", {
  payload: { id: Schema.String, by: Schema.Number },
  success: Schema.Number,
  primaryKey: ({ id }) => id
}).annotate(ClusterSchema.Persisted, true)

const Counter = Entity.make("Counter", [Add])

describe("Effect Cluster on the cache", () => {
  const cluster = Sharding.layer.pipe(
    Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
    Layer.provide([layerMessageStorage(options), layerRunnerStorage(options)]),
    // Messages that are saved before the runner has its shards are found by polling.
    Layer.provide(
      ShardingConfig.layer({ entityMessagePollInterval: 100, entityTerminationTimeout: 0 })
    )
  )
  const counters = Counter.toLayer(Effect.sync(() => {
    let sum = 0
    return { Add: ({ payload }) => Effect.sync(() => sum += payload.by) }
  }))

  it.live("processes each persisted message of an entity once", () =>
    Effect.gen(function*() {
      const counter = (yield* Counter.client)("a")
      assert.strictEqual(yield* counter.Add({ id: "1", by: 2 }), 2)
      assert.strictEqual(yield* counter.Add({ id: "2", by: 3 }), 5)
      assert.strictEqual(yield* counter.Add({ id: "1", by: 2 }), 2)
    }).pipe(
      Effect.provide(Layer.provide(
        Layer.provideMerge(counters, cluster),
        layerCache
      ))
    ))

  /** Stores a waiting request to the entity "a" with this payload, and runs `entity` on it. */
  const withWaiting = (payload: unknown, entity: typeof counters, logger = Logger.make(() => {})) =>
    Effect.gen(function*() {
      const never = Counter.toLayer({ Add: () => Effect.never })
      yield* Counter.client.pipe(
        Effect.flatMap((client) => client("a").Add({ id: "1", by: 2 }, { discard: true })),
        Effect.provide(Layer.provideMerge(never, cluster))
      )
      const cache = yield* RaftCache.RaftCache
      const [key] = yield* Stream.runCollect(Keys.withPrefix("cluster:request:"))
      const stored = JSON.parse(Option.getOrThrow(yield* cache.get(key!)))
      yield* cache.set(
        key!,
        JSON.stringify({ ...stored, envelope: { ...stored.envelope, payload } })
      )
      yield* Layer.build(Layer.provide(Layer.provideMerge(entity, cluster), Logger.layer([logger])))
      return key!
    })

  it.live("processes a waiting request whose payload of void was left out", () =>
    Effect.gen(function*() {
      const ran = yield* Deferred.make<void>()
      const Plain = Entity.make("Counter", [Rpc.make("Add")]).annotateRpcs(
        ClusterSchema.Persisted,
        true
      )
      yield* withWaiting(
        undefined,
        Plain.toLayer({ Add: () => Effect.asVoid(Deferred.succeed(ran, undefined)) })
      )
      yield* Deferred.await(ran)
    }).pipe(provided))

  it.live("logs the key of a waiting request that cannot be decoded", () =>
    Effect.gen(function*() {
      const line = yield* Deferred.make<string>()
      const logger = Logger.make(({ logLevel, message }) => {
        if (logLevel === "Error") Deferred.doneUnsafe(line, Effect.succeed(String(message)))
      })
      const key = yield* withWaiting({ id: "1", by: "two" }, counters, logger)
      assert.include(yield* Deferred.await(line), `cannot decode the request in the key ${key}`)
    }).pipe(provided))

  const Atomic = Entity.make("Counter", [Add.annotate(ClusterSchema.WithTransaction, true)])

  it.live("refuses a request with a transaction in its caller, and does not store it", () =>
    Effect.gen(function*() {
      const call = Effect.flatMap(Atomic.client, (client) => client("a").Add({ id: "1", by: 2 }))
      const cause = yield* Effect.flip(Effect.sandbox(call))
      assert.match(Cause.pretty(cause), /WithTransaction, because .* Remove the annotation/)
      assert.strictEqual(yield* (yield* Counter.client)("a").Add({ id: "1", by: 100 }), 100)
    }).pipe(Effect.provide(Layer.provideMerge(counters, cluster).pipe(Layer.provide(layerCache)))))

  it.live("keeps a request that only its runner gives a transaction, for a runner without", () =>
    Effect.gen(function*() {
      const outcome = yield* Deferred.make<string>()
      const logger = Logger.make(({ cause }) => {
        if (Cause.hasDies(cause)) Deferred.doneUnsafe(outcome, Effect.succeed(Cause.pretty(cause)))
      })
      const atomic = Atomic.toLayer({ Add: () => Effect.as(Deferred.succeed(outcome, "ran"), 0) })
      const message = yield* Counter.client.pipe(
        Effect.flatMap((client) => client("a").Add({ id: "1", by: 2 }, { discard: true })),
        Effect.andThen(Deferred.await(outcome)),
        Effect.provide(Layer.provide(Layer.provideMerge(atomic, cluster), Logger.layer([logger])))
      )
      assert.match(message, /WithTransaction, because .* Remove the annotation/)
      const sum = yield* Counter.client.pipe(
        Effect.flatMap((client) => client("a").Add({ id: "1", by: 100 })),
        Effect.provide(Layer.provideMerge(counters, cluster))
      )
      assert.strictEqual(sum, 2)
    }).pipe(Effect.provide(layerCache)))
})
