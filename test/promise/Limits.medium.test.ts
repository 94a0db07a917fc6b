/** The limits of docs/limits.md and of its reference, as the typed API meets them. */
import { Effect } from "effect"
import { describe, expect, it, onTestFinished } from "vitest"
import { ARGUMENTS_LIMIT } from "../../src/contract/Command.ts"
import { RaftCache as Effects } from "../../src/index.ts"
import type { RaftCache } from "../../src/promise/index.ts"
import { connect, json, openMemory } from "../../src/promise/index.ts"
import { WAITED_KEYS_LIMIT } from "../../src/service/RequestRules.ts"
import { serve } from "../entrypoints/Connected.ts"

const KIB = 1024
const MIB = 1024 * KIB

const text = (length: number): string => "x".repeat(length)
const many = (length: number): Array<string> => Array<string>(length).fill("k")

const outcomeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(() => "done", (error) => error.reason ?? `${error.code}: ${error.message}`)

/** Stands for an endless iterator, and counts how much of it was read. */
class Source {
  read = 0;

  *of<A>(item: A): Generator<A> {
    while (this.read++ < 200) yield item
  }
}

const client = async (): Promise<RaftCache> => connect({ at: await serve(), requestTimeout: "1m" })

describe.each([["embedded", openMemory], ["a client", client]])("%s", (_, open) => {
  const opened = async (): Promise<RaftCache> => {
    const cache = await open()
    onTestFinished(() => cache.close())
    return cache
  }
  const rows = (cache: RaftCache) => cache.collection(json<string>(), { prefix: "" })
  const [value, key] = [text(MIB), text(64 * KIB)]

  it.each<[string, number, (cache: RaftCache, source: Source) => Promise<unknown>]>([
    ["setMany", 9, (cache, source) => cache.setMany(source.of(["a", value] as const))],
    [
      "setMany of a collection",
      9,
      (cache, source) => rows(cache).setMany(source.of(["a", value] as const))
    ],
    [
      "setMany of values that are too long",
      1,
      (cache, source) => cache.setMany(source.of(["a", text(8 * MIB + 1)] as const))
    ],
    ["deleteMany", 144, (cache, source) => cache.deleteMany(source.of(key))],
    ["getMany", 144, (cache, source) => cache.getMany(source.of(key) as never)],
    [
      "getMany of a collection",
      144,
      (cache, source) => rows(cache).getMany(source.of(key) as never)
    ],
    [
      "a transaction",
      9,
      (cache, source) =>
        cache.transaction((tx) => source.of(value).forEach((each) => tx.set("a", each)))
    ],
    [
      "the messages of a transaction",
      9,
      (cache, source) =>
        cache.transaction((tx) => source.of(value).forEach((each) => tx.publish("a", each)))
    ],
    [
      "the deletions of a transaction",
      144,
      (cache, source) =>
        cache.transaction((tx) => source.of(key).forEach((each) => tx.delete(each)))
    ],
    ["command", 9, (cache, source) => {
      const words = ["RPUSH", "a", ...many(100)]
      const get = () => (source.read++, value)
      for (let at = 2; at < words.length; at++) Object.defineProperty(words, at, { get })
      return cache.command(words)
    }]
  ])("refuses %s after it has read %i items", async (_, count, call) => {
    const source = new Source()
    expect([await outcomeOf(call(await opened(), source)), source.read])
      .toEqual(["TooLarge", count])
  })

  it("applies no part of a transaction that catches its refusal", async () => {
    const cache = await opened()
    const catching = cache.transaction((tx) => {
      for (let at = 0; at < 20; at++) {
        try {
          tx.set(`${at}`, value)
        } catch {
          continue
        }
      }
    })
    expect([await outcomeOf(catching), await cache.keys.size()]).toEqual(["TooLarge", 0])
  })

  it("serves requests up to their limits", async () => {
    const cache = await opened()
    await cache.set(key, text(8 * MIB))
    await cache.setMany(many(17).map((name) => [name, text(MIB / 2)]))
    await cache.setMany(many(ARGUMENTS_LIMIT / 4).map((name) => [name, "1"]))
    expect(await cache.getMany(many(ARGUMENTS_LIMIT))).toHaveLength(ARGUMENTS_LIMIT)
    expect(await cache.deleteMany(many(ARGUMENTS_LIMIT - 10))).toBe(1)
  })

  it.each<[string, (cache: RaftCache) => Promise<unknown>]>([
    ["a long key", (cache) => cache.set(`${key}x`, "1")],
    ["a long key of few characters", (cache) => cache.get("é".repeat(32 * KIB + 1))],
    ["a long key in a command", (cache) => cache.command(["SET", `${key}x`, "1"])],
    ["a long value", (cache) => cache.set("a", text(8 * MIB + 1))],
    ["long bytes", (cache) => cache.set("a", new Uint8Array(8 * MIB + 1))],
    ["a long value of a collection", (cache) => rows(cache).set("a", text(8 * MIB))],
    ["a long result of getOrSet", (cache) => rows(cache).getOrSet("a", () => text(8 * MIB))],
    ["a long message", (cache) => cache.messages.channel("a").publish(text(8 * MIB + 1))],
    [
      "a value that a command makes long",
      (cache) => cache.command(["SETRANGE", "a", 8 * MIB, "x"])
    ],
    ["a write of many arguments", (cache) => cache.command(["DEL", ...many(146_000)])],
    ["a read of many arguments", (cache) => cache.command(["MGET", ...many(146_000)])],
    [
      "a wait for many keys",
      (cache) => cache.command(["BLPOP", ...many(WAITED_KEYS_LIMIT + 1), 0.01])
    ],
    ["a long name of a lease", (cache) => cache.lease.acquire(text(KIB + 1))],
    ["a long script", (cache) => cache.command(["EVAL", text(256 * KIB + 1), 0])],
    [
      "a long name of a group",
      (cache) => cache.command(["XGROUP", "CREATE", "a", text(KIB + 1), 0, "MKSTREAM"])
    ],
    [
      "a read of many streams",
      (cache) => cache.command(["XREAD", "STREAMS", ...many(10_001), ...many(10_001).fill("0")])
    ],
    ["a long reply of getMany", async (cache) => {
      await cache.set("k", text(8 * MIB))
      await cache.getMany(many(65))
    }],
    ["a long reply of a command", async (cache) => {
      await cache.set("k", text(8 * MIB))
      await cache.command(["MGET", ...many(65)], { bytes: true })
    }]
  ])("refuses %s as TooLarge", async (_, call) => {
    expect(await outcomeOf(call(await opened()))).toBe("TooLarge")
  })
})

describe("only a client", () => {
  it("refuses more keys than a request has arguments", async () => {
    await using cache = await client()
    const keys = many(ARGUMENTS_LIMIT + 1)
    expect(await outcomeOf(cache.getMany(keys))).toBe("TooLarge")
    expect(await outcomeOf(cache.deleteMany(keys))).toBe("TooLarge")
  })

  it("lists a collection whose values exceed one reply", async () => {
    await using cache = await client()
    const rows = cache.collection(json<string>(), { prefix: "" })
    for (const key of "abcde") await rows.set(key, text(7 * MIB))
    const keys: Array<string> = []
    for await (const [key] of rows.entries()) keys.push(key)
    expect(keys.toSorted().join("")).toBe("abcde")
  })
})

it("a value whose JSON exceeds the longest string is TooLarge", async () => {
  await using cache = await openMemory()
  const toJSON = (): string => text(2 ** 30)
  const rows = cache.collection(json(), { prefix: "" })
  expect(await outcomeOf(rows.set("a", { toJSON }))).toBe("TooLarge")
})

it("setMany of Effect reads an iterator only up to the limit", async () => {
  const source = new Source()
  const call = Effects.setMany(source.of(["a", text(MIB)] as const))
  const error = await Effect.runPromise(Effect.provide(Effect.flip(call), Effects.layerMemory))
  expect([error, source.read]).toMatchObject([{ reason: "TooLarge" }, 9])
})

it("changeMembers refuses a tenth member, and an address that a member has", async () => {
  await using cache = await openMemory()
  // A node in memory has no network, so it dials none of these.
  const member = (at: number) => ({ id: `new${at}`, host: "127.0.0.1", port: 7_000 + at })
  const nine = Array.from({ length: 9 }, (_, at) => member(at))
  await expect(cache.changeMembers({ add: nine })).rejects.toThrow("10 members are too many")
  await cache.changeMembers({ add: [member(0)] })
  await expect(cache.changeMembers({ add: [{ ...member(0), id: "twin" }] }))
    .rejects.toThrow("is already the address of new0")
  expect((await cache.members()).members).toHaveLength(2)
})
