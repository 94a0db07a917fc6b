/**
 * Effect's stores on a simulated cluster with faults.
 *
 * Effect Cluster has three runners, which have no transport, so each message and each reply goes
 * through the storage.
 */
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Fiber, Layer, Option, Schedule, Schema, Stream } from "effect"
import {
  ClusterSchema,
  ClusterWorkflowEngine,
  Entity,
  RunnerAddress,
  RunnerHealth,
  Runners,
  Sharding,
  ShardingConfig
} from "effect/cluster"
import { KeyValueStore, PersistedQueue } from "effect/persistence"
import { Rpc } from "effect/rpc"
import { Activity, DurableClock, Workflow } from "effect/workflow"
import { layerMessageStorage, layerRunnerStorage } from "../../src/adapters/effect/Cluster.ts"
import { layerKeyValueStore } from "../../src/adapters/effect/KeyValueStore.ts"
import { layerRedis } from "../../src/adapters/effect/Redis.ts"
import * as ClusterTest from "../../src/testing/effect/ClusterTest.ts"

const prefix = "cluster:"

/** The process that a handler runs in. */
class Host extends Context.Service<Host, string>()("test/Host") {}

/** Without a host, the process only sends messages. */
const layerCluster = (host?: string) =>
  ClusterWorkflowEngine.layer.pipe(
    Layer.provideMerge(Sharding.layer),
    Layer.provide([Runners.layerNoop, RunnerHealth.layerNoop]),
    Layer.provide([
      layerMessageStorage({ prefix, keepFinished: "1 hour" }),
      layerRunnerStorage({ prefix })
    ]),
    Layer.provide(ShardingConfig.layer({
      runnerAddress: Option.map(Option.fromUndefinedOr(host), (it) => RunnerAddress.make(it, 1)),
      shardsPerGroup: 12,
      entityMessagePollInterval: "1 second",
      entityReplyPollInterval: "1 second",
      // Less than the requests in progress, which must not keep later ones out.
      unprocessedMessageBatchSize: 2
    }))
  )

const until = <A, E, R>(effect: Effect.Effect<A, E, R>, until: (value: A) => boolean) =>
  Effect.repeat(effect, { until, schedule: Schedule.spaced(100) })

/** Records what the handlers do, and where. */
class Journal {
  readonly entries: Array<{ readonly name: string; readonly host: string }> = []

  add(name: string) {
    return Host.useSync((host) => void this.entries.push({ name, host }))
  }

  hostsOf(name: string): Array<string> {
    return this.entries.filter((entry) => entry.name === name).map(({ host }) => host)
  }

  reach(name: string) {
    return until(Effect.sync(() => this.hostsOf(name)), ({ length }) => length > 0)
  }
}

const ids = Array.from({ length: 12 }, (_, at) => String(at))

const Mailer = Entity.make("Mailer", [
  Rpc.make("Send", {
    payload: { id: Schema.String },
    success: Schema.String,
    primaryKey: ({ id }) => id
  }),
  Rpc.make("Count", {
    payload: { id: Schema.String },
    success: Schema.Int,
    stream: true,
    primaryKey: ({ id }) => id
  })
]).annotateRpcs(ClusterSchema.Persisted, true)

const mailers = (journal: Journal) =>
  Mailer.toLayer(
    {
      Send: ({ address, payload: { id } }) =>
        journal.add(`${address.entityId} ${id}`).pipe(
          Effect.andThen(Effect.sleep(id === "slow" ? "20 seconds" : 0)),
          Effect.andThen(Host)
        ),
      Count: ({ nextSequence }) =>
        Stream.range(nextSequence, 9).pipe(
          Stream.rechunk(1),
          Stream.tap((at) => Effect.andThen(journal.add(`count ${at}`), Effect.sleep("2 seconds")))
        )
    },
    { concurrency: "unbounded" }
  )

const workflowOf = (name: string) =>
  Workflow.make(name, {
    payload: { id: Schema.String },
    success: Schema.String,
    idempotencyKey: ({ id }) => id
  })

const [Order, Payment, Audit] = [workflowOf("Order"), workflowOf("Payment"), workflowOf("Audit")]

/** Each order has a child, and all children share one grandchild. */
const shop = (journal: Journal) => {
  const step = (name: string, id: string, seconds = 0) =>
    Activity.make({
      name,
      execute: Effect.andThen(journal.add(`${name} ${id}`), Effect.sleep(seconds * 1_000))
    })
  const wait = DurableClock.sleep({ name: "wait", duration: "15 seconds", inMemoryThreshold: 0 })
  return Layer.mergeAll(
    Audit.toLayer(({ id }) => Effect.as(Effect.andThen(step("audit", id), wait), "audited")),
    Payment.toLayer(({ id }) =>
      Effect.all([step("check", id), step("charge", id, 20), Audit.execute({ id: "all" })]).pipe(
        Effect.map(([, , audit]) => `paid, ${audit}`)
      )
    ),
    Order.toLayer(({ id }) =>
      Effect.all([step("reserve", id), Payment.execute({ id }), step("ship", id)]).pipe(
        Effect.map(([, payment]) => `${id}: ${payment}`)
      )
    )
  )
}

/** Starts the runners, and waits until they have shared the shards. */
const launch = <A, E, R>(hosts: ReadonlyArray<string>, handlers: Layer.Layer<A, E, R>) =>
  Effect.forEach(hosts, (host) =>
    Effect.forkScoped(ClusterTest.launch(
      host,
      Layer.provide(handlers, [layerCluster(host), Layer.succeed(Host, host)])
    ))).pipe(Effect.andThen(Effect.sleep("15 seconds")))

const asSender = <A, E, R>(program: Effect.Effect<A, E, R>) =>
  Effect.forkScoped(ClusterTest.on("sender", Effect.provide(program, layerCluster())))

/** Kills the leader while it is needed, and then a runner, which does not come back. */
const lose = (runner: string) =>
  Effect.gen(function*() {
    const leader = yield* ClusterTest.leader
    yield* ClusterTest.crash(leader)
    yield* Effect.sleep("2 seconds")
    if (leader !== runner) {
      yield* Effect.all([ClusterTest.restart(leader), ClusterTest.crash(runner)])
    }
    return [leader, runner]
  })

describe.each([
  ["clients", ["r1", "r2", "r3"]],
  ["nodes", ["n1", "n2", "n3"]]
])("when the leader and a runner are lost, runners that are %s", (_, hosts) => {
  it("answer each request to an entity, and repeat only those that were in progress", () =>
    ClusterTest.run(
      { seeds: 2 },
      Effect.gen(function*() {
        const journal = new Journal()
        yield* launch(hosts, mailers(journal))
        const sender = yield* asSender(Effect.gen(function*() {
          const mailer = yield* Mailer.client
          const send = (id: string) =>
            Effect.forEach(ids, (to) => mailer(to).Send({ id }), { concurrency: "unbounded" })
          const before = yield* send("quick")
          const [slow, counted] = yield* Effect.all(
            [send("slow"), Stream.runCollect(mailer("0").Count({ id: "" }))],
            { concurrency: 2 }
          )
          assert.deepStrictEqual(yield* send("quick"), before)
          return { counted, slow }
        }))
        const [runner] = yield* journal.reach("count 2")
        const lost = yield* lose(runner!)
        const { counted, slow } = yield* Fiber.join(sender)
        assert.deepStrictEqual(counted, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9])
        assert.lengthOf(journal.hostsOf("0 slow"), 2)
        for (const [at, id] of ids.entries()) {
          assert.lengthOf(journal.hostsOf(`${id} quick`), 1)
          const attempts = journal.hostsOf(`${id} slow`)
          assert.strictEqual(attempts.pop(), slow[at])
          assert.includeMembers(lost, attempts)
        }
      })
    ))

  it("finish workflows with children, and repeat only the activities that were in progress", () =>
    ClusterTest.run(
      { seeds: 2 },
      Effect.gen(function*() {
        const journal = new Journal()
        yield* launch(hosts, shop(journal))
        const sender = yield* asSender(
          Effect.forEach(ids, (id) => Order.execute({ id }), { concurrency: "unbounded" })
        )
        yield* Effect.forEach(ids, (id) => journal.reach(`charge ${id}`))
        const lost = yield* lose(journal.hostsOf("charge 0")[0]!)
        assert.deepStrictEqual(yield* Fiber.join(sender), ids.map((id) => `${id}: paid, audited`))
        assert.lengthOf(journal.hostsOf("audit all"), 1)
        assert.lengthOf(journal.hostsOf("charge 0"), 2)
        for (const id of ids) {
          for (const name of ["reserve", "check", "ship"]) {
            assert.lengthOf(journal.hostsOf(`${name} ${id}`), 1, `${name} ${id}`)
          }
          assert.includeMembers(lost, journal.hostsOf(`charge ${id}`).slice(0, -1))
        }
      })
    ))
})

it("a worker takes the element of a dead worker also after a long quorum loss", () =>
  ClusterTest.run(
    { seed: 1 },
    Effect.gen(function*() {
      const journal = new Journal()
      const layer = Layer.provide(
        PersistedQueue.layer,
        Layer.provide(PersistedQueue.layerStoreRedis(), layerRedis)
      )
      const queue = PersistedQueue.make({ name: "mails", schema: Schema.String })
      const work = (host: string) =>
        Effect.forkScoped(ClusterTest.on(
          host,
          Effect.flatMap(
            queue,
            ({ take }) => take((name) => Effect.andThen(journal.add(name), Effect.never))
          ).pipe(
            Effect.provide([layer, Layer.succeed(Host, host)])
          )
        ))
      const offer = Effect.flatMap(queue, ({ offer }) => offer("mail"))
      yield* Effect.all([ClusterTest.on("w1", Effect.provide(offer, layer)), work("w1")])
      yield* Effect.all([journal.reach("mail"), work("w2"), Effect.sleep("1 second")])
      yield* Effect.forEach(["w1", "n1", "n2"], ClusterTest.crash)
      yield* Effect.sleep("70 seconds")
      yield* Effect.forEach(["n1", "n2"], ClusterTest.restart)
      yield* Effect.sleep("3 minutes")
      assert.deepStrictEqual(journal.hostsOf("mail"), ["w1", "w2"])
    })
  ))

it("a key-value store loses no change of several processes", () =>
  ClusterTest.run(
    { seed: 1 },
    Effect.gen(function*() {
      const on = <A, E>(
        host: string,
        use: (store: KeyValueStore.KeyValueStore) => Effect.Effect<A, E>
      ) =>
        ClusterTest.on(
          host,
          Effect.provide(KeyValueStore.KeyValueStore.use(use), layerKeyValueStore({ prefix }))
        )
      const hosts = ["n1", "n2", "c1"]
      yield* on("n1", (store) => store.set("a", ""))
      yield* Effect.forEach(
        hosts,
        (host) => on(host, (store) => store.modify("a", (text) => `${text} ${host}`)),
        { concurrency: "unbounded" }
      )
      assert.sameMembers((yield* on("c1", (store) => store.get("a")))!.trim().split(" "), hosts)
    })
  ))
