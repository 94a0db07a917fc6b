/** A loading cache, as an application without Effect uses it. */
import * as V8 from "node:v8"
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest"
import { json, openMemory } from "../../src/promise/index.js"
import type { CachedOptions, LoadContext, OpenCache } from "../../src/promise/index.js"
import { samplesOf } from "../live/metrics/Samples.js"
import { turn } from "../Turn.js"

let cache: OpenCache
let nowMillis: number
let errors: Array<string>

beforeEach(async () => {
  nowMillis = 1_000
  errors = []
  cache = await openMemory({ now: () => nowMillis })
})

afterEach(() => cache.close())

const make = (options: Partial<CachedOptions<number, unknown, undefined>>) =>
  cache.cached<number, unknown>({
    prefix: "p:",
    ttl: "5m",
    onError: (error, { key }) => errors.push(`${key} ${error}`),
    ...options
  })

const until = async (holds: () => unknown) => {
  while (!(await holds())) await turn()
}

/** A source whose loads end when the test says so. */
const controlled = () => {
  const loads: Array<LoadContext & Record<"resolve" | "reject", (result: unknown) => void>> = []
  return {
    loads,
    load: (_: number, { signal }: LoadContext) =>
      new Promise((resolve, reject) => loads.push({ signal, resolve, reject })),
    begun: (at: number) => until(() => loads[at]).then(() => loads[at]!)
  }
}

const counted = async (name: string) =>
  Object.entries(samplesOf(await cache.metrics())).find(([key]) =>
    key.startsWith(`cached_${name}`)
  )![1]

const missed = (count: number) => until(async () => await counted("misses") === count)

describe("a value", () => {
  it("is loaded once for all callers, who each get a copy", async () => {
    const load = vi.fn<(id: number) => Promise<{ id: number }>>(async (id) => ({ id }))
    const products = cache.cached({ prefix: "p:", ttl: "5m", load, tags: ({ id }) => [`${id}`] })
    const [one, other] = await Promise.all([7, 7].map((id) => products.get(id)))
    expect([one!.id, other!.id, (await products.get(7)).id]).toEqual([7, 7, 7])
    expect(one).not.toBe(other)
    expect(load).toHaveBeenCalledOnce()
    expect(await cache.ttl("p:7")).toBe(300_000)
    expect(await Promise.all(["hits", "misses", "loads"].map(counted))).toEqual([1, 2, 1])
  })

  const row = {
    at: new Date(5),
    count: 2n ** 70n,
    sizes: new Map([[1, new Set([NaN])]]),
    bytes: [Buffer.from("ab"), Uint8Array.of(1, 2, 3).subarray(1), new Uint8Array()],
    text: "é\n\ud83d",
    none: undefined
  }

  it.each([
    ["a row", row, {}],
    ["null", null, {}],
    ["undefined", undefined, { schema: json(), tags: () => expect.unreachable() }],
    ["with a schema", { a: 1 }, { schema: json(), tags: () => ["é", "\n"] }],
    ["with a codec of text", [1], { codec: { encode: JSON.stringify, decode: JSON.parse } }],
    ["with a codec of bytes", 1n, { codec: { encode: V8.serialize, decode: V8.deserialize } }]
  ])("comes back as it was: %s", async (_, value, options) => {
    await make({ ...options, load: () => value }).get(1)
    expect(await make({ ...options, load: () => "again" }).get(1)).toStrictEqual(value)
    expect(errors).toEqual([])
  })

  it.each([
    ["of a class", new URLSearchParams().keys(), {}, /Load plain data/],
    ["too long", "x".repeat(8 << 20), {}, /limit|more than/],
    ["with a wrong ttl", 1, { ttl: () => NaN }, /not a duration/],
    ["with one text as its tags", 1, { tags: () => "shop" }, /not a list/],
    ["with too many tags", 1, { tags: () => Object.keys(Array(1_001).fill(0)) }, /limit is 1000/]
  ])("is returned if it cannot be stored: %s", async (_, value, options, why) => {
    expect(await make({ ...options, load: () => value }).get(1) === value).toBe(true)
    expect(errors).toEqual([expect.stringMatching(why)])
    expect([await cache.get("p:1"), await counted("not_stored")]).toEqual([undefined, 1])
  })

  it.each([
    ["a text", () => cache.set("p:1", "null\n")],
    ["a list", () => cache.command(["RPUSH", "p:1", "a"])],
    ["another encoding", () => make({ schema: json(), tags: () => [], load: () => [1] }).get(1)],
    ["a value from before there were tags", () => make({ load: () => 1 }).get(1)]
  ])("replaces what cannot be decoded: %s", async (_, store) => {
    await store()
    const load = vi.fn<() => string>(() => "new")
    const { get } = make({ load, tags: () => ["a"] })
    expect([await get(1), await get(1), load.mock.calls.length]).toEqual(["new", "new", 1])
    expect(errors).toHaveLength(1)
  })

  it("stays as fresh as it was stored, and is then refreshed in the background", async () => {
    await make({ ttl: 100, staleFor: "1d", load: () => "old" }).get(1)
    const { get } = make({ ttl: 100, staleFor: "1h", load: () => "new" })
    nowMillis += 100
    expect(await get(1)).toBe("old")
    await until(async () => await get(1) === "new")
    expect(await counted("loads")).toBe(2)
  })
})

describe.each(["key", "tag"])("an invalidation by %s", (way) => {
  const setUp = () => {
    const source = controlled()
    const { get, invalidate } = make({ load: source.load, staleFor: "1h", tags: () => ["a", "b"] })
    return {
      ...source,
      get,
      end: () => way === "key" ? invalidate(1) : cache.invalidateTags(["b"])
    }
  }

  it("ends a stale value, also if another value has renewed its tags", async () => {
    const { begun, end, get } = setUp()
    const other = make({ load: () => "old", staleFor: "1h", tags: () => ["a", "b"] })
    await other.get(1)
    nowMillis += 400_000
    await end()
    await other.get(2)
    void begun(0).then(({ resolve }) => resolve("new"))
    expect(await get(1)).toBe("new")
  })

  it("keeps a running load from later callers and from the cache", async () => {
    const { begun, end, get } = setUp()
    const earlier = get(1)
    const first = await begun(0)
    await end()
    const later = get(1)
    await missed(2)
    first.resolve("old")
    expect(await earlier).toBe("old")
    void begun(1).then(({ resolve }) => resolve("new"))
    expect([await later, await get(1)]).toEqual(["new", "new"])
  })
})

it("leaves nothing of a tag for ever", async () => {
  await make({ ttl: Infinity, load: () => 1, tags: () => ["a"] }).get(1)
  await cache.invalidateTags(["unused"])
  expect(await cache.keys.size("")).toBe(2)
  nowMillis += 40 * 86_400_000
  expect(await cache.keys.size("")).toBe(0)
})

describe("a load", () => {
  it("fails all callers that wait for it, and no later one", async () => {
    const { begun, load } = controlled()
    const { get } = make({ load })
    const first = get(1)
    const { reject } = await begun(0)
    const all = Promise.allSettled([first, get(1)])
    await missed(2)
    reject("down")
    expect(await all).toMatchObject([{ reason: "down" }, { reason: "down" }])
    void begun(1).then(({ resolve }) => resolve(1))
    expect([await get(1), await counted("load_errors"), errors]).toEqual([1, 1, []])
  })

  it("is aborted when its last caller has gone", async () => {
    const { begun, load } = controlled()
    const { get } = make({ load })
    const callers = [new AbortController(), new AbortController()]
    const calls = callers.map(({ signal }) => get(1, { signal }).catch(String))
    const { signal } = await begun(0)
    callers[0]!.abort("gone")
    expect([await calls[0], await cache.get("p:1"), signal.aborted]).toEqual([
      "gone",
      undefined,
      false
    ])
    callers[1]!.abort()
    await until(() => signal.aborted)
  })

  it("ends with the cache", async () => {
    const { begun, load } = controlled()
    const { get } = make({ load })
    const call = get(1).catch(({ code }) => code)
    const { signal } = await begun(0)
    await cache.close()
    expect([await call, signal.aborted]).toEqual(["Unavailable", true])
    await expect(get(1)).rejects.toMatchObject({ reason: "Stopping" })
  })

  it("gets the missing ids of a batch once, in parts of 1,000", async () => {
    const loadMany = vi.fn<(ids: Array<number>) => Map<number, number>>((ids) =>
      new Map(ids.slice(1).map((id) => [id, -id]))
    )
    const { getMany } = make({ loadMany })
    expect(await getMany([1, 2, 2])).toEqual([undefined, -2, -2])
    await getMany(Array(1_100).keys())
    expect(loadMany.mock.calls.map(([ids]) => ids.length)).toEqual([2, 998, 100])
  })
})

it.each([
  [{ load: undefined }, /nothing that loads/],
  [{ ttl: undefined }, /ttl: undefined is not a duration/],
  [{ prefix: 1 }, /the prefix is a number/],
  [{ stalefor: 1 }, /no option stalefor.*staleFor/],
  [{ tags: ["a"] }, /tags is an Array, not a function/],
  [{ ifUnavailable: "throw" }, /neither "load" nor "fail"/],
  [{ codec: JSON }, /the codec lacks a function/],
  [{ load: undefined, loadMany: () => [] }, /Return a Map/]
])("refuses wrong options: %o", async (options, message) => {
  await expect(make({ load: () => 1, ...options as object }).get(1)).rejects.toThrow(message)
})
