/** `cached` on a cluster that answers all writes, but late. In virtual time. */
import { Effect, ManagedRuntime } from "effect"
import { afterEach, describe, expect, it, vi } from "vitest"
import { internalsOf } from "../../src/api/Stores.ts"
import { RaftCache } from "../../src/index.ts"
import { connect } from "../../src/promise/index.ts"
import type { Cluster, Internals } from "../../src/testing/promise/Api.ts"
import { simulate } from "../../src/testing/promise/index.ts"
import { millisOf, OPTIONS, sleep, slowDown, TIMEOUT_MILLIS, withSlowWrites } from "./SlowWrites.ts"

const STALE = { ...OPTIONS, staleFor: "1m" } as const

afterEach(() => void vi.restoreAllMocks())

it.each([1_200, 2_000])(
  "with staleFor and writes of %i ms, a miss waits a second, and its key is stored later",
  (millis) =>
    withSlowWrites(millis, async ({ cache }) => {
      let loads = 0
      const { get } = cache.cached({
        ...STALE,
        load: (_: number, { signal }) => sleep(10).then(() => signal.aborted ? 0 : ++loads)
      })
      expect(await millisOf(get(1))).toBeLessThan(TIMEOUT_MILLIS)
      await sleep(2 * millis)
      expect([loads, await get(1)]).toEqual([2, 2])
    })
)

it.each(["load", "loadMany"])(
  "without staleFor, %s runs once for each call, and a repeated miss is stored",
  (name) =>
    withSlowWrites(2_000, async ({ cache }) => {
      let loads = 0
      const loaders = { load: () => ++loads, loadMany: () => new Map([[1, ++loads]]) }
      const options = { ...OPTIONS, tags: () => ["t"], [name]: loaders[name as "load"] }
      // Some programs make their loading cache anew for each request.
      const get = (id: number) => cache.cached(options).get(id)
      expect(await millisOf(get(1))).toBeLessThan(TIMEOUT_MILLIS)
      await sleep(6_000)
      expect([loads, await cache.get("p:1")]).toEqual([1, undefined])
      expect(await millisOf(get(1))).toBeLessThan(2_000 + TIMEOUT_MILLIS)
      await sleep(6_000)
      expect([await get(1), loads]).toEqual([2, 2])
    })
)

it("a miss does not wait for the claim of a slow refresh", () =>
  withSlowWrites(2_000, async ({ cache }) => {
    const { get, refresh } = cache.cached({ ...OPTIONS, load: () => "tea" })
    const refreshed = refresh(1)
    expect(await millisOf(get(1))).toBeLessThan(TIMEOUT_MILLIS)
    expect([await refreshed, await cache.ttl("p:1")]).toEqual(["tea", expect.any(Number)])
  }))

it("the callers of a hot key wait a second, and share one load in that time", () =>
  withSlowWrites(3_500, async ({ cache }) => {
    const load = vi.fn<() => string>(() => "tea")
    const { get } = cache.cachedCalls(STALE)
    const waits = await Promise.all(
      Array.from({ length: 100 }, (_, at) => sleep(50 * at).then(() => millisOf(get("1", load))))
    )
    expect(Math.max(...waits)).toBeLessThan(TIMEOUT_MILLIS)
    expect(load.mock.calls.length).toBeLessThanOrEqual(5)
  }))

it("a loader of cachedCalls runs once and within its call, which waits only for the claim", () =>
  withSlowWrites(1_500, async ({ cache }) => {
    const load = vi.fn<() => string>(() => "tea")
    const { get } = cache.cachedCalls(OPTIONS)
    expect(await millisOf(get("1", load))).toBeLessThan(1_500 + TIMEOUT_MILLIS)
    await sleep(3_000)
    await get("1", load)
    expect(load).toHaveBeenCalledTimes(1)
  }))

it("a slow load is not repeated, neither while a claim waits nor after it has failed", () =>
  withSlowWrites(3_500, async ({ cache }) => {
    const load = vi.fn<() => Promise<unknown>>(() => sleep(3_000))
    await cache.cached({ ...STALE, load }).get(1, { timeout: 2_500 })
    expect(load).toHaveBeenCalledTimes(1)
  }))

it("a slow fill serves no caller that follows an invalidation", () =>
  withSlowWrites(2_000, async ({ cache, url }) => {
    let version = 1
    const load = (seen = version) => sleep(500).then(() => seen)
    const { get } = cache.cached({ ...STALE, load: () => load(), tags: () => ["t"] })
    const other = await connect(url)
    await other.set("session", "open")
    await get(1)
    // The invalidation lands between the claim and the fill.
    await other.invalidateTags(["t"])
    version = 2
    expect(await get(1)).toBe(2)
    await sleep(5_000)
    expect(await get(1)).toBe(2)
  }))

it("a miss does not wait for a slow fill, which is stored although the cache closes", () =>
  withSlowWrites(800, async ({ cache, delay, url }) => {
    const load = vi.fn<() => string>(() => (delay.millis = 1_500, "tea"))
    expect(await millisOf(cache.cached({ ...OPTIONS, load }).get(1))).toBeLessThan(
      800 + TIMEOUT_MILLIS
    )
    await cache.close()
    await (await connect(url)).cached({ ...OPTIONS, load }).get(1)
    expect(load).toHaveBeenCalledTimes(1)
  }))

it("close waits for a refresh whose claim is granted, but too late to be used before a renewal", () =>
  withSlowWrites(0, async ({ cache, delay, url }) => {
    const options = { ...STALE, ttl: "1s" } as const
    await cache.cached({ ...options, load: () => "old" }).get(1)
    await slowDown(delay, 3_100)
    await cache.cached({ ...options, load: () => "new" }).get(1)
    await sleep(400)
    delay.millis = 0
    await cache.close()
    expect(await (await connect(url)).cached({ ...options, load: () => "" }).get(1)).toBe("new")
  }))

it("a render of Next.js waits for its claim, because it cannot be repeated", () =>
  withSlowWrites(1_500, async ({ cache }) => {
    const pages = internalsOf(cache).manualCache({ ...OPTIONS, maxWaitMillis: 5_000 })
    expect(await millisOf(pages.contend("1", 0, true))).toBeGreaterThan(1_400)
  }))

it("batches wait a second, stay whole, and drop the claims that could not be sent", () =>
  withSlowWrites(1_500, async ({ cache }) => {
    const sizes: Array<number> = []
    const { getMany } = cache.cached({
      ...STALE,
      loadMany: (ids: ReadonlyArray<string>) => (sizes.push(ids.length), new Map<string, string>())
    })
    const batches = ["a", "b", "c"].map((name) =>
      getMany(Array.from({ length: 1_000 }, (_, at) => name + at))
    )
    expect(await millisOf(Promise.all(batches))).toBeLessThan(TIMEOUT_MILLIS)
    await sleep(8_000)
    expect(sizes.slice(0, 5)).toEqual(Array(5).fill(1_000))
    // The window of unanswered claims ends within the third batch.
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(6_000)
  }))

it("a refresh, and a miss that would rather fail, wait for both writes", () =>
  withSlowWrites(1_500, async ({ cache }) => {
    const load = vi.fn<() => string>(() => "tea")
    const strict = cache.cached({ ...OPTIONS, load, ifUnavailable: "fail" })
    expect(await millisOf(strict.get(1))).toBeGreaterThan(2_900)
    expect(await millisOf(cache.cached({ ...OPTIONS, load }).refresh(2))).toBeGreaterThan(2_900)
    expect(load).toHaveBeenCalledTimes(2)
  }))

describe("a caller that may have a deadline", () => {
  const signalled = () => ({ signal: new AbortController().signal })

  it.each(["load", "loadMany"])(
    "waits a second for a repeated miss, and %s runs once for each call",
    (name) =>
      withSlowWrites(2_000, async ({ cache }) => {
        let loads = 0
        const loaders = { load: () => ++loads, loadMany: () => (loads++, new Map()) }
        const { getMany } = cache.cached({ ...OPTIONS, [name]: loaders[name as "load"] })
        for (let round = 0; round < 3; round++) {
          expect(await millisOf(getMany([1, 2], signalled()))).toBeLessThan(TIMEOUT_MILLIS)
          await sleep(6_000)
        }
        expect(loads).toBe(name === "load" ? 6 : 3)
      })
  )

  it("waits a second in Effect", () =>
    withSlowWrites(0, async ({ delay, url }) => {
      const { get } = RaftCache.cached({ ...OPTIONS, ttl: 3_600_000, load: Effect.succeed<number> })
      const runtime = ManagedRuntime.make(RaftCache.layerClient({ at: url }))
      const run = (id: number) => runtime.runPromise(get(id))
      const others = setInterval(() => void run(Date.now()).catch(() => {}), 200)
      await slowDown(delay, 2_000)
      await run(1).then(() => sleep(6_000))
      expect(await millisOf(run(1))).toBeLessThan(TIMEOUT_MILLIS)
      clearInterval(others)
      await runtime.dispose()
    }))

  it("waits a second beside a caller without a signal", () =>
    withSlowWrites(3_500, async ({ cache }) => {
      const load = vi.fn<() => string>(() => "tea")
      const { get } = cache.cached({ ...OPTIONS, load })
      await get(1).then(() => sleep(10_000))
      const patient = get(1)
      await sleep(1_500)
      expect(await millisOf(get(1, signalled()))).toBeLessThan(TIMEOUT_MILLIS)
      expect([await patient, load.mock.calls.length]).toEqual(["tea", 2])
    }))

  it("with staleFor, shares one load with the others of its second", () =>
    withSlowWrites(2_000, async ({ cache }) => {
      const load = vi.fn<() => Promise<unknown>>(() => sleep(20))
      const { get } = cache.cached({ ...STALE, load })
      await Promise.all([1, 1, 1].map((id) => get(id, signalled())))
      expect(load).toHaveBeenCalledTimes(1)
    }))

  it.each([[1_300, 600], [2_000, 20]])(
    "stores a hot key with writes of %i ms and loads of %i ms, each within its call",
    (millis, loadMillis) =>
      withSlowWrites(millis, async ({ cache }) => {
        const waiting = new Set<object>()
        let strays = 0
        const { get } = cache.cached({
          ...OPTIONS,
          key: () => "hot",
          load: (id: object) => sleep(loadMillis).then(() => strays += Number(!waiting.has(id)))
        })
        const call = async (id = {}) => {
          waiting.add(id)
          const waited = await millisOf(get(id, signalled()))
          return (waiting.delete(id), waited)
        }
        const waits = await Promise.all(
          Array.from({ length: 40 }, (_, at) => sleep(200 * at).then(() => call()))
        )
        expect(Math.max(...waits)).toBeLessThan(2_000)
        expect([await cache.ttl("p:hot"), strays]).toEqual([expect.any(Number), 0])
      })
  )

  it("takes over a claim that arrives during the load of an earlier caller", () =>
    withSlowWrites(1_300, async ({ cache }) => {
      let loads = 0
      const { get } = cache.cached({ ...OPTIONS, load: () => sleep(600).then(() => ++loads) })
      await Promise.all([0, 1_200].map((millis) => sleep(millis).then(() => get(1, signalled()))))
      await sleep(3_000)
      expect([await get(1), loads]).toEqual([2, 2])
    }))

  it("leaves no claim that blocks another process or a refresh", () =>
    withSlowWrites(2_000, async ({ cache, delay, url }) => {
      const options = { ...OPTIONS, load: () => "tea" }
      const { get, refresh } = cache.cached(options)
      await Promise.all([1, 2].map((id) => get(id, signalled())))
      delay.millis = 0
      expect(await millisOf(refresh(1))).toBeLessThan(2_500)
      await sleep(2_000)
      expect(await millisOf((await connect(url)).cached(options).get(2))).toBeLessThan(100)
    }))

  it("does not wait for the fill after a claim of almost a second, which close still stores", () =>
    withSlowWrites(900, async ({ cache, url }) => {
      const load = vi.fn<() => Promise<string>>(() => sleep(200).then(() => "tea"))
      const { get } = cache.cached({ ...OPTIONS, load })
      expect(await millisOf(get(1))).toBeGreaterThan(1_900)
      expect(await millisOf(get(2, signalled()))).toBeLessThan(TIMEOUT_MILLIS)
      await cache.close()
      await (await connect(url)).cached({ ...OPTIONS, load }).get(2)
      expect(load).toHaveBeenCalledTimes(2)
    }))

  it("still waits in cachedCalls, in a refresh, and if it would rather fail", () =>
    withSlowWrites(1_500, async ({ cache }) => {
      const options = { ...OPTIONS, load: () => "tea" }
      const [calls, ...others] = await Promise.all([
        cache.cachedCalls(OPTIONS).get("1", options.load, signalled()),
        cache.cached(options).refresh(2, signalled()),
        cache.cached({ ...options, ifUnavailable: "fail" }).get(3, signalled())
      ].map((call) => millisOf(call)))
      expect(calls).toBeGreaterThan(1_900)
      expect(Math.min(...others)).toBeGreaterThan(2_900)
    }))

  it("meets a deadline of 2 s with fsyncs of 900 ms, also for keys that have just expired", () =>
    simulate({ seed: 1, faults: [] }, async (cluster) => {
      const { delay } = (cluster as typeof cluster & Internals)["~raftcache/internals"]
      const cache = await connect(cluster.url)
      const { get } = cache.cached({ ...OPTIONS, ttl: "10s", load: () => sleep(20) })
      const call = (id: number) => get(id, { signal: AbortSignal.timeout(2_000) })
      const paced = (count: number, millis: number, work: (at: number) => Promise<unknown>) =>
        Array.from({ length: count }, (_, at) => sleep(millis * at).then(() => work(at)))
      const calls = Promise.allSettled([
        ...paced(10, 300, (id) => call(id).then(() => sleep(10_010)).then(() => call(id))),
        ...paced(75, 200, (at) => call(100 + at))
      ])
      await sleep(4_000)
      for (const node of cluster.nodes) await delay!(node, { syncMillis: 900 })
      expect((await calls).filter(({ status }) => status === "rejected")).toEqual([])
    }))
})

describe("with slow fsyncs", () => {
  const withSignal = () => ({ signal: new AbortController().signal })
  const delay = (cluster: Cluster, syncMillis: number) =>
    Promise.all(
      cluster.nodes.map((node) =>
        (cluster as Cluster & Internals)["~raftcache/internals"].delay!(node, { syncMillis })
      )
    )

  it("a claim that no caller waits for does not block another process during a long load", () =>
    simulate({}, async (cluster) => {
      const url = cluster.urlOf(await cluster.leader())
      const load = (id: string) => sleep(id === "report" ? 4_000 : 0).then(() => id)
      const [one, other] = [await connect(url), await connect(url)]
        .map((cache) => cache.cached({ ...OPTIONS, load }))
      await one!.get("first").then(() => delay(cluster, 800))
      void one!.get("second")
      await sleep(100)
      void one!.get("report")
      await sleep(1_200).then(() => delay(cluster, 0)).then(() => sleep(1_000))
      expect(await millisOf(other!.get("report"))).toBeLessThan(4_100)
    }))

  it("close stores all values that getMany has returned before their writes", () =>
    simulate({}, async (cluster) => {
      const [cache, other] = [await connect(cluster.url), await connect(cluster.url)]
      const ids = Array.from({ length: 400 }, (_, id) => id)
      const loadMany = (wanted: ReadonlyArray<number>) =>
        new Map(wanted.map((id) => [id, "x".repeat(10_000)]))
      await delay(cluster, 280)
      await cache.cached({ ...OPTIONS, loadMany }).getMany(ids, withSignal())
      await cache.close()
      expect(await other.keys.size(OPTIONS.prefix)).toBe(400)
    }))
})

it("a caller with a signal waits for a slow hit, and spares the source", () =>
  simulate({}, async (cluster) => {
    const leader = await cluster.leader()
    const load = vi.fn<(id: number) => number>((id) => id)
    // The seed decides to which node a client moves, so this takes a client that is at a follower.
    const clients = await Promise.all(Array.from({ length: 8 }, () => connect(cluster.url)))
    await sleep(1_000)
    const nodes = await Promise.all(clients.map(async (client) => (await client.status()).id))
    const follower = nodes.find((node) => node !== leader)!
    const cache = clients[nodes.indexOf(follower)]!
    const { get } = cache.cached({ ...OPTIONS, load })
    await get(1)
    const others = cache.cached({ ...OPTIONS, prefix: "other:", load: () => "tea" })
    setInterval(() => void others.get(Date.now()), 200)
    for (let linkMillis = 50; linkMillis <= 650; linkMillis += 50) {
      await (cluster as Cluster & Internals)["~raftcache/internals"].delay!(follower, {
        linkMillis
      })
      await sleep(400)
    }
    expect(await millisOf(get(1, { signal: new AbortController().signal }))).toBeGreaterThan(1_200)
    expect(load).toHaveBeenCalledTimes(1)
  }))
