import { describe, expect, it, onTestFinished, vi } from "vitest"
import { openMemory } from "../../src/promise/index.ts"

const OPTIONS = { prefix: "app:", ttl: "1h" } as const

const opened = async (more = {}) => {
  const cache = await openMemory()
  onTestFinished(() => cache.close())
  return { cache, calls: cache.cachedCalls({ ...OPTIONS, ...more }) }
}

describe("cachedCalls", () => {
  it("shares the load of the first caller, until the key is invalidated", async () => {
    const { calls } = await opened()
    const get = (value: number) => calls.get("a", async () => value)
    expect(await Promise.all([1, 2, 3].map(get))).toEqual([1, 1, 1])
    const ends = [() => calls.invalidate("a"), () => calls.invalidateMany(["a"]), calls.clear]
    for (const [at, end] of ends.entries()) {
      await end()
      expect([await get(10 + at), await get(0)]).toEqual([10 + at, 10 + at])
    }
  })

  it.each([[null, null], [new Date(7), new Date(7)], [undefined, "loaded"]])(
    "after loading %o returns %o",
    async (first, second) => {
      const { calls } = await opened({ staleFor: "1h" })
      expect([await calls.get("a", () => first), await calls.get("a", () => "loaded")])
        .toEqual([first, second])
    }
  )

  it("does not store a value that is invalidated during its load", async () => {
    const { cache, calls } = await opened()
    await calls.get("a", () => cache.invalidateTags(["7"]).then(() => 7), { tags: (n) => [`${n}`] })
    expect(await calls.get("a", () => 8)).toBe(8)
  })

  it("takes the TTL and the tags that the call had when it began", async () => {
    const { cache, calls } = await opened()
    const options = { ttl: 600_000, tags: ["old"] }
    await calls.get("a", () => (options.tags.pop(), options.ttl = 0), options)
    expect(await calls.get("a", () => 1)).toBe(0)
    expect(await cache.ttl("app:a")).toBeLessThanOrEqual(600_000)
    await cache.invalidateTags(["old"])
    expect(await calls.get("a", () => 2)).toBe(2)
  })

  it("takes tags from an iterator", async () => {
    const { cache, calls } = await opened()
    await calls.get("a", () => 1, { tags: ["old"].values() as never })
    await cache.invalidateTags(["old"])
    expect(await calls.get("a", () => 2)).toBe(2)
  })

  it.each([
    [{}, 60, `Pass { ttl: "60 seconds" }`],
    [{}, { ttl: "soon" }, "ttl"],
    [{}, { tags: "orders" }, "not a list"],
    [{}, { staleFor: 1 }, "no option staleFor"],
    [{ ttl: undefined }, {}, "ttl"],
    [{ load: String }, {}, "no option load"],
    [{ tags: ["a"] }, {}, "no option tags"]
  ])("with %o refuses a call with %o before it loads", async (more, given, text) => {
    const load = vi.fn<() => void>()
    await expect((await opened(more)).calls.get("a", load, given as never))
      .rejects.toMatchObject({ code: "Invalid", message: expect.stringContaining(text) })
    expect(load).not.toHaveBeenCalled()
  })
})
