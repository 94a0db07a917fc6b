/** `cached` and `getOrSet` with a bad source, a bad value or no cluster, in simulated time. */
import { describe, expect, it } from "@effect/vitest"
import { Array, Duration, Effect, Logger, Metric, Option, Schema } from "effect"
import { BATCH_KEYS } from "../../src/cache/cached/loader/Loader.ts"
import * as RaftCache from "../../src/cache/RaftCache.ts"
import * as ClusterTest from "../../src/testing/effect/ClusterTest.ts"

const { on } = ClusterTest
const atOnce = { concurrency: "unbounded" } as const

const scenario = (
  name: string,
  test: (warnings: Array<string>) => Effect.Effect<void, unknown, ClusterTest.ClusterTest>
) =>
  it(`${name}`, () => {
    const warnings: Array<string> = []
    const logger = Logger.make(({ logLevel, message }) => {
      if (logLevel === "Warn" && `${message}`.startsWith("the value")) {
        warnings.push(`${message}`)
      }
    })
    const started = Effect.andThen(on("c1", RaftCache.deleteMany(["a"])), () => test(warnings))
    return ClusterTest.run(
      { clients: 1 },
      Effect.provide(started, Logger.layer([logger]))
    )
  })

const millisOf = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.map(Effect.timed(effect), ([time]) => Duration.toMillis(time))

/** Returns the number of each load after 100 ms. */
const numbered = () => {
  const source = {
    loads: 0,
    load: () => Effect.suspend(() => Effect.delay(Effect.succeed(++source.loads), 100))
  }
  return source
}

describe("cached", () => {
  scenario(
    "returns the parts of a long batch in order, with a copy for each repeated id",
    () =>
      Effect.gen(function*() {
        const ids = Array.makeBy(BATCH_KEYS + 2, (at) => at % 3)
        const load = (id: number) => Effect.succeed([id])
        const values = yield* on(
          "c1",
          RaftCache.cached({ prefix: "p:", ttl: "1h", load }).getMany(ids)
        )
        expect([values.flat(), new Set(values).size]).toEqual([ids, ids.length])
      })
  )

  scenario(
    "stops waiting for the load of another process when the cluster falls silent",
    () =>
      Effect.gen(function*() {
        const after = (millis: number) =>
          RaftCache.cached({ prefix: "p:", ttl: "1h", load: () => Effect.sleep(millis) }).get(1)
        yield* Effect.forkChild(on("n1", after(60_000)))
        yield* Effect.forkChild(Effect.delay(ClusterTest.partition("c1"), 300))
        expect(yield* millisOf(Effect.delay(on("c1", after(0)), 100))).toBeLessThan(1_500)
      })
  )

  scenario("goes to the source under ClusterTest.failing", () =>
    Effect.gen(function*() {
      const get = RaftCache.cached({ prefix: "p:", ttl: "1h", load: numbered().load }).get(1)
      const calls = [
        ClusterTest.failing("UnknownOutcome")(get),
        get,
        ClusterTest.failing("Unavailable")(get),
        get
      ]
      expect(yield* on("n1", Effect.all(calls))).toEqual([1, 2, 3, 2])
    }))

  for (const process of ["c1", "n1"]) {
    scenario(
      `serves ${process} from the source while it is cut off`,
      (warnings) =>
        Effect.gen(function*() {
          const options = { prefix: "p:", ttl: "1h", load: numbered().load } as const
          const { get, invalidate } = RaftCache.cached(options)
          yield* on(process, get(1))
          yield* ClusterTest.partition(process)
          expect(yield* millisOf(on(process, get(1)))).toBeLessThan(1_300)
          // The callers that come during a load share the next one.
          const staggered = [0, 20, 40].map((millis) => Effect.delay(get(1), millis))
          expect(yield* on(process, Effect.all(staggered, atOnce))).toEqual([3, 4, 4])
          expect((yield* Effect.flip(on(process, invalidate(2))))._tag).toMatch(/^Un/)
          const strict = RaftCache.cached({ ...options, ifUnavailable: "fail" })
          expect((yield* Effect.flip(on(process, strict.get(1))))._tag).toBe("Unavailable")
          expect(yield* millisOf(on(process, get(1)))).toBeLessThan(110)
          expect(warnings).toEqual([expect.stringMatching(/"p:1" is loaded without caching/)])
          yield* Effect.andThen(ClusterTest.heal, Effect.sleep("6 seconds"))
          expect(yield* on(process, get(1))).toBe(1)
        })
    )
  }

  scenario(
    "loads each id of overlapping batches once, and none waits for the other",
    () =>
      Effect.gen(function*() {
        const loaded: Array<number> = []
        const { getMany } = RaftCache.cached({
          prefix: "p:",
          ttl: "1h",
          tags: (value) => [value.toFixed()],
          loadMany: (ids: Array<number>) => {
            loaded.push(...ids)
            return Effect.delay(Effect.succeed(new Map(ids.map((id) => [id, id]))), 100)
          }
        })
        const batches = {
          n1: Array.range(1, 20),
          n2: Array.range(10, 30).toReversed(),
          c1: [30, 1, 31]
        }
        const calls = Object.entries(batches).map(([process, ids]) => on(process, getMany(ids)))
        const [time, values] = yield* Effect.timed(Effect.all(calls, atOnce))
        expect([values, loaded.length]).toEqual([Object.values(batches), 31])
        expect(Duration.toMillis(time)).toBeLessThan(300)
      })
  )

  for (const process of ["c1", "n1"]) {
    scenario(
      `loads in ${process} after maxWait, beside a load that hangs`,
      () =>
        Effect.gen(function*() {
          const results = [Effect.delay(Effect.succeed(1), "1 hour"), Effect.succeed(2)]
          const { get } = RaftCache.cached({
            prefix: "p:",
            ttl: "1h",
            maxWait: "1s",
            load: () => results.shift()!
          })
          yield* Effect.forkChild(on("n1", get(1)))
          expect(yield* Effect.timeout(Effect.delay(on(process, get(1)), 100), 1_300)).toBe(2)
          expect(yield* on("n2", get(1))).toBe(2)
        })
    )
  }

  scenario(
    "lets time pass in a loop of calls that never reach the cluster",
    () =>
      Effect.gen(function*() {
        const { get } = RaftCache.cached({ prefix: "p:", ttl: "1h", load: () => Effect.succeed(1) })
        const loop = ClusterTest.failing("Unavailable")(Effect.forever(get(1)))
        expect(yield* on("n1", Effect.timeoutOption(loop, 3))).toEqual(Option.none())
      })
  )

  scenario(
    "tells of a value that is not stored because its claim has run out",
    (warnings) =>
      Effect.gen(function*() {
        const { get } = RaftCache.cached({
          prefix: "p:",
          ttl: "1h",
          load: () => Effect.sleep(4_000)
        })
        yield* Effect.forkChild(Effect.delay(ClusterTest.partition("c1"), 100))
        yield* on("c1", get(1))
        expect(warnings).toEqual([expect.stringMatching(/not stored.*did not reach the cluster/)])
      })
  )

  scenario(
    "refreshes beside a refresh that hangs in another process",
    (warnings) =>
      Effect.gen(function*() {
        const results = [Effect.succeed(1), Effect.never, Effect.succeed(3)]
        const options = { prefix: "p:", ttl: "2s", staleFor: "1h", maxWait: "1s" } as const
        const { get } = RaftCache.cached({ ...options, load: () => results.shift()! })
        const steps = [["n1", 0], ["n1", 2_500], ["c1", 100], ["c1", 1_200]] as const
        const calls = steps.map(([process, millis]) => Effect.delay(on(process, get(1)), millis))
        expect(yield* Effect.all(calls)).toEqual([1, 1, 1, 3])
        expect(warnings).toEqual([expect.stringContaining("has not returned within maxWait")])
      })
  )

  scenario(
    "pauses its refreshes after a failure, which onError and a metric show",
    () =>
      Effect.gen(function*() {
        const errors: Array<unknown> = []
        const options = { prefix: "rates:", ttl: 10, staleFor: "1h" } as const
        yield* on("n1", RaftCache.cached({ ...options, load: numbered().load }).get(1))
        const onError = (error: unknown) => Effect.sync(() => errors.push(error))
        const { get } = RaftCache.cached({ ...options, load: () => Effect.fail("down"), onError })
        expect(yield* on("c1", Effect.repeat(Effect.delay(get(1), 50), { times: 30 }))).toBe(1)
        expect(errors).toEqual(["down", "down"])
        const metric = (yield* Metric.snapshot).find(({ attributes, id }) =>
          id === "raftcache_cached_load_errors_total" && attributes?.["prefix"] === "rates:"
        )
        expect(metric?.state).toMatchObject({ count: 2 })
      })
  )
})

describe("getOrSet", () => {
  const { getOrSet } = RaftCache
  const forty = <A, E>(call: Effect.Effect<A, E, RaftCache.RaftCache>) =>
    on("c1", Effect.all(Effect.replicate(Effect.result(call), 40), atOnce))

  scenario("does not let callers fail one after the other", () =>
    Effect.gen(function*() {
      const failing = Effect.delay(Effect.fail("down"), 1_000)
      const calls = forty(getOrSet("a", failing, { ttl: "1m", maxWait: "1s" }))
      expect(yield* millisOf(calls)).toBeLessThan(3_200)
    }))

  scenario(
    "nor wait for the timeouts of all others if the cluster goes away",
    () =>
      Effect.gen(function*() {
        const slow = Effect.delay(Effect.succeed("1"), "1 hour")
        yield* Effect.forkChild(on("n1", getOrSet("a", slow, { ttl: "1m" })))
        yield* Effect.forkChild(Effect.delay(ClusterTest.partition("c1"), 500))
        const calls = forty(getOrSet("a", slow, { ttl: "1m", maxWait: "1s" }))
        expect(yield* millisOf(Effect.delay(calls, 100))).toBeLessThan(12_000)
      })
  )

  scenario("warns of a refresh that hangs", (warnings) =>
    Effect.gen(function*() {
      for (const make of [Effect.succeed("old"), Effect.never]) {
        expect(yield* on("c1", getOrSet("a", make, { ttl: "1s", staleFor: "1h" }))).toBe("old")
        yield* Effect.sleep("6 seconds")
      }
      expect(warnings).toEqual([expect.stringContaining("has not returned within maxWait")])
    }))

  scenario("computes again if two computations hang", () =>
    Effect.gen(function*() {
      let runs = 0
      const make = Effect.suspend(() =>
        Effect.delay(Effect.succeed("1"), ++runs > 2 ? 0 : "1 hour")
      )
      const call = getOrSet("a", make, { ttl: "1m", maxWait: "1s" })
      expect(yield* millisOf(on("n1", Effect.raceAll([call, call, call])))).toBeLessThan(6_200)
    }))

  scenario(
    "replaces a lower version, and shares the computation for a higher one",
    (warnings) =>
      Effect.gen(function*() {
        const source = numbered()
        const of = (version: number) =>
          RaftCache.collection(Schema.Number, { prefix: "p:", version })
        yield* on("n1", of(1).set("a", 0))
        yield* forty(of(2).getOrSet("a", source.load()))
        expect([source.loads, warnings]).toEqual([1, []])
        yield* forty(of(1).getOrSet("a", source.load()))
        expect(source.loads).toBeLessThanOrEqual(3)
        expect(warnings).toEqual([expect.stringMatching(/"p:a" cannot be decoded.*version 2/)])
        expect(yield* on("n1", of(2).get("a"))).toEqual(Option.some(1))
      })
  )

  scenario(
    "warns of a refresh that fails, and refreshes after staleFor was shortened",
    (warnings) =>
      Effect.gen(function*() {
        yield* on("c1", getOrSet("a", Effect.succeed("old"), { ttl: 200, staleFor: "1d" }))
        const thrice = (make: Effect.Effect<string, string>) =>
          on(
            "c1",
            Effect.repeat(
              Effect.delay(getOrSet("a", make, { ttl: () => 200, staleFor: "1h" }), 100),
              { times: 2 }
            )
          )
        expect(yield* thrice(Effect.fail("expired"))).toBe("old")
        expect(warnings).toEqual([expect.stringMatching(/"a" could not be refreshed.*expired/)])
        expect(yield* thrice(Effect.succeed("new"))).toBe("new")
      })
  )
})
