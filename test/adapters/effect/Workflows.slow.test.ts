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
import type { WorkflowEngine } from "effect/workflow"
import { Activity, DurableClock, DurableDeferred, Workflow } from "effect/workflow"
import { layerMessageStorage } from "../../../src/adapters/effect/Cluster.ts"
import { isFinished, tableOf } from "../../../src/adapters/effect/StoredRequest.ts"
import * as MemoryNode from "../../../src/cache/embedded/MemoryNode.ts"
import * as Keys from "../../../src/cache/keys/Keys.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import { layerCache } from "../../entrypoints/Connected.ts"

const workflowOf = (name: string) =>
  Workflow.make(name, { payload: { id: Schema.String }, idempotencyKey: ({ id }) => id })

const [Order, Payment] = [workflowOf("Order"), workflowOf("Payment")]

const order = { id: "1" }

const eventually = <E, R>(condition: Effect.Effect<boolean, E, R>) =>
  Effect.repeat(condition, { until: (isMet) => isMet, schedule: Schedule.spaced(5) })

type Storage = Layer.Layer<
  MessageStorage.MessageStorage,
  RaftCache.WriteError,
  RaftCache.RaftCache | ShardingConfig.ShardingConfig
>

/** Runs workflows on a clock that can skip time. */
const makeRunner = (
  workflows: Layer.Layer<never, never, WorkflowEngine.WorkflowEngine>,
  storage: Storage
) => {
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
  return {
    skip: (time: Duration.Input) =>
      Effect.sync(() => void (skippedMillis += Duration.toMillis(Duration.fromInputUnsafe(time)))),
    provide: <A, E>(test: Effect.Effect<A, E, Layer.Success<typeof layer>>) =>
      Effect.provideService(Effect.provide(test, layer), Clock.Clock, clock)
  }
}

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
  const { provide, skip } = makeRunner(workflows, storage)
  const reach = (name: string, state: "Suspended" | "Complete") =>
    Effect.gen(function*() {
      const id = yield* Order.executionId(order)
      yield* eventually(Effect.sync(() => done.includes(name)))
      yield* eventually(Effect.map(Order.poll(id), Option.exists(({ _tag }) => _tag === state)))
    })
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
    provide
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
  const keys = Stream.runCollect(Stream.filter(Keys.withPrefix("c:"), (key) => key !== "c:effect"))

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
      assert.isNotEmpty(yield* keys)
      yield* skip("1 hour")
      assert.isEmpty(yield* keys)
    }))
  })

  const Approval = DurableDeferred.make("Approval")

  const approve = (workflow: typeof Order, id: string) =>
    Effect.flatMap(
      DurableDeferred.tokenFromPayload(Approval, { workflow, payload: { id } }),
      (token) => DurableDeferred.succeed(Approval, { token, value: undefined })
    )

  const reach = (workflow: typeof Order, id: string, state: "Suspended" | "Complete") =>
    eventually(
      Effect.flatMap(workflow.executionId({ id }), (executionId) => workflow.poll(executionId))
        .pipe(Effect.map(Option.exists(({ _tag }) => _tag === state)))
    )

  /** Waits until a request of the workflow has a TTL. `name` is the end of its primary key. */
  const expires = (workflow: typeof Order, id: string, name = "run/") =>
    eventually(
      Effect.flatMap(
        workflow.executionId({ id }),
        (executionId) => RaftCache.ttl(`c:key:Workflow/${workflow._tag}/${executionId}/${name}`)
      ).pipe(Effect.map(Option.exists(Duration.isFinite)))
    )

  /** Effect may wake a parent a moment after its end, so the time must not jump before that. */
  const areWakesDone = Stream.runCollect(tableOf("c:").requests.entries()).pipe(
    Effect.map((all) => all.every(([, it]) => it.envelope.tag !== "resume" || isFinished(it)))
  )

  const Nothing = workflowOf("Nothing")

  /** Waits for the retention to handle all earlier writes. It handles them in order. */
  const retention = (id: string) => Effect.andThen(Nothing.execute({ id }), expires(Nothing, id))

  it.live.each([
    { child: "is running", isRunning: true, discard: false },
    { child: "has ended", isRunning: false, discard: false },
    { child: "is running, and does not wait for it", isRunning: true, discard: true }
  ])("is kept for a second parent that calls it when it $child", ({ discard, isRunning }) => {
    let charges = 0
    const charge = Activity.make({ name: "charge", execute: Effect.sync(() => void charges++) })
    const { provide, skip } = makeRunner(
      Layer.mergeAll(
        Nothing.toLayer(() => Effect.void),
        Payment.toLayer(() => Effect.andThen(charge, DurableDeferred.await(Approval))),
        Order.toLayer(() =>
          Effect.andThen(
            Payment.execute({ id: "both" }, { discard }),
            DurableDeferred.await(Approval)
          )
        )
      ),
      forAnHour
    )
    const start = (id: string) =>
      Effect.andThen(Order.execute({ id }, { discard: true }), reach(Order, id, "Suspended"))
    const finish = (workflow: typeof Order, id: string) =>
      Effect.andThen(approve(workflow, id), reach(workflow, id, "Complete"))
    return provide(Effect.gen(function*() {
      yield* start("1")
      if (isRunning) yield* start("2")
      yield* Effect.all([finish(Payment, "both"), finish(Order, "1")])
      yield* eventually(areWakesDone)
      if (!isRunning) yield* Effect.andThen(expires(Payment, "both"), start("2"))
      yield* Effect.all([retention("1"), skip("2 hours"), retention("2")])
      assert.isTrue(Option.isSome(yield* Payment.poll(yield* Payment.executionId({ id: "both" }))))
      yield* finish(Order, "2")
      assert.strictEqual(charges, 1)
      yield* eventually(Effect.map(ttls, (all) => !all.includes(false)))
    }))
  })

  it.live("does not grow with the number of its parents", () => {
    const { provide } = makeRunner(
      Layer.merge(
        Payment.toLayer(() => Effect.void),
        Order.toLayer(() =>
          Effect.andThen(Payment.execute({ id: "all" }), DurableDeferred.await(Approval))
        )
      ),
      forAnHour
    )
    return provide(Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const run = `c:key:Workflow/Payment/${yield* Payment.executionId({ id: "all" })}/run/`
      const lengthAfter = Effect.fnUntraced(function*(ids: ReadonlyArray<string>) {
        for (const id of ids) yield* Order.execute({ id }, { discard: true })
        for (const id of ids) yield* reach(Order, id, "Suspended")
        const id = Option.getOrThrow(yield* cache.get(run))
        return Option.getOrThrow(yield* cache.get(`c:request:${id}`)).length
      })
      yield* Payment.execute({ id: "all" })
      assert.strictEqual(yield* lengthAfter(["1"]), yield* lengthAfter(["2", "3", "4"]))
    }))
  })

  it.live("keeps a deferred that was completed before it began", () => {
    const wait = DurableClock.sleep({ name: "wait", duration: "2 days" })
    const { provide, skip } = makeRunner(
      Layer.merge(Nothing.toLayer(() => Effect.void), Order.toLayer(() => wait)),
      forAnHour
    )
    return provide(Effect.gen(function*() {
      yield* Effect.all([approve(Order, "1"), expires(Order, "1", "deferred/Approval")])
      yield* Order.execute(order, { discard: true })
      yield* Effect.all([reach(Order, "1", "Suspended"), retention("1"), skip("2 hours")])
      assert.isTrue((yield* keys).some((key) => key.endsWith("/deferred/Approval")))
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
