/** Runs the shop on simulated clusters, whose processes crash, stop and are cut off. */
import { assert, describe, it } from "@effect/vitest"
import { Array, Effect, Fiber, Layer, Logger, Random, Schedule, Stream } from "effect"
import { TestClock } from "effect/testing"
import { Lease, RaftCache } from "raftcache"
import { ClusterTest } from "raftcache/testing"
import * as Shop from "./Shop.mjs"

const NODES = ["n1", "n2", "n3"]

/** Takes a second for everything. Records what it is asked, and who lets it ship. */
const WarehouseTest = Layer.sync(Shop.Warehouse, () => {
  const [asked, tokens] = [[], []]
  return {
    asked,
    tokens,
    priceOf: (item) =>
      Effect.as(Effect.andThen(Effect.sync(() => asked.push(item)), Effect.sleep("1 second")), 5),
    ship: (_id, _order, token) =>
      Effect.repeat(Effect.delay(Effect.sync(() => tokens.push(token)), "100 millis"), { times: 9 })
  }
})

const run = (options, test) =>
  ClusterTest.run(
    options,
    Effect.provide(test, [WarehouseTest, Logger.layer([])])
  )

const atOnce = { concurrency: "unbounded" }

/** Sends a request to any process. If there is no answer, sends it again. */
const persist = (request) =>
  Effect.flatMap(Random.choice(NODES), (node) => ClusterTest.on(node, request)).pipe(
    Effect.retry(Schedule.spaced("1 second"))
  )

const ids = Array.makeBy(10, String)

/** Places ten orders one after the other, and returns them as they were acknowledged. */
const placeOrders = (account) =>
  Effect.forEach(ids, (id) => persist(Shop.placeOrder(account, id, "tea")))

const findOrders = (account) =>
  ClusterTest.on("n1", Effect.forEach(ids, (id) => Shop.orderOf(account, id)))

describe("the shop", () => {
  it("keeps a session when the leader crashes", () =>
    run(
      {},
      Effect.gen(function*() {
        const leader = yield* ClusterTest.leader
        const session = yield* ClusterTest.on(leader, Shop.signIn("ann"))
        yield* ClusterTest.crash(leader)
        const account = ClusterTest.on(yield* ClusterTest.leader, Shop.accountOf(session))
        assert.strictEqual(yield* account, "ann")
      })
    ))

  it.effect("ends a session that was not used for half an hour", () =>
    Effect.gen(function*() {
      const account = Shop.accountOf(yield* Shop.signIn("ann"))
      for (let uses = 0; uses < 3; uses++) {
        yield* TestClock.adjust("29 minutes")
        assert.strictEqual(yield* account, "ann")
      }
      yield* TestClock.adjust("31 minutes")
      assert.strictEqual((yield* Effect.flip(account))._tag, "NotSignedIn")
    }).pipe(Effect.provide(RaftCache.layerMemory)))

  it("lets an account sign in ten times a minute, whichever processes it asks", () =>
    run(
      { seeds: 3, faults: true },
      Effect.gen(function*() {
        const signIn = (at) =>
          Effect.delay(ClusterTest.on(NODES[at % 3], Shop.signIn("ann")), `${at} seconds`)
        const signIns = yield* Effect.all(Array.makeBy(20, signIn), { ...atOnce, mode: "result" })
        const sessions = Array.getSuccesses(signIns)
        assert.isAtMost(sessions.length, 10)
        // Without an answer, a sign-in may be counted or not.
        const isUnanswered = ({ _tag }) => _tag !== "TooManySignIns"
        const unanswered = Array.getFailures(signIns).filter(isUnanswered)
        assert.isAtLeast(sessions.length + unanswered.length, 10)
      })
    ))

  it("asks for a price in one process, and in another one if that crashes", () =>
    run(
      {},
      Effect.gen(function*() {
        const { asked } = yield* Shop.Warehouse
        const priceIn = (node) => ClusterTest.on(node, Shop.priceOf("tea"))
        const first = yield* Effect.forkChild(Effect.flip(priceIn("n1")))
        yield* Effect.sleep("500 millis")
        const others = yield* Effect.forkChild(Effect.forEach(["n2", "n2", "n3"], priceIn, atOnce))
        yield* Effect.sleep("100 millis")
        assert.deepStrictEqual(asked, ["tea"])
        yield* ClusterTest.crash("n1")
        assert.strictEqual((yield* Fiber.join(first))._tag, "ProcessEnded")
        assert.deepStrictEqual(yield* Fiber.join(others), [5, 5, 5])
        assert.deepStrictEqual(asked, ["tea", "tea"])
      })
    ))

  it("tells prices through half a minute without a cluster", () =>
    run(
      { clients: 1 },
      Effect.gen(function*() {
        const price = ClusterTest.on("c1", Shop.priceOf("tea"))
        yield* price
        yield* Effect.forEach(NODES, ClusterTest.crash)
        for (let second = 0; second < 30; second++) {
          assert.strictEqual(yield* Effect.timeout(price, "2500 millis"), 5)
        }
      })
    ))

  it("sends each notice to all processes, also to one that was cut off", () =>
    run(
      {},
      Effect.gen(function*() {
        const twoNotices = Effect.scoped(Effect.flatMap(
          Shop.notices.subscribe,
          (incoming) => Stream.runCollect(Stream.take(incoming, 2))
        ))
        const listen = (node) => ClusterTest.on(node, twoNotices)
        const received = yield* Effect.forkChild(Effect.forEach(NODES, listen, atOnce))
        yield* Effect.sleep("1 second")
        yield* ClusterTest.partition("n3")
        yield* ClusterTest.on("n1", Shop.notices.publish({ text: "open" }))
        yield* ClusterTest.on("n2", Shop.notices.publish({ text: "closed" }))
        yield* ClusterTest.heal
        for (const notices of yield* Fiber.join(received)) {
          assert.deepStrictEqual([...notices], [{ text: "open" }, { text: "closed" }])
        }
      })
    ))

  it("loses no acknowledged order, and places each once, without a gap in the numbers", () =>
    run(
      { seeds: 3, faults: true },
      Effect.gen(function*() {
        const accounts = ["ann", "bob", "cid"]
        const placeAll = Effect.forEach(accounts, placeOrders, atOnce)
        const acknowledged = yield* placeAll
        yield* ClusterTest.heal
        assert.deepStrictEqual(yield* Effect.forEach(accounts, findOrders), acknowledged)
        assert.deepStrictEqual(yield* placeAll, acknowledged)
        const numbers = acknowledged.flat().map(({ number }) => number)
        assert.sameMembers(numbers, Array.range(1, 30))
      })
    ))

  it.each([
    ["crashes", ClusterTest.crash],
    ["stops", ClusterTest.stop],
    ["is cut off", ClusterTest.partition]
  ])("ships in one process at a time, and in another one when that %s", (_, disturb) =>
    run(
      { seeds: 2 },
      Effect.gen(function*() {
        for (const node of NODES) {
          yield* Effect.forkChild(ClusterTest.launch(node, Shop.ShippingLive))
        }
        yield* placeOrders("ann")
        const [{ node, token }] = yield* persist(Lease.holders("shipping"))
        yield* disturb(node)
        yield* Effect.sleep("30 seconds")
        yield* ClusterTest.heal
        yield* ClusterTest.restart(node)
        assert.isTrue((yield* findOrders("ann")).every(({ isShipped }) => isShipped))
        // A process that still ships after another one has begun would add a lower token.
        const { tokens } = yield* Shop.Warehouse
        assert.deepStrictEqual(tokens, tokens.toSorted((one, other) => one - other))
        assert.isAbove(tokens.at(-1), token)
      })
    ))
})
