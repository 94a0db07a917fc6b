/** A node stays correct whatever the application that runs it has replaced for its own purposes. */
import { afterEach, assert, describe, it, vi } from "@effect/vitest"
import {
  Clock,
  Context,
  Duration,
  Effect,
  Layer,
  Logger,
  Option,
  Random,
  References,
  Scheduler
} from "effect"
import { TestClock } from "effect/testing"
import { join } from "node:path"
import * as RaftCache from "../../src/cache/RaftCache.ts"
import * as SeededRandom from "../../src/service/SeededRandom.ts"
import { freePort } from "../live/tcp/RawPeer.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"

type NodeLayer = ReturnType<typeof RaftCache.layer>

/** Starts two nodes, each with what `replace` has replaced. Both are needed for a majority. */
const start = (replace: (node: NodeLayer) => NodeLayer = (node) => node) =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const peers = `n1=127.0.0.1:${yield* freePort},n2=127.0.0.1:${yield* freePort}`
    const open = (id: string) =>
      Effect.map(
        Layer.build(
          replace(RaftCache.layer({ id, peers, data: join(folder, id), requestTimeout }))
        ),
        Context.get(RaftCache.RaftCache)
      )
    return [yield* open("n1"), yield* open("n2")] as const
  }).pipe(Effect.provideService(References.MinimumLogLevel, "None"))

const requestTimeout = "30 seconds"

const assertCounts = (nodes: ReadonlyArray<RaftCache.Service>) =>
  Effect.map(
    Effect.forEach([...nodes, ...nodes], (node) => node.increment("count")),
    (counts) => assert.deepStrictEqual(counts, [1, 2, 3, 4])
  )

describe("the nodes of a cluster", () => {
  afterEach(() => void vi.useRealTimers())

  it.live("tell their writes apart although each has the same seeded Random", () =>
    Effect.flatMap(
      start((node) => Layer.provide(node, Layer.succeed(Random.Random, SeededRandom.make("42")))),
      assertCounts
    ))

  it.live("run although the application's scheduler stops after the start", () =>
    Effect.gen(function*() {
      let isStopped = false
      const scheduler = new Scheduler.MixedScheduler("async", (task) => {
        const immediate = setImmediate(() => isStopped || task())
        return () => clearImmediate(immediate)
      })
      const nodes = yield* start(Layer.provide(Layer.succeed(Scheduler.Scheduler, scheduler)))
      isStopped = true
      yield* Effect.ensuring(assertCounts(nodes), Effect.sync(() => (isStopped = false)))
    }))

  it.live("run although their logger throws", () =>
    Effect.gen(function*() {
      const logger = Logger.make(() => assert.fail("the log is full"))
      const logs = Layer.merge(
        Logger.layer([logger]),
        Layer.succeed(References.MinimumLogLevel, "All")
      )
      yield* assertCounts(yield* start((node) => Layer.provide(node, logs)))
    }))

  it.live("close although they were started in an uninterruptible region", () =>
    Effect.flatMap(Effect.uninterruptible(start()), assertCounts))

  it.effect("elect a leader while TestClock stands still, and expire keys by it", () =>
    Effect.gen(function*() {
      const nodes = yield* start()
      yield* assertCounts(nodes)
      yield* nodes[0].set("session", "ann", { ttl: "1 hour" })
      yield* TestClock.adjust("61 minutes")
      yield* nodes[0].increment("count")
      assert.deepStrictEqual(yield* nodes[1].get("session"), Option.none())
    }))

  it.live("run under fake timers, and expire no key by a fake date", () =>
    Effect.gen(function*() {
      vi.useFakeTimers()
      const nodes = yield* start()
      yield* nodes[0].set("session", "ann", { ttl: "1 hour" })
      vi.advanceTimersByTime(Duration.toMillis("1 day"))
      yield* assertCounts(nodes)
      assert.deepStrictEqual(yield* nodes[1].get("session"), Option.some("ann"))
      assert.strictEqual(vi.getTimerCount(), 0)
    }))

  it.live("leave the application its own clock, random numbers and scheduler", () =>
    Effect.gen(function*() {
      const own = Effect.all([
        Clock.Clock,
        Random.Random,
        Scheduler.Scheduler
      ])
      const before = yield* own
      const inside = yield* Effect.provide(own, RaftCache.layerMemory)
      yield* start()
      for (const after of [inside, yield* own]) {
        before.forEach((service, at) => assert.strictEqual(after[at], service))
      }
    }))
})
