/** The services of `effect/persistence` on the cache. */
import type { Scope } from "effect"
import { Clock, Effect, Fiber, Layer, Option, Queue, Schema } from "effect"
import { KeyValueStore, toSchemaStore } from "effect/persistence/KeyValueStore"
import { Redis, script } from "effect/persistence/Redis"
import { TestClock } from "effect/testing"
import { describe, expect, it, vi } from "vitest"
import { layerKeyValueStore, layerRedis, RaftCache } from "../../src/index.ts"
import { serve } from "../entrypoints/Connected.ts"

type Services = Redis | KeyValueStore | RaftCache.RaftCache | Scope.Scope

const layers = Layer.merge(layerRedis, layerKeyValueStore({ prefix: "s:" }))

const run = (
  body: () => Generator<Effect.Effect<unknown, unknown, Services>, void, never>,
  cache: Layer.Layer<RaftCache.RaftCache, unknown> = RaftCache.layerMemory
): Promise<void> =>
  Effect.runPromise(
    Effect.provide(Effect.scoped(Effect.gen(body)), Layer.provideMerge(layers, cache))
  )

const send = (line: string) =>
  Redis.use((redis) => redis.send(...line.split(" ") as [string, ...Array<string>]))

/** Starts a command, and returns when its first attempt has found nothing. */
const waiting = <A, E, R>(command: Effect.Effect<A, E, R>) =>
  Effect.tap(Effect.forkDetach(command, { startImmediately: true }), () => send("DEL after"))

describe("Redis", () => {
  it("loads a script again after SCRIPT FLUSH", () =>
    run(function*() {
      const one = (yield* Redis).eval(script(() => [], { lua: "return 1", numberOfKeys: 0 }))
      expect(yield* Effect.all([one(), send("SCRIPT FLUSH"), one()])).toEqual([1, "OK", 1])
    }))

  it.for(["MULTI", "WAIT 1 0", "BLPOP k soon", "BLMPOP", "XREAD BLOCK", "XREAD BLOCK 0 STREAMS k"])(
    "%s fails with a RedisError",
    (line) =>
      run(function*() {
        expect(yield* Effect.flip(send(line)))
          .toMatchObject({ _tag: "RedisError", cause: { _tag: "Invalid" } })
      })
  )

  it("a blocking command waits for an item, also beyond the option timeout", () =>
    run(function*() {
      const clock = yield* TestClock.make()
      const popping = RaftCache.withRequestOptions({ timeout: "1 minute" })(send("BLPOP k 0"))
      const fiber = yield* waiting(Effect.provideService(popping, Clock.Clock, clock))
      yield* clock.adjust("1 hour")
      yield* send("RPUSH k a")
      expect(yield* Fiber.join(fiber)).toEqual(["k", "a"])
    }))

  it("the timeout of a blocking command follows TestClock", () =>
    run(function*() {
      const clock = yield* TestClock.make()
      const fiber = yield* waiting(Effect.provideService(send("BLPOP k 3600"), Clock.Clock, clock))
      yield* clock.adjust("1 hour")
      expect(yield* Fiber.join(fiber)).toBe(null)
    }))

  it("an interrupted blocking command puts back what it has taken", () =>
    run(function*() {
      yield* send("RPUSH k a b")
      yield* Fiber.interrupt(yield* Effect.forkChild(send("BLPOP k 0"), { startImmediately: true }))
      expect(yield* send("LRANGE k 0 -1")).toEqual(["a", "b"])
    }))

  it("a blocking command returns null after its timeout", () =>
    run(function*() {
      expect(yield* Effect.all([send("BLPOP k 0.001"), send("XREAD BLOCK 1 STREAMS k $")]))
        .toEqual([null, null])
    }))

  it.for([-1, 1])(
    "a blocking command keeps its timeout while the date jumps by %i h",
    (hours) =>
      run(function*() {
        let millis = Date.now()
        using _ = vi.spyOn(Date, "now").mockImplementation(() => millis += hours * 3_600_000)
        const patient = yield* Effect.forkChild(send("BLPOP k 1800"), { startImmediately: true })
        expect([yield* send("BLPOP k 0.02"), patient.pollUnsafe()]).toEqual([null, undefined])
      })
  )

  it("reserves any number of connections, and fails their commands when it is closed", () =>
    run(function*() {
      const commands = yield* Effect.gen(function*() {
        const connections = yield* Effect.replicateEffect((yield* Redis).reserve, 11)
        return yield* Effect.forEach(connections, (each) => waiting(each.send("BLPOP", "k", "0")))
      }).pipe(Effect.scoped, Effect.provide(Layer.fresh(layerRedis)))
      for (const fiber of commands) {
        expect((yield* Effect.flip(Fiber.join(fiber))).cause).toMatchObject({ reason: "Stopping" })
      }
    }))

  it("counts all keys of a DEL that it splits, and deletes none if one is too long", () =>
    run(function*() {
      const line = `DEL first ${`${"x".repeat(60_000)} `.repeat(200)}last`
      yield* send("MSET first 1 last 1")
      yield* Effect.flip(send(`${line} ${"x".repeat(70_000)}`))
      expect(yield* send(line)).toBe(2)
    }))

  it("a subscription gets what is published after it has returned", () =>
    run(function*() {
      const messages = yield* (yield* Redis).subscribe("news")
      yield* send("PUBLISH news hello")
      expect(yield* Queue.take(messages)).toEqual({ channel: "news", message: "hello" })
    }))

  it("a subscription continues after it has lost messages", () =>
    run(function*() {
      const messages = yield* (yield* Redis).subscribe("news")
      yield* send(`EVAL for\ti=1,10001\tdo\tredis.call('publish','news','many')\tend 0`)
      yield* Effect.forkScoped(Effect.forever(Effect.delay(send("PUBLISH news later"), 1)))
      yield* Effect.repeat(Queue.take(messages), { until: ({ message }) => message === "later" })
    }))

  it("a subscription that is refused fails with a RedisError", () =>
    run(function*() {
      const messages = yield* (yield* Redis).subscribe(undefined as never)
      expect((yield* Effect.flip(Queue.take(messages)))._tag).toBe("RedisError")
    }))
})

describe("KeyValueStore", () => {
  it("sees and clears only the keys with its prefix", () =>
    run(function*() {
      const [store, cache] = [yield* KeyValueStore, yield* RaftCache.RaftCache]
      yield* RaftCache.setMany([["other", "0"], ["s:a1", "1"], ["s:b", "2"], ["s:c", "3"]])
      yield* Effect.all([store.clearPrefix("a"), store.remove("c")])
      expect(yield* Effect.all([store.keys, store.size, store.get("b"), store.get("c")]))
        .toEqual([["b"], 1, "2", undefined])
      yield* store.clear
      expect([yield* store.isEmpty, yield* cache.get("other")]).toEqual([true, Option.some("0")])
    }))

  it("keeps bytes", () =>
    run(function*() {
      const store = yield* KeyValueStore
      yield* store.set("a", Uint8Array.of(255, 0))
      yield* store.modifyUint8Array("a", (bytes) => bytes.toReversed())
      expect(yield* store.getUint8Array("a")).toEqual(Uint8Array.of(0, 255))
    }))

  it("modify loses no change, keeps the TTL and creates no key", () =>
    run(function*() {
      const store = yield* KeyValueStore
      yield* send("SET s:n 0 EX 1000")
      const add = (key: string) => store.modify(key, (text) => String(Number(text) + 1))
      yield* Effect.replicateEffect(add("n"), 20, { concurrency: "unbounded" })
      expect(yield* Effect.all([store.get("n"), add("m"), store.has("m")]))
        .toEqual(["20", undefined, false])
      expect(yield* send("TTL s:n")).toBeGreaterThan(0)
    }))

  it("keeps a byte order mark", () =>
    run(function*() {
      const store = yield* KeyValueStore
      yield* store.set("a", "\ufeff1")
      yield* store.modify("a", (text) => `${text}+`)
      expect(yield* store.get("a")).toBe("\ufeff1+")
    }))

  it("shares the values of a schema store with a collection, whose modify loses no change", () =>
    run(function*() {
      const Visits = Schema.Struct({ count: Schema.BigInt, since: Schema.Date })
      const [store, since] = [toSchemaStore(yield* KeyValueStore, Visits), new Date(0)]
      const visits = RaftCache.collection(Visits, { prefix: "s:" })
      yield* store.set("a", { count: 0n, since })
      const add = visits.modify("a", (old) => ({ ...old, count: old.count + 1n }))
      yield* Effect.replicateEffect(add, 20, { concurrency: "unbounded" })
      expect(yield* store.get("a")).toEqual(Option.some({ count: 20n, since }))
    }))

  it("refuses a key that is no string, and wrong options", () =>
    run(function*() {
      expect(yield* Effect.flip((yield* KeyValueStore).get(undefined as never)))
        .toMatchObject({ _tag: "KeyValueStoreError", method: "get", cause: { _tag: "Invalid" } })
      for (const options of [undefined, "s:", { prefix: "s:", ttl: 1 }]) {
        const built = Layer.build(layerKeyValueStore(options as never))
        expect((yield* Effect.flip(built))._tag).toBe("Invalid")
      }
    }))
})

it("no read of these services reaches a near cache", async () =>
  run(function*() {
    const [store, cache] = [yield* KeyValueStore, yield* RaftCache.RaftCache]
    yield* store.set("a", "1")
    const figures = Effect.map(RaftCache.metrics, (text) => text.match(/^\w+(hits|misses).*/gm))
    const before = yield* figures
    yield* Effect.all([store.get("a"), store.getUint8Array("a"), store.has("a"), send("GET s:a")])
    expect(yield* figures).toEqual(before)
    yield* cache.get("s:a")
    expect(yield* figures).not.toEqual(before)
  }, RaftCache.layerClient({ at: await serve(), near: { maxAge: "1 second" } })))
