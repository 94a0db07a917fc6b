/**
 * Durable workflows of `effect/workflow`, on the storage in memory of Effect Cluster and on ours.
 */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Duration, Effect, Layer, Option, Result, Schedule, Schema, Stream } from "effect"
import {
  ClusterWorkflowEngine,
  MessageStorage,
  RunnerHealth,
  Runners,
  RunnerStorage,
  Sharding,
  ShardingConfig
} from "effect/cluster"
import { Activity, DurableClock, Workflow } from "effect/workflow"
import { layerMessageStorage } from "../../../src/adapters/effect/Cluster.js"
import * as Keys from "../../../src/cache/Keys.js"
import * as MemoryNode from "../../../src/cache/node/MemoryNode.js"
import * as RaftCache from "../../../src/cache/RaftCache.js"
import { layerCache } from "../../entrances/Connected.js"

const workflowOf = (name: string) =>
  Workflow.make(name, { payload: { id: Schema.String }, idempotencyKey: ({ id }) => id })

const [Order, Payment] = [workflowOf("Order"), workflowOf("Payment")]

const order = { id: "1" }

const eventually = <E, R>(condition: Effect.Effect<boolean, E, R>) =>
  Effect.repeat(condition, { until: (isMet) => isMet, schedule: Schedule.spaced(5) })

type Storage = Layer.Layer<
  MessageStorage.MessageStorage,
  never,
  RaftCache.RaftCache | ShardingConfig.ShardingConfig
>

/** A shop whose orders are paid by a child workflow, and shipped after two days and two more. */
const makeShop = (storage: Storage) => {
  const done: Array<string> = []
  const step = (name: string) =>
    Activity.make({ name, execute: Effect.sync(() => void done.push(name)) })
  const wait = (name: string) => DurableClock.sleep({ name, duration: "2 days" })
  const workflows = Layer.merge(
    Payment.toLayer(() => step("charge")),
    Order.toLayer(({ id }) =>
      Effect.all([
        step("reserve"),
        Payment.execute({ id }),
        step("confirm"),
        wait("first"),
        step("pack"),
        wait("second"),
        step("ship")
      ], { discard: true })
    )
  )
  const layer = workflows.pipe(
    Layer.provideMerge(ClusterWorkflowEngine.layer),
    Layer.provide(Sharding.layer),
    Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
    Layer.provide([storage, RunnerStorage.layerMemory]),
    Layer.provide(
      ShardingConfig.layer({ entityMessagePollInterval: 10, entityTerminationTimeout: 0 })
    ),
    Layer.provideMerge(layerCache)
  )
  let skippedMillis = 0
  const clock = MemoryNode.clockOf(() => Date.now() + skippedMillis)
  const reach = (name: string, state: "Suspended" | "Complete") =>
    Effect.gen(function*() {
      const id = yield* Order.executionId(order)
      yield* eventually(Effect.sync(() => done.includes(name)))
      yield* eventually(Effect.map(Order.poll(id), Option.exists(({ _tag }) => _tag === state)))
    })
  const skip = (time: Duration.Input) =>
    Effect.sync(() => void (skippedMillis += Duration.toMillis(Duration.fromInputUnsafe(time))))
  return {
    done,
    skip,
    begin: Effect.andThen(Order.execute(order, { discard: true }), reach("confirm", "Suspended")),
    finish: Effect.all([
      skip("2 days"),
      reach("pack", "Suspended"),
      skip("2 days"),
      reach("ship", "Complete")
    ]),
    provide: <A, E>(test: Effect.Effect<A, E, Layer.Success<typeof layer>>) =>
      Effect.provideService(Effect.provide(test, layer), Clock.Clock, clock)
  }
}

const ONCE = ["reserve", "charge", "confirm", "pack", "ship"]

const byDefault = layerMessageStorage({ prefix: "c:" })
const forAnHour = layerMessageStorage({ prefix: "c:", keepFinished: "1 hour" })

describe.each<readonly [string, Storage]>([
  ["in memory", MessageStorage.layerMemory],
  ["in the cache", byDefault]
])("a workflow %s", (_, storage) => {
  it.live("resumes after days, repeats nothing, and is not started again a year later", () => {
    const { begin, done, finish, provide, skip } = makeShop(storage)
    return provide(Effect.gen(function*() {
      yield* Effect.all([begin, finish, skip("365 days"), Order.execute(order)])
      assert.deepStrictEqual(done, ONCE)
    }))
  })
})

describe("a workflow in the cache", () => {
  const keys = Stream.runCollect(Keys.withPrefix("c:"))

  /** For each key of the storage, whether it has a TTL. */
  const ttls = Effect.flatMap(
    keys,
    Effect.forEach((key: string) =>
      Effect.map(RaftCache.ttl(key), Option.exists(Duration.isFinite))
    )
  )

  it.live("is kept with its children until keepFinished after its end", () => {
    const { begin, done, finish, provide, skip } = makeShop(forAnHour)
    return provide(Effect.gen(function*() {
      yield* Effect.all([begin, finish])
      assert.deepStrictEqual(done, ONCE)
      yield* eventually(Effect.map(ttls, (all) => !all.includes(false)))
      assert.isAbove(yield* Keys.size("c:"), 0)
      yield* skip("1 hour")
      assert.strictEqual(yield* Keys.size("c:"), 0)
    }))
  })

  it.live("loses the TTLs of its finished requests while it runs", () => {
    const { begin, done, finish, provide } = makeShop(byDefault)
    return provide(Effect.gen(function*() {
      yield* begin
      const requests = RaftCache.collection(Schema.Any, { prefix: "c:request:" })
      yield* Stream.runForEach(
        requests.entries(),
        ([id, request]) =>
          RaftCache.transaction((tx) => {
            const ttl = request.replies.length > 0 ? "1 day" : Infinity
            tx.set(`c:key:${request.primaryKey}`, id, { ttl })
            const own = requests.in(tx)
            return Result.flatMap(
              own.get(id),
              (now) => own.set(id, Option.getOrThrow(now), { ttl })
            )
          })
      )
      yield* eventually(Effect.map(ttls, (all) => !all.includes(true)))
      yield* finish
      assert.deepStrictEqual(done, ONCE)
    }))
  })
})
