import { assert, describe, it, layer } from "@effect/vitest"
import { Cause, Clock, Duration, Effect, Exit, Option } from "effect"
import { LocalStore } from "../../../src/access/replica/LocalStore.ts"
import * as NodeRequests from "../../../src/cache/embedded/NodeRequests.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as Encoding from "../../../src/cache/requests/Encoding.ts"
import { Node } from "../../../src/node/Node.ts"
import { layerFixedDate } from "../FixedDate.ts"

const { RaftCache: Cache } = RaftCache

const none = Option.none()
const some = Option.some

/** The remaining TTL in seconds. */
const seconds = (key: string) => Effect.map(RaftCache.ttl(key), Option.map(Duration.toSeconds))

const messageOf = <A, E extends Error, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.map(Effect.flip(effect), (error) => `${error.name}: ${error.message}`)

const date = { millis: 1_000 }

layer(layerFixedDate(date), { excludeTestServices: true })("the TTL of a key", (it) => {
  it.effect("is set by a write, removed by the next one, or kept if the write says so", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      yield* cache.set("a", "1", { ttl: "1 minute" })
      assert.deepStrictEqual(yield* seconds("a"), some(60))
      yield* cache.set("a", "2", { keepTtl: true })
      assert.deepStrictEqual(yield* seconds("a"), some(60))
      yield* cache.set("a", "3")
      assert.deepStrictEqual(yield* seconds("a"), some(Infinity))
      assert.deepStrictEqual(yield* RaftCache.ttl("absent"), none)
    }))

  it.effect("deletes the key when it ends, and at once if it is zero or less", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      yield* cache.set("short", "1", { ttl: 50 })
      date.millis += 49
      assert.deepStrictEqual(yield* cache.get("short"), some("1"))
      date.millis += 1
      assert.deepStrictEqual(yield* cache.get("short"), none)
      for (const ttl of [0, -5]) {
        yield* cache.set("past", "1")
        yield* cache.set("past", "2", { ttl })
        assert.deepStrictEqual(yield* cache.get("past"), none)
      }
    }))

  it.effect("changes by expire, which says whether the key exists", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      yield* cache.set("b", "1")
      assert.isTrue(yield* RaftCache.expire("b", "10 seconds"))
      assert.deepStrictEqual(yield* seconds("b"), some(10))
      for (const _ of [1, 2]) assert.isTrue(yield* RaftCache.expire("b", Duration.infinity))
      assert.deepStrictEqual(yield* seconds("b"), some(Infinity))
      assert.isTrue(yield* RaftCache.expire("b", 0))
      for (const ttl of [Duration.infinity, Duration.minutes(1), Duration.zero]) {
        assert.isFalse(yield* RaftCache.expire("b", ttl))
      }
    }))

  it.effect("restarts when the value is read by getAndTouch", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      yield* cache.set("session", "ann", { ttl: "1 second" })
      assert.deepStrictEqual(yield* RaftCache.getAndTouch("session", "30 seconds"), some("ann"))
      assert.deepStrictEqual(yield* seconds("session"), some(30))
      yield* RaftCache.getAndTouch("session", Duration.infinity)
      assert.deepStrictEqual(yield* seconds("session"), some(Infinity))
      assert.deepStrictEqual(yield* RaftCache.getAndTouch("session", 0), some("ann"))
      assert.deepStrictEqual(yield* RaftCache.getAndTouch("session", "1 minute"), none)
    }))

  it.effect("of a counter begins with its first count", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      assert.strictEqual(yield* cache.increment("n", 2, { ttl: "10 seconds" }), 2)
      assert.strictEqual(yield* cache.increment("n", 1, { ttl: "1 hour" }), 3)
      assert.deepStrictEqual(yield* seconds("n"), some(10))
      yield* cache.set("old", "5")
      assert.strictEqual(yield* cache.increment("old", 1, { ttl: "10 seconds" }), 6)
      assert.deepStrictEqual(yield* seconds("old"), some(10))
      yield* cache.set("word", "one")
      assert.strictEqual(
        yield* messageOf(cache.increment("word", 1, { ttl: "10 seconds" })),
        "Invalid: value is not an integer or out of range"
      )
      assert.deepStrictEqual(yield* seconds("word"), some(Infinity))
    }))

  it.effect("is refused if it is not a duration, and nothing is written", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      assert.strictEqual(
        yield* messageOf(cache.set("c", "1", { ttl: NaN })),
        `Invalid: ttl: NaN is not a duration. Pass a number of milliseconds, a text such as ` +
          `"60 seconds", or Infinity`
      )
      assert.strictEqual(
        yield* messageOf(cache.set("c", "1", { ttl: "soon" as "1 hour" })),
        `Invalid: ttl: "soon" is not a duration. Pass a number of milliseconds, a text such as ` +
          `"60 seconds", or Infinity`
      )
      assert.strictEqual(
        yield* messageOf(cache.set("c", "1", { ttl: 5, keepTtl: true })),
        "Invalid: the options ttl and keepTtl cannot be used together"
      )
      assert.deepStrictEqual(yield* cache.get("c"), none)
    }))
})

layer(layerFixedDate(), { excludeTestServices: true })("a condition", (it) => {
  it.effect("on the revision decides whether a key is written, with its TTL, or deleted", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      const first = yield* cache.compareAndSet("a", 0, "1", { ttl: "1 minute" })
      assert.isTrue(first.succeeded)
      assert.deepStrictEqual(yield* seconds("a"), some(60))
      assert.deepStrictEqual(
        yield* cache.compareAndSet("a", 0, "2", { ttl: "1 hour" }),
        { succeeded: false, revision: first.revision }
      )
      assert.isFalse(yield* cache.delete("a", { ifRevision: first.revision + 1 }))
      assert.isTrue(yield* cache.delete("a", { ifRevision: first.revision }))
      assert.isFalse(yield* cache.delete("a", { ifRevision: 0 }))
    }))

  it.effect("lets setIfAbsent write a key only once", () =>
    Effect.gen(function*() {
      const set = RaftCache.setIfAbsent("event", "", { ttl: "1 day" })
      const all = yield* Effect.all([set, set, set], { concurrency: "unbounded" })
      assert.deepStrictEqual(all, [true, false, false])
      assert.deepStrictEqual(yield* seconds("event"), some(86_400))
    }))
})

layer(layerFixedDate(), { excludeTestServices: true })("several keys", (it) => {
  it.effect("are written in one log entry, read at one moment, and deleted together", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      const revision = yield* RaftCache.setMany([["a", "1"], ["b", "é", { ttl: "1 minute" }]])
      for (const key of ["a", "b"]) {
        assert.strictEqual(Option.getOrThrow(yield* cache.getEntry(key)).revision, revision)
      }
      assert.deepStrictEqual(yield* seconds("b"), some(60))
      const found = yield* RaftCache.getMany(["b", "x", "a", "b"])
      assert.deepStrictEqual(found, [some("é"), none, some("1"), some("é")])
      assert.strictEqual(yield* RaftCache.deleteMany(["a", "b", "x"]), 2)
      assert.deepStrictEqual(yield* RaftCache.getMany(["a", "b"]), [none, none])
      assert.strictEqual(yield* RaftCache.deleteMany([]), 0)
    }))

  it.effect("are not written if one of them is invalid or all are too long together", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      const key = "k".repeat(2 ** 16 + 1)
      assert.strictEqual(
        yield* messageOf(RaftCache.setMany([["c", "1"], [key, "2"]])),
        "Invalid: the key has 65537 bytes, but the limit is 65536"
      )
      const large = new Uint8Array(5 << 20)
      assert.match(
        yield* messageOf(RaftCache.setMany([["c", large], ["d", large]])),
        /^Invalid: the request has more than 9437184 bytes, which is the limit\. Split it/
      )
      assert.deepStrictEqual(yield* cache.get("c"), none)
    }))
})

describe("the options of requests", () => {
  it.live("set the time limit and the consistency, for the innermost effect they are set for", () =>
    Effect.gen(function*() {
      const modes: Array<string | undefined> = []
      const silent = {
        ...yield* Node,
        write: () => {},
        read: (_: unknown, mode?: string) => void modes.push(mode)
      }
      const settings = { reads: "linearizable", requestTimeoutMillis: 5_000 } as const
      const { read, write } = yield* Effect.scoped(
        NodeRequests.make(silent, yield* LocalStore, settings, yield* Clock.Clock)
      )
      const limited = RaftCache.withRequestOptions({ timeout: 10, reads: "lease" })
      const stale = RaftCache.withRequestOptions({ reads: "stale" })
      assert.strictEqual(
        (yield* Effect.flip(limited(write(Encoding.call("del", "a")))))._tag,
        "UnknownOutcome"
      )
      const query = { _tag: "Status" } as const
      const reads = [read(query), stale(read(query)), stale(read(query, "linearizable"))]
      for (const each of reads) {
        assert.strictEqual((yield* Effect.flip(limited(each)))._tag, "Unavailable")
      }
      assert.deepStrictEqual(modes, ["lease", "stale", "linearizable"])
    }).pipe(Effect.provide(RaftCache.layerMemory)))
})

const mock: RaftCache.RaftCache["Service"] = {
  get: () => Effect.succeedNone,
  getEntry: () => Effect.succeedNone,
  set: (_key: string, _value: string | Uint8Array) => Effect.succeed(1),
  delete: (key: string) => Effect.succeed(key === "a"),
  compareAndSet: (_key: string, expected: number, _value: string | Uint8Array) =>
    Effect.succeed({ succeeded: true, revision: expected + 1 }),
  increment: (_key: string, by = 1) => Effect.succeed(by),
  status: Effect.die(new Error("not in this test")),
  metrics: Effect.succeed(""),
  members: Effect.die(new Error("not in this test")),
  changeMembers: () => new RaftCache.Unavailable({ reason: "NoLeader", message: "no leader" }),
  stopped: Effect.never
}

describe("a service that an application made for a test", () => {
  it.effect("serves its members; functions that need a node name the layer to use", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      assert.isTrue(yield* cache.delete("a"))
      const exit = yield* Effect.exit(RaftCache.getMany(["a"]))
      assert.isTrue(Exit.isFailure(exit))
      if (Exit.isFailure(exit)) assert.include(Cause.pretty(exit.cause), "layerMemory")
    }).pipe(Effect.provideService(Cache, Cache.of(mock))))

  it.live("may change one member of a real one", () =>
    Effect.gen(function*() {
      const cache = yield* Cache
      const decorated = { ...cache, get: () => Effect.succeedSome("decorated") }
      const program = Effect.gen(function*() {
        yield* RaftCache.setMany([["a", "1"]])
        return [yield* (yield* Cache).get("a"), ...yield* RaftCache.getMany(["a"])]
      })
      assert.deepStrictEqual(
        yield* Effect.provideService(program, Cache, decorated),
        [some("decorated"), some("1")]
      )
    }).pipe(Effect.provide(RaftCache.layerMemory)))
})
