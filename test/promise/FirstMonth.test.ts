/** What a new team meets when something goes wrong. */
import { Effect, Option, Schema } from "effect"
import { afterAll, describe, expect, it, vi } from "vitest"
import { KeyvStore } from "../../src/adapters/keyv/index.ts"
import { RaftCache } from "../../src/index.ts"
import type * as Promised from "../../src/promise/index.ts"
import { json, openMemory } from "../../src/promise/index.ts"
import { failing } from "../../src/testing/promise/index.ts"

const cache = await openMemory()
afterAll(cache.close)

type Call = (cache: Promised.RaftCache) => Promise<unknown>

const rows = (cache: Promised.RaftCache) => cache.collection(json<string>(), { prefix: "row:" })

it.each<[string, Call]>([
  ["get", (cache) => cache.get("a")],
  ["ttl", (cache) => cache.ttl("a")],
  ["a transaction that only reads", (cache) => cache.transaction((tx) => tx.get("a"))],
  ["modify of a missing key", (cache) => rows(cache).modify("missing", String)],
  ["a command that reads", (cache) => cache.command(["GET", "a"])],
  ["a command that writes", (cache) => cache.command(["DEL", "a"])],
  ["a blocking command", (cache) => cache.command(["BLPOP", "q", 0])],
  ["size", (cache) => cache.keys.size()],
  ["holders", (cache) => cache.lease.holders("lock")]
])(
  "failing with Unavailable refuses %s",
  (_, call) =>
    expect(call(failing(cache, "Unavailable"))).rejects.toMatchObject({ code: "Unavailable" })
)

const [KEY, VALUE] = ["k".repeat(70_000), "v".repeat(9_000_000)]

it.each<[string, Call]>([
  ["a key", (cache) => cache.set(KEY, "1")],
  ["a value", (cache) => cache.set("a", VALUE)],
  ["the value of a collection", (cache) => rows(cache).set("a", VALUE)],
  ["a value in a transaction", (cache) => cache.transaction((tx) => tx.set("a", VALUE))],
  ["a message", (cache) => cache.messages.channel("news").publish(VALUE)],
  ["the name of a lease", (cache) => cache.lease.acquire("l".repeat(2_000))],
  ["the key of a command", (cache) => cache.command(["SET", KEY, "1"])],
  ["a word of a command", (cache) => cache.command(["SET", "a", VALUE])],
  ["the result of a command", (cache) => cache.command(["SETRANGE", "a", 9_000_000, "x"])]
])(
  "%s beyond its limit has the reason TooLarge",
  (_, call) => expect(call(cache)).rejects.toMatchObject({ code: "Invalid", reason: "TooLarge" })
)

describe("a value that a Standard Schema refuses", () => {
  const validate = () => ({ issues: [{ path: ["age"], message: "expected number" }] })
  const schema = { "~standard": { version: 1, vendor: "test", validate } } as const
  const users = cache.collection<unknown>(schema, { prefix: "user:" })
  const messageOf = (call: Promise<unknown>) => call.catch(({ message }) => message)

  it("is named with its key and its issues when it is written", async () => {
    const message = "user:7 cannot be stored: age: expected number"
    expect(await messageOf(users.set("7", {}))).toBe(message)
    expect(await messageOf(users.getOrSet("7", async () => ({})))).toBe(message)
  })

  it("is named with its key and its issues when it is read", async () => {
    await cache.set("user:8", "{}")
    expect(await messageOf(users.get("8")))
      .toBe("user:8 does not fit the schema of its collection: age: expected number")
  })

  it("is named with its issues when it is published", async () => {
    expect(await messageOf(cache.messages.channel("users", schema).publish({})))
      .toBe("age: expected number")
  })
})

class Row extends Schema.Class<Row>("Row")({ id: Schema.Number }) {}

it.each([["Option", Option.some(1)], ["Row", new Row({ id: 1 })]])(
  "cached names the class %s that it cannot store, and the option schema",
  async (name, value) => {
    const onError = vi.fn<(error: unknown) => void>()
    const load = () => Effect.succeed({ found: value })
    const values = RaftCache.cached({ prefix: "row:", ttl: "5m", load, onError })
    await Effect.runPromise(Effect.provide(values.get(1), RaftCache.layerMemory))
    expect((onError.mock.calls[0]![0] as Error).message)
      .toMatch(new RegExp(`^value.found is an instance of ${name}\\. .*the option schema$`))
  }
)

it("openMemory passes its warnings to log", async () => {
  const log = vi.fn<(told: unknown) => void>()
  const own = await openMemory({ log })
  await own.cached({ prefix: "row:", ttl: "5m", load: async () => new Row({ id: 1 }) }).get(1)
  await own.close()
  expect(log).toHaveBeenCalledWith("warn", expect.stringContaining("not stored"))
})

it("an adapter takes a copy of a cache as a mock, and says so for any other object", async () => {
  const mock: Promised.RaftCache = { ...cache, get: async () => "mocked" }
  expect(await new KeyvStore(mock).get("a")).toBe("mocked")
  expect(() => new KeyvStore({ get: mock.get, cached: mock.cached } as never))
    .toThrow("{ ...await openMemory(), get }")
})

it("an adapter takes a proxy that forwards to a cache", async () => {
  const proxy = new Proxy({}, { get: (_, name) => Reflect.get(cache, name) })
  expect(await new KeyvStore(proxy as Promised.RaftCache).get("absent")).toBeUndefined()
})

it("failing does not undo an earlier failing", async () => {
  const twice = failing(failing(cache, "Unavailable"), "UnknownOutcome")
  for (const call of [twice.get("a"), twice.command(["GET", "a"]), twice.ready()]) {
    await expect(call).rejects.toMatchObject({ code: "Unavailable" })
  }
})

it("the error of a schema stays short for a long key and a long value", async () => {
  const long = "x".repeat(50_000)
  const colors = RaftCache.collection(Schema.Literals(["red", "green"]), { prefix: "color:" })
  const error = await Effect.runPromise(
    Effect.provide(Effect.flip(colors.set(long, long as never)), RaftCache.layerMemory)
  )
  expect(error.message.length).toBeLessThan(2_100)
})

it("cached does not take the id of a record for the name of its class", async () => {
  const onError = vi.fn<(error: unknown) => void>()
  const load = () => ({ [Symbol("hidden")]: 1, toJSON: () => ({ _id: "secret" }) })
  await cache.cached({ prefix: "record:", ttl: "5m", load, onError }).get(1)
  expect(String(onError.mock.calls[0]![0])).toMatch(/^(?!.*secret).*Error/)
})
