import { assert, describe, expect, it } from "@effect/vitest"
import { afterAll, beforeAll } from "vitest"
import type { RaftCache, Schema } from "../../src/promise/index.ts"
import { json, openMemory, RaftCacheError } from "../../src/promise/index.ts"

let cache: RaftCache

beforeAll(async () => void (cache = await openMemory()))
afterAll(() => cache.close())

/** The error with which a promise rejects. */
const rejection = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(() => assert.fail("it was resolved"), (error: unknown) => error)

describe("a request", () => {
  it("rejects with an error that has a code and names the function that waits for it", async () => {
    const askForHash = async () => await cache.get("x".repeat(70_000))
    const error = await rejection(askForHash())
    assert.instanceOf(error, RaftCacheError)
    assert.strictEqual(error.code, "Invalid")
    assert.match(error.message, /70000 bytes, but the limit is 65536/)
    assert.include(error.stack, "askForHash")
  })

  it("is not sent if its signal is aborted already", async () => {
    const reason = new Error("the client is gone")
    const signal = AbortSignal.abort(reason)
    assert.strictEqual(await rejection(cache.set("aborted", "1", { signal })), reason)
    assert.isUndefined(await cache.get("aborted"))
  })

  it.each([
    [
      "a key",
      () => cache.get(undefined as unknown as string),
      "the key is undefined, not a string"
    ],
    [
      "a value",
      () => cache.set("a", { name: "ann" } as unknown as string),
      "the value is an object, not a string or bytes. Pass JSON.stringify(value), or store " +
      "objects in a collection"
    ],
    [
      "a timeout",
      () => cache.get("a", { timeout: "soon" as unknown as number }),
      `timeout: "soon" is not a duration. Pass a number of milliseconds, a text such as ` +
      `"60 seconds", or Infinity`
    ]
  ])("refuses what is not %s", async (_, request, message) => {
    const error = await rejection(request())
    expect(error).toMatchObject({ code: "Invalid", message })
  })
})

describe("the options of a call", () => {
  const wrong = <A>(options: A) => options as never
  const counts = () => cache.collection(json<number>(), { prefix: "" })

  it.each<[string, () => Promise<unknown>]>([
    [`reads: "Stale" is not a mode`, () => cache.get("kept", wrong({ reads: "Stale" }))],
    ["the options are a string", () => cache.get("kept", wrong("stale"))],
    ["no option read", () => cache.getMany(["kept"], wrong({ read: "stale" }))],
    ["timeout: NaN", () => cache.delete("kept", { timeout: NaN })],
    ["not an AbortSignal", () => cache.delete("kept", wrong({ signal: new AbortController() }))],
    ["the TTL in each entry", () => cache.setMany([["kept", "2"]], wrong({ ttl: 60 }))],
    ["the options are a string", () => cache.expire("kept", 0, wrong("NX"))],
    ["no option ifRevision", () => counts().delete("kept", wrong({ ifRevision: 1 }))],
    ["no option ttl", () => counts().modify("kept", () => 2, wrong({ ttl: 60 }))],
    ["no option lease", () => cache.deleteMany(["kept"], wrong({ lease: {} }))],
    ["not a lease", () => cache.transaction((tx) => tx.delete("kept"), wrong({ lease: "job" }))],
    ["no option name", () => cache.transaction((tx) => tx.delete("kept"), wrong({ name: "job" }))],
    [
      "no option limit",
      () => cache.keys.withPrefix("", wrong({ limit: 1 }))[Symbol.asyncIterator]().next()
    ],
    ["the channel is undefined", () => cache.messages.channel(wrong(undefined)).subscribe()],
    ["the options are a function", () => cache.messages.channel("a").subscribe(wrong(() => {}))],
    ["the options are a string", () => cache.collection(json(), wrong("user:")).get("kept")]
  ])("are refused if they would be ignored: %s", async (text, request) => {
    await cache.set("kept", "1")
    const error = await rejection(request())
    assert.instanceOf(error, RaftCacheError)
    assert.strictEqual(error.code, "Invalid")
    assert.include(error.message, text)
    assert.strictEqual(await cache.get("kept"), "1")
  })

  it("may be shared by several calls, or be the index that `map` passes", async () => {
    const options = { timeout: Infinity, reads: "lease" } as const
    await cache.set("shared", "1", { ...options, ttl: 60_000 })
    assert.isTrue(await cache.expire("shared", 60_000, options))
    assert.strictEqual(await cache.get("shared", options), "1")
    assert.deepStrictEqual(await Promise.all(["shared", "shared"].map(wrong(cache.get))), [
      "1",
      "1"
    ])
    assert.isTrue(await cache.delete("shared", options))
    assert.deepStrictEqual(await Promise.all(["shared"].map(wrong(cache.delete))), [false])
  })
})

describe("a transaction", () => {
  it("writes nothing if its function throws, and rejects with that error", async () => {
    const soldOut = new Error("sold out")
    const buying = cache.transaction((tx) => {
      tx.set("order", "1")
      throw soldOut
    })
    assert.strictEqual(await rejection(buying), soldOut)
    assert.isUndefined(await cache.get("order"))
  })

  it("refuses an asynchronous function, and writes nothing", async () => {
    const waiting = cache.transaction(async (tx) => {
      tx.set("order", "1")
      await Promise.resolve()
      tx.set("order", "2")
    })
    assert.match(String(await rejection(waiting)), /must be synchronous/)
    assert.isUndefined(await cache.get("order"))
  })
})

describe("getOrSet", () => {
  it("computes once for all callers, and rejects with the error of its own function", async () => {
    const broken = new Error("broken")
    const failing = cache.getOrSet("page", () => Promise.reject(broken), { ttl: "1 minute" })
    assert.strictEqual(await rejection(failing), broken)
    let runs = 0
    const render = async () => `page ${++runs}`
    const pages = [1, 2, 3].map(() => cache.getOrSet("page", render, { ttl: "1 minute" }))
    assert.deepStrictEqual(await Promise.all(pages), ["page 1", "page 1", "page 1"])
  })

  it("tells the function to stop when nobody waits for its result", async () => {
    const controller = new AbortController()
    let waiting: Promise<string> | undefined
    const signal = await new Promise<AbortSignal>((begin) => {
      waiting = cache.getOrSet("slow", (signal) => {
        begin(signal)
        return new Promise<string>(() => {})
      }, { ttl: "1 minute", signal: controller.signal })
    })
    controller.abort("enough")
    assert.strictEqual(await rejection(waiting!), "enough")
    assert.isTrue(signal.aborted)
    assert.isUndefined(await cache.get("slow"))
  })

  it("stores the values of a collection for the TTL of the collection", async () => {
    const sizes = cache.collection(json<number>(), { prefix: "size:", ttl: "1 hour" })
    assert.strictEqual(await sizes.getOrSet("a", () => 7), 7)
    assert.strictEqual(await sizes.getOrSet("a", () => 8), 7)
    assert.isAtMost(await cache.ttl("size:a") ?? Infinity, 3_600_000)
  })
})

/** A schema as zod, valibot and others make it: an account with a date. */
const account: Schema<{ name: string; since: Date }> = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (given) => {
      const { name, since } = given as Record<string, string>
      return typeof name === "string"
        ? { value: { name, since: new Date(since!) } }
        : { issues: [{ message: "expected text", path: ["name"] }] }
    }
  }
}

describe("a collection", () => {
  it("stores JSON, and returns what its schema makes of it", async () => {
    const accounts = cache.collection(account, { prefix: "account:", ttl: "1 hour" })
    const ann = { name: "ann", since: new Date("2026-01-02T03:04:05Z") }
    await accounts.set("1", ann)
    assert.strictEqual(
      await cache.get("account:1"),
      `{"name":"ann","since":"2026-01-02T03:04:05.000Z"}`
    )
    assert.deepStrictEqual(await accounts.get("1"), ann)
    assert.isAtMost(await cache.ttl("account:1") ?? Infinity, 3_600_000)
    const bob = await accounts.modify("1", (value) => ({ ...value, name: "bob" }))
    assert.deepStrictEqual(await accounts.getMany(["1", "2"]), [bob, undefined])
    const names = await cache.transaction((tx) => accounts.in(tx).get("1")?.name)
    assert.strictEqual(names, "bob")
  })

  it("neither writes nor returns what does not fit its schema", async () => {
    const accounts = cache.collection(account, { prefix: "account:" })
    const writing = accounts.set(
      "3",
      { since: new Date() } as unknown as { name: string; since: Date }
    )
    expect(await rejection(writing)).toMatchObject({
      code: "Invalid",
      message: expect.stringContaining("name: expected text")
    })
    await cache.set("account:3", `{"name":3}`)
    expect(await rejection(accounts.get("3"))).toMatchObject({ code: "Undecodable", key: "3" })
  })

  it("lists its values", async () => {
    const numbers = cache.collection(json<number>(), { prefix: "number:" })
    await numbers.setMany([["1", 10], ["2", 20]])
    const found = new Map<string, number>()
    for await (const [key, value] of numbers.entries()) found.set(key, value)
    assert.deepStrictEqual([...found].sort(), [["1", 10], ["2", 20]])
  })
})

describe("the changes of keys", () => {
  it("continue from where another loop has stopped", async () => {
    const numbers = cache.collection(json<number>(), { prefix: "changed:" })
    let after: string | 0 = 0
    for await (const change of numbers.changes({ after })) {
      if (change._tag !== "Synced") continue
      after = change.position
      break
    }
    await numbers.set("1", 10)
    await numbers.delete("1")
    await numbers.set("2", 20)
    const seen: Array<unknown> = []
    for await (const change of numbers.changes({ after })) {
      if (change._tag === "Synced") break
      seen.push("key" in change ? [change._tag, change.key] : change._tag)
    }
    assert.deepStrictEqual(seen, [["Removed", "1"], ["Set", "2"]])
  })
})

describe("a subscription", () => {
  it("has the messages since it was made, until the loop is left", async () => {
    const news = cache.messages.channel("news", json<{ id: number }>())
    const subscription = await news.subscribe()
    for (const id of [1, 2, 3]) await news.publish({ id })
    const received: Array<number> = []
    for await (const { id } of subscription) if (received.push(id) === 2) break
    assert.deepStrictEqual(received, [1, 2])
    assert.isTrue((await subscription.next()).done)
  })

  it("ends when it is closed while a loop waits for a message", async () => {
    const subscription = await cache.messages.channel("silent").subscribe()
    const waiting = subscription.next()
    await subscription.close()
    assert.isTrue((await waiting).done)
  })

  it("rejects with the reason of its signal", async () => {
    const controller = new AbortController()
    const { signal } = controller
    const subscription = await cache.messages.channel("silent").subscribe({ signal })
    const waiting = rejection(subscription.next())
    controller.abort("enough")
    assert.strictEqual(await waiting, "enough")
  })
})

describe("a closed cache", () => {
  it("refuses requests, and can be closed again", async () => {
    const closed = await openMemory()
    await closed.close()
    await closed[Symbol.asyncDispose]()
    expect(await rejection(closed.set("a", "1"))).toMatchObject({
      code: "Unavailable",
      reason: "Stopping"
    })
  })
})
