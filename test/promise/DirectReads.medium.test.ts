/** A direct read needs no turn of the event loop, and is otherwise like any other read. */
import { setImmediate as turn } from "node:timers/promises"
import { afterEach, assert, beforeEach, describe, expect, it } from "vitest"
import { SLICE_READS } from "../../src/base/ReadSlices.ts"
import type { RaftCache, ReadOptions } from "../../src/promise/index.ts"
import { json, openMemory } from "../../src/promise/index.ts"

let cache: RaftCache
let nowMillis: number

const numbers = () => cache.collection(json<number>(), { prefix: "n:" })

beforeEach(async () => {
  nowMillis = 1_000
  cache = await openMemory({ now: () => nowMillis })
  await cache.getOrSet("ключ", () => "значение", { ttl: 100, staleFor: 100 })
  await numbers().set("1", 1)
})

afterEach(() => cache.close())

/** Whether the read has its result by microtasks alone, before any turn that the node has due. */
const isDirect = async (read: () => Promise<unknown>): Promise<boolean> => {
  const later = new Promise<boolean>((resolve) => {
    queueMicrotask(() => process.nextTick(resolve, false))
  })
  const result = read().then(() => true)
  const isFirst = await Promise.race([result, later])
  await result
  return isFirst
}

const unused = () => assert.fail("a hit computes nothing")

const READS: Record<string, [(options: ReadOptions) => Promise<unknown>, unknown]> = {
  get: [(options) => cache.get("ключ", options), "значение"],
  getEntry: [async (options) => (await cache.getEntry("n:1", options))?.value, Uint8Array.of(49)],
  getMany: [(options) => cache.getMany(["n:1", "none"], options), ["1", undefined]],
  getOrSet: [(options) => cache.getOrSet("ключ", unused, { ttl: 100, ...options }), "значение"],
  "get of a collection": [(options) => numbers().get("1", options), 1],
  "getMany of a collection": [(options) => numbers().getMany(["2", "1"], options), [undefined, 1]],
  "getOrSet of a collection": [(options) => numbers().getOrSet("1", unused, options), 1]
}

describe.each(Object.entries(READS))("%s", (_, [read, expected]) => {
  it("is direct if the mode allows, with the same result", async () => {
    const { signal } = new AbortController()
    for (const reads of ["linearizable", "stale"] as const) {
      for (const more of [{}, { signal }, { timeout: 60_000 }]) {
        assert.deepStrictEqual(await read({ reads, ...more }), expected)
        assert.strictEqual(await isDirect(() => read({ reads, ...more })), reads === "stale")
      }
    }
  })

  it("is refused with wrong options, after an abort, and after the cache is closed", async () => {
    const reads = "stale"
    for (const wrong of [{ timeout: "soon" }, { signal: true }, { read: 1 }, { reads: "old" }]) {
      await expect(read({ reads, ...wrong } as never)).rejects.toMatchObject({ code: "Invalid" })
    }
    await expect(read({ reads, signal: AbortSignal.abort("why") })).rejects.toBe("why")
    await cache.close()
    await expect(read({ reads })).rejects.toMatchObject({ code: "Unavailable", reason: "Stopping" })
  })
})

describe("a direct read", () => {
  const stale = { reads: "stale" } as const

  it("rejects if the value does not fit its schema", async () => {
    await cache.set("n:1", "{")
    await expect(numbers().get("1", stale)).rejects.toMatchObject({ code: "Undecodable", key: "1" })
  })

  it("does not show a key that has expired since the node's last turn", async () => {
    nowMillis += 200
    assert.isUndefined(await cache.get("ключ", stale))
  })

  it("does not keep getOrSet from refreshing a value that is not fresh", async () => {
    nowMillis += 150
    const options = { ...stale, ttl: 100, staleFor: 100 }
    assert.strictEqual(await cache.getOrSet("ключ", () => "new", options), "значение")
    await expect.poll(() => cache.get("ключ")).toBe("new")
  })

  it("lets the event loop turn, even if the clock stands still", async () => {
    let hasTurned = false
    void turn().then(() => hasTurned = true)
    // The first reads after the slice may be answered by work that the node had due already.
    for (let reads = 0; reads < SLICE_READS + 100; reads++) await cache.get("n:1", stale)
    assert.isTrue(hasTurned)
  })

  it("is refused once reads have gone on for a slice, until the event loop has turned", async () => {
    await cache.get("n:1", stale)
    nowMillis += 2
    assert.isFalse(await isDirect(() => cache.get("n:1", stale)))
    await turn()
    await turn()
    assert.isTrue(await isDirect(() => cache.get("n:1", stale)))
  })
})
