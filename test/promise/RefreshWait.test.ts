/** The option `refreshWait`. In virtual time, so the durations are exact. */
import { Effect, ManagedRuntime } from "effect"
import { describe, expect, it, vi } from "vitest"
import {
  REVALIDATION_KEYS,
  REVALIDATION_LOADS
} from "../../src/cache/cached/loader/Revalidations.ts"
import { RaftCache as ForEffect } from "../../src/index.ts"
import type { CachedOptions, RaftCache } from "../../src/promise/index.ts"
import { connect, openMemory } from "../../src/promise/index.ts"
import type { Cluster } from "../../src/testing/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"
import { serve } from "../entrypoints/Connected.ts"

const OPTIONS = { prefix: "p:", ttl: "30s", staleFor: "1d", refreshWait: "2s" } as const

const after = (millis: number, value = "new") =>
  new Promise<string>((resolve) => setTimeout(resolve, millis, value))

const failing = () => after(1_000).then(() => Promise.reject(new Error("down")))

/** The value or the error of a call, and its seconds. */
const timed = async (call: Promise<unknown>): Promise<string> => {
  const began = Date.now()
  const result = await call.catch((error: Error) => error.message)
  return `${String(result)} after ${Math.round((Date.now() - began) / 1_000)} s`
}

type Options = Partial<CachedOptions<number, string | undefined>>

const setUp = async (cluster: Cluster, cache: RaftCache, other: RaftCache, ids: Array<number>) => {
  const load = vi.fn<(id: number, context: { signal: AbortSignal }) => Promise<string>>(async () =>
    "old"
  )
  const errors: Array<string> = []
  const onError = (error: unknown) => errors.push((error as Error).message)
  const make = (options: Options = {}, on = cache) =>
    on.cached<number, string | undefined>(
      {
        ...OPTIONS,
        load: (id, context) => load(id, context),
        tags: () => ["all"],
        onError,
        ...options
      }
    )
  await make({}, other).getMany(ids)
  await after(31_000)
  load.mockClear().mockImplementation(() => after(1_000))
  return { cache, cluster, errors, load, make, other, rows: make() }
}

type Setting = Awaited<ReturnType<typeof setUp>>

const withStaleValues = (
  test: (setting: Setting) => Promise<void>,
  { count = 3, isNear = false } = {}
) =>
  simulate({ seeds: 1, nodes: 1, faults: [], timeLimit: "1h" }, async (cluster) => {
    const cache = await connect({ at: cluster.url, near: isNear ? { maxAge: "1m" } : undefined })
    const ids = Array.from({ length: count }, (_, at) => at + 1)
    await test(await setUp(cluster, cache, await connect(cluster.url), ids))
  })

describe("a caller that finds a stale value", () => {
  it("gets the reloaded one, from a load that all processes share", () =>
    withStaleValues(async ({ cache, load, make, other, rows }) => {
      const calls = [rows.get(1), rows.get(1), make({}, other).get(1)]
      expect(await Promise.all(calls.map(timed))).toEqual(Array(3).fill("new after 1 s"))
      expect(load).toHaveBeenCalledOnce()
      expect(await cache.metrics()).toMatch(/cached_misses_total\{prefix="p:"\} 2\n/)
    }))

  it("gets the stale one if the source fails, and at once until retryAfter has passed", () =>
    withStaleValues(async ({ cache, errors, load, rows }) => {
      load.mockImplementationOnce(failing)
      expect(await timed(rows.get(1))).toBe("old after 1 s")
      expect(await timed(rows.get(1))).toBe("old after 0 s")
      expect(errors).toEqual(["down"])
      const metrics = await cache.metrics()
      expect(metrics).toMatch(/cached_stale_hits_total\{prefix="p:"\} 2\n/)
      expect(metrics).not.toMatch(/cached_misses_total\{prefix="p:"\} [1-9]/)
      await after(1_100)
      expect(await timed(rows.get(1))).toBe("new after 1 s")
    }))

  it("waits until the reload is refreshWait old, and the reload goes on", () =>
    withStaleValues(async ({ load, rows }) => {
      load.mockImplementation(() => after(4_000))
      const calls = [0, 1_000, 3_000, 4_500].map((millis) =>
        after(millis).then(() => timed(rows.get(1)))
      )
      expect(await Promise.all(calls))
        .toEqual(["old after 2 s", "old after 1 s", "old after 0 s", "new after 0 s"])
      expect(load).toHaveBeenCalledOnce()
    }))

  it("waits no longer for the reload of another process", () =>
    withStaleValues(async ({ load, make, other, rows }) => {
      load.mockImplementation(() => after(4_000))
      await make({ refreshWait: 0 }, other).get(1)
      await after(100)
      expect(await timed(rows.get(1))).toBe("old after 2 s")
      expect(load).toHaveBeenCalledOnce()
    }))

  it("loads by itself if the reload of another process fails", () =>
    withStaleValues(async ({ load, make, other, rows }) => {
      load.mockImplementationOnce(failing).mockImplementationOnce(async () => "new")
      await make({ refreshWait: 0 }, other).get(1)
      await after(100)
      expect(await timed(rows.get(1))).toBe("new after 1 s")
    }))

  it("also waits while more reloads run than otherwise would in the background", () =>
    withStaleValues(async ({ load, make, other, rows }) => {
      load.mockImplementation((id) => after(id === 1 ? 1_000 : 60_000))
      await rows.getMany(Array.from({ length: REVALIDATION_LOADS }, (_, at) => at + 2))
      // The key is written during the wait, and is still stale.
      await make({ ttl: 1, load: () => after(200, "outdated"), refreshWait: 0 }, other).get(1)
      await after(100)
      expect(await rows.get(1)).toBe("new")
    }, { count: REVALIDATION_LOADS + 1 }))

  it("also waits within another load", () =>
    withStaleValues(async ({ make, rows }) => {
      expect(await make({ prefix: "outer:", load: (id) => rows.get(id) }).get(1)).toBe("new")
    }))

  it("loads it without a fallback in a database transaction, and stores nothing", () =>
    withStaleValues(async ({ load, make }) => {
      const rows = make({ inTransaction: () => true })
      load.mockImplementationOnce(() => after(4_000, "own")).mockImplementationOnce(failing)
      expect(await timed(rows.get(1))).toBe("own after 4 s")
      expect(await timed(rows.get(1))).toBe("down after 1 s")
      expect(await make({ refreshWait: 0 }).get(1)).toBe("old")
    }))

  it("can abort, which ends neither the reload nor its report", () =>
    withStaleValues(async ({ errors, load, rows }) => {
      load.mockImplementationOnce(failing)
      await expect(rows.getMany([1, 2], { signal: AbortSignal.timeout(100) })).rejects.toThrow(
        /timeout/
      )
      await after(1_000)
      expect([await rows.getMany([1, 2]), errors]).toEqual([["old", "new"], ["down"]])
    }))

  it("is not cut short by timeout, which limits requests", () =>
    withStaleValues(async ({ rows }) => {
      expect(await timed(rows.get(1, { timeout: 200 }))).toBe("new after 1 s")
    }))

  it("is awaited by close", () =>
    withStaleValues(async ({ cache, rows }) => {
      const call = timed(rows.get(1))
      await after(100)
      await cache.close()
      expect(await call).toBe("new after 1 s")
    }))

  it("in its near cache gets loaded values while the cluster is down", () =>
    withStaleValues(async ({ cluster, load, make }) => {
      const rows = make({ ttl: "1s", retryAfter: "1m" })
      load.mockImplementation(async () => "old")
      await rows.get(9)
      await rows.get(9)
      await after(1_100)
      load.mockImplementation(async () => "new")
      await cluster.crash("n1")
      expect([await rows.get(9), await rows.get(9)]).toEqual(["new", "new"])
    }, { isNear: true }))
})

describe.each([
  ["key", (other: RaftCache) => other.delete("p:1")],
  ["tag", (other: RaftCache) => other.invalidateTags(["all"])]
])("a value that is invalidated by %s during the wait is not the fallback", (_, invalidate) => {
  it.each([
    ["fails", failing, "down"],
    ["is slow", () => after(4_000), "new"]
  ])(
    "if the source %s",
    (_name, source, expected) =>
      withStaleValues(async ({ load, other, rows }) => {
        load.mockImplementation(source)
        const call = rows.get(1).catch((error: Error) => error.message)
        await after(500)
        await invalidate(other)
        expect(await call).toBe(expected)
      })
  )

  it("if its reload hangs, and the caller then waits no longer than maxWait for that", () =>
    withStaleValues(async ({ load, make, other }) => {
      load.mockImplementationOnce(() => new Promise(() => {}))
      const call = make({ maxWait: "5s" }).get(1)
      await after(500)
      await invalidate(other)
      expect(await Promise.race([call, after(10_000, "still waiting")])).toBe("new")
    }))
})

describe("callers that give up on a slow source abort no load, which each would begin again", () => {
  const slowDown = (load: Setting["load"]) => {
    const aborted: Array<number> = []
    load.mockImplementation((id, { signal }) => {
      signal.addEventListener("abort", () => aborted.push(id))
      return after(8_000)
    })
    return aborted
  }

  it("with many keys", () => {
    const count = 2 * REVALIDATION_LOADS
    return withStaleValues(async ({ load, make }) => {
      const [aborted, rows] = [slowDown(load), make({ refreshWait: 100 })]
      const ids = Array.from({ length: count }, (_, at) => at + 1)
      for (let round = 0; round < 3; round++) await Promise.all(ids.map((id) => rows.get(id)))
      expect([aborted, load.mock.calls.length]).toEqual([[], count])
    }, { count })
  })

  it("beyond the limit on keys, where the reload waits for a place", () =>
    withStaleValues(async ({ load, make }) => {
      const [aborted, rows] = [slowDown(load), make({ refreshWait: 100 })]
      await rows.getMany(Array.from({ length: REVALIDATION_KEYS }, (_, at) => at + 2))
      expect([await rows.get(1), aborted.includes(1)]).toEqual(["old", false])
    }, { count: REVALIDATION_KEYS + 1 }))
})

describe("getMany", () => {
  it("falls back for each id by itself, and waits once for all", () =>
    withStaleValues(async ({ load, rows }) => {
      load.mockImplementation((id) => id === 1 ? failing() : after(id === 2 ? 4_000 : 1_000))
      expect(await timed(rows.getMany([1, 2, 3, 4, 1]))).toBe("old,old,new,new,old after 2 s")
    }))

  it("falls back if the last stale id is reloaded after another has failed", () =>
    withStaleValues(async ({ load, rows }) => {
      load.mockImplementation((id) => id === 1 ? failing() : after(1_200))
      expect(await timed(rows.getMany([1, 2]))).toBe("old,new after 1 s")
    }))

  it("keeps a fallback if the late reload fails while another id still loads", () =>
    withStaleValues(async ({ load, rows }) => {
      load.mockImplementation((id) => id === 1 ? after(2_000).then(failing) : after(4_000))
      expect(await timed(rows.getMany([1, 4]))).toBe("old,new after 4 s")
    }))

  it("fails for a missing id", () =>
    withStaleValues(async ({ load, rows }) => {
      load.mockImplementation(failing)
      expect(await timed(rows.getMany([1, 4]))).toBe("down after 1 s")
    }))

  it("reloads in one batch, and loads the ids that were invalidated in another", () =>
    withStaleValues(async ({ make, other }) => {
      const loadMany = vi.fn<(ids: Array<number>) => Promise<Map<number, string>>>(async (ids) =>
        new Map(ids.map((id) => [id, "new"]))
      )
        .mockImplementationOnce(async () => (await other.invalidateTags(["all"]), failing()))
      expect(await make({ loadMany }).getMany([1, 2, 3])).toEqual(["new", "new", "new"])
      expect(loadMany.mock.calls.map(([ids]) => ids)).toEqual([[1, 2, 3], [1, 2, 3]])
    }))

  it("waits for more reloads than run in the background", () => {
    const count = 3 * REVALIDATION_LOADS
    return withStaleValues(async ({ load, rows }) => {
      const ids = Array.from({ length: count }, (_, at) => at + 1)
      expect(new Set(await rows.getMany(ids))).toEqual(new Set(["new"]))
      expect(load).toHaveBeenCalledTimes(count)
    }, { count })
  })

  it("does not wait again for any of these reloads just after they have failed", () => {
    const count = 3 * REVALIDATION_LOADS
    return withStaleValues(async ({ load, rows }) => {
      const ids = Array.from({ length: count }, (_, at) => at + 1)
      load.mockImplementation(failing)
      const distinct = () => timed(rows.getMany(ids).then((values) => [...new Set(values)]))
      expect([await distinct(), await distinct()]).toEqual(["old after 1 s", "old after 0 s"])
    }, { count })
  })
})

describe.each(["embedded", "a client"])("%s", (kind) => {
  it.each(["promises", "Effect"])("has it in cachedCalls with %s", async (entryPoint) => {
    let nowMillis = 1_000
    const now = () => nowMillis
    const options = { ...OPTIONS, refreshWait: "1h", onError: () => {} } as const
    const at = kind === "embedded" ? undefined : await serve(now)
    await using cache = await (at ? connect(at) : openMemory({ now }))
    await using runtime = ManagedRuntime.make(
      at ? ForEffect.layerClient(at) : ForEffect.layerMemory
    )
    const [calls, effects] = [cache.cachedCalls(options), ForEffect.cachedCalls(options)]
    const get = (load: () => Promise<string>, ttl: number) =>
      entryPoint === "promises"
        ? calls.get("a", load, { ttl })
        : runtime.runPromise(effects.get("a", Effect.promise(load), { ttl }))
    const outlast = async () => {
      const until = Date.now() + 2
      nowMillis += 2
      await vi.waitUntil(() => Date.now() > until, { interval: 1 })
    }
    await get(async () => "old", 1)
    await outlast()
    expect(await get(async () => "new", 1)).toBe("new")
    await outlast()
    expect(await get(() => Promise.reject(new Error("down")), 1)).toBe("new")
  })
})

it.each([
  [{ staleFor: undefined }, "refreshWait needs staleFor"],
  [{ refreshWait: "soon" as never }, "refreshWait"]
])("%o is refused", async (options, message) => {
  await using cache = await openMemory()
  await expect(cache.cached({ ...OPTIONS, ...options, load: String }).get(1))
    .rejects.toThrow(message)
})
