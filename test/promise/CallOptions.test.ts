/** Each call accepts only the options that it carries out, and its advice can be followed. */
import { Effect, Logger, ManagedRuntime, Option, Result, Schema, Stream } from "effect"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { Keys, Lease, RaftCache } from "../../src/index.ts"
import type { RaftCache as PromiseCache } from "../../src/promise/index.ts"
import { connect, json, openMemory } from "../../src/promise/index.ts"

/** A valid value of each option of any call. */
const OPTIONS = {
  timeout: 60_000,
  signal: new AbortController().signal,
  reads: "linearizable",
  ttl: 60_000,
  keepTtl: true,
  ifRevision: 1,
  staleFor: 1,
  maxWait: 60_000,
  permits: 1,
  tags: ["a"],
  keys: ["a"],
  bytes: true,
  after: 0,
  onGap: () => {},
  version: 1,
  encode: (value: unknown) => value
}

const CALL = "timeout signal reads"

/** A call, the options that it accepts, and how to make it. */
type Row<A> = readonly [name: string, accepted: string, call: (options: never) => A]

const messageOf = (call: () => unknown): Promise<string> =>
  Promise.try(call).then(() => "", (error: Error) => error.message)

/** The message of the refusal of each option, or an empty text if the option is accepted. */
const messagesOf = async (call: (options: never) => unknown): Promise<Record<string, string>> => {
  const messages: Record<string, string> = {}
  for (const [name, value] of Object.entries(OPTIONS)) {
    messages[name] = await messageOf(() => call({ [name]: value } as never))
  }
  return messages
}

const expectOptions = (messages: Record<string, string>, expected: string): void => {
  const accepted = Object.keys(messages).filter((name) => messages[name] === "")
  expect(accepted.toSorted()).toEqual(expected.split(" ").filter(Boolean).toSorted())
  for (const [name, message] of Object.entries(messages)) {
    if (accepted.includes(name)) continue
    expect(message).toContain(`has no option ${name}`)
    const [, advice] = message.split(`has no option ${name}`)
    // The advice of `setMany` is about its entries, which have a TTL.
    if (advice!.includes("in each entry")) continue
    const advised = Array.from(advice!.matchAll(/"(\w+)"\?|(\w+):/g), ([, a, b]) => a ?? b!)
    expect(advised.filter((each) => messages[each])).toEqual([])
  }
}

describe("with promises", () => {
  let cache: PromiseCache
  beforeAll(async () => void (cache = await openMemory()))
  afterAll(() => cache.close())

  const carts = () => cache.collection(json<number>(), { prefix: "cart:", ttl: "1h" })
  const calls = () => cache.cachedCalls({ prefix: "call:", ttl: "1h" })
  const rows = () => cache.cached({ prefix: "row:", ttl: "1h", load: String })
  const and = (options: object, more: object): never => ({ ...more, ...options }) as never

  it.each<Row<unknown>>([
    ["get", CALL, (o) => cache.get("a", o)],
    ["getMany", CALL, (o) => cache.getMany(["a"], o)],
    ["getAndTouch", CALL, (o) => cache.getAndTouch("a", "1h", o)],
    ["set", `${CALL} ttl keepTtl`, (o) => cache.set("a", "1", o)],
    ["compareAndSet", `${CALL} ttl keepTtl`, (o) => cache.compareAndSet("a", 0, "1", o)],
    ["setIfAbsent", `${CALL} ttl`, (o) => cache.setIfAbsent("a", "1", o)],
    ["increment", `${CALL} ttl`, (o) => cache.increment("a", 1, o)],
    ["setMany", CALL, (o) => cache.setMany([["a", "1"]], o)],
    ["an entry of setMany", "ttl keepTtl", (o) => cache.setMany([["a", "1", o]])],
    ["delete", `${CALL} ifRevision`, (o) => cache.delete("a", o)],
    ["deleteMany", CALL, (o) => cache.deleteMany(["a"], o)],
    ["expire", CALL, (o) => cache.expire("a", "1h", o)],
    ["command", `${CALL} bytes`, (o) => cache.command(["GET", "a"], o)],
    ["transaction", `${CALL} keys`, (o) => cache.transaction(() => {}, o)],
    ["tx.set", "ttl keepTtl", (o) => cache.transaction((tx) => tx.set("a", "1", o))],
    ["tx.delete", "", (o) => cache.transaction((tx) => Reflect.apply(tx.delete, tx, ["a", o]))],
    [
      "getOrSet",
      `${CALL} ttl staleFor maxWait`,
      (o) => cache.getOrSet("a", () => "1", and(o, { ttl: 1 }))
    ],
    ["hold", "signal reads ttl permits maxWait", (o) => cache.lease.hold("a", () => {}, o)],
    [
      "hold with maxWait",
      "signal reads ttl permits maxWait",
      (o) => cache.lease.hold("a", () => {}, and(o, { maxWait: 60_000 }))
    ],
    [
      "acquireIfFree",
      `${CALL} ttl permits`,
      async (o) => (await cache.lease.acquireIfFree("a", o))?.release()
    ],
    ["singleton", "signal reads ttl permits", (o) => cache.lease.singleton("a", () => {}, o)],
    [
      "subscribe",
      `${CALL} onGap`,
      async (o) => (await cache.messages.channel("a").subscribe(o)).close()
    ],
    [
      "collection",
      "ttl version encode",
      (o) => cache.collection(json(), and(o, { prefix: "cart:" })).get("a")
    ],
    ["set of a collection", `${CALL} ttl keepTtl`, (o) => carts().set("a", 1, o)],
    ["setIfAbsent of a collection", `${CALL} ttl`, (o) => carts().setIfAbsent("a", 1, o)],
    ["an entry of a collection", "ttl keepTtl", (o) => carts().setMany([["a", 1, o]])],
    ["modify", CALL, (o) => carts().modify("a", (n) => n, o)],
    ["delete of a collection", CALL, (o) => carts().delete("a", o)],
    [
      "set of a collection in a transaction",
      "ttl keepTtl",
      (o) => cache.transaction((tx) => carts().in(tx).set("a", 1, o))
    ],
    ["get of cached", CALL, (o) => rows().get("a", o)],
    ["invalidate", CALL, (o) => rows().invalidate("a", o)],
    ["get of cachedCalls", `${CALL} ttl tags`, (o) => calls().get("a", () => 1, o)],
    [
      "cachedCalls",
      "ttl staleFor maxWait version",
      (o) => cache.cachedCalls(and(o, { prefix: "c:", ttl: 1 })).get("a", () => 1)
    ]
  ])("%s accepts only: %s", async (_, accepted, call) => {
    const messages = await messagesOf(call)
    expectOptions(messages, accepted)
    expect(Object.values(messages).join("\n")).not.toMatch(/Effect|fiber/)
  })

  it("other advice does not name Effect either", async () => {
    const warnings: Array<unknown> = []
    const options = { prefix: "w:", ttl: 60_000, onError: (error: unknown) => warnings.push(error) }
    await cache.cachedCalls(options).get("a", () =>
      new (class Row {
        readonly id = 1
      })())
    await expect.poll(() => warnings).toHaveLength(1)
    for (
      const message of [
        String(warnings[0]),
        await messageOf(() => cache.command(["SUBSCRIBE", "a"])),
        await messageOf(() => connect({} as never)),
        await messageOf(() => cache.changeMembers({ timeout: 1 } as never)),
        await messageOf(() => cache.cached(and(options, { load: String, timeout: 1 })).get("a"))
      ]
    ) expect(message).toMatch(/^(?!.*Effect)./)
  })

  it("cachedCalls does not suggest an option that only cached has", async () => {
    const misspelt = cache.cachedCalls({ prefix: "c:", ttl: 1, schemas: 1 } as never)
    expect(await messageOf(() => misspelt.get("a", () => 1)))
      .toBe("cachedCalls has no option schemas")
  })

  it("tx.delete ignores what forEach passes", () =>
    cache.transaction((tx) => [["a"], new Set(["a"])].forEach((keys) => keys.forEach(tx.delete))))
})

describe("with Effect", () => {
  const runtime = ManagedRuntime.make(RaftCache.layerMemory)
  afterAll(() => runtime.dispose())

  type Call = Effect.Effect<unknown, unknown, RaftCache.RaftCache>
  const loose = (call: (...given: never) => Call) => call as (...given: Array<unknown>) => Call
  const service = RaftCache.RaftCache
  const carts = RaftCache.collection(Schema.Finite, { prefix: "cart:", ttl: "1h" })
  const calls = RaftCache.cachedCalls({ prefix: "call:", ttl: "1h" })

  it.each<Row<Call>>([
    ["set", "ttl keepTtl", (o) => service.use((cache) => cache.set("a", "1", o))],
    ["increment", "ttl", (o) => service.use((cache) => cache.increment("a", 1, o))],
    ["setIfAbsent", "ttl", (o) => RaftCache.setIfAbsent("a", "1", o)],
    ["setMany", "", (o) => loose(RaftCache.setMany)([["a", "1"]], o)],
    ["deleteMany", "", (o) => loose(RaftCache.deleteMany)(["a"], o)],
    ["expire", "", (o) => loose(RaftCache.expire)("a", "1h", o)],
    ["getAndTouch", "", (o) => loose(RaftCache.getAndTouch)("a", "1h", o)],
    ["command", "reads bytes", (o) => RaftCache.command(["GET", "a"], o)],
    ["transaction", "keys", (o) => RaftCache.transaction(() => Result.void, o)],
    ["changes", "after", (o) => Stream.runHead(Keys.changes("a", { after: 0, ...o as object }))],
    ["hold", "ttl permits maxWait", (o) => Lease.hold("a", () => Effect.void, o)],
    [
      "collection",
      "ttl version",
      (o) => RaftCache.collection(Schema.Finite, { prefix: "cart:", ...o as object }).get("a")
    ],
    ["setIfAbsent of a collection", "ttl", (o) => carts.setIfAbsent("a", 1, o)],
    ["setMany of a collection", "", (o) => loose(carts.setMany)([["a", 1]], o)],
    ["modify", "", (o) => loose(carts.modify)("a", (n: number) => n, o)],
    ["getAndTouch of a collection", "", (o) => loose(carts.getAndTouch)("a", "1h", o)],
    ["delete of a collection", "", (o) => loose(carts.delete)("a", o)],
    [
      "delete of a collection in a transaction",
      "",
      (o) =>
        RaftCache.transaction((tx) =>
          Result.succeed(Reflect.apply(carts.in(tx).delete, tx, ["a", o]))
        )
    ],
    ["get of cachedCalls", "ttl tags", (o) => calls.get("a", Effect.succeed(1), o)]
  ])("%s accepts only: %s", async (_, accepted, call) => {
    expectOptions(await messagesOf((options) => runtime.runPromise(call(options))), accepted)
  })

  it("cachedCalls says that a schema needs cached", async () => {
    const warnings: Array<unknown> = []
    const onError = (error: unknown) => warnings.push(error)
    const load = RaftCache.cachedCalls({ prefix: "w:", ttl: "1h", onError })
      .get("a", Effect.succeed(Option.some(1)))
    await runtime.runPromise(Effect.provide(load, Logger.layer([])))
    await expect.poll(() => warnings.join()).toContain("use cached with the option schema")
  })
})
