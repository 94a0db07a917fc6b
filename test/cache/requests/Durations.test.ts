/** Calls, options and adapters read the same durations. */
import { Duration, Effect, Logger, Option } from "effect"
import { describe, expect, it } from "vitest"
import { KeyvStore } from "../../../src/adapters/keyv/index.ts"
import { nextCache } from "../../../src/adapters/next/index.ts"
import { SessionStore } from "../../../src/adapters/session/index.ts"
import * as Durations from "../../../src/api/Durations.ts"
import { Lease, RaftCache } from "../../../src/index.ts"
import { connect, json, openMemory } from "../../../src/promise/index.ts"
import { simulate } from "../../../src/testing/promise/index.ts"

const MILLIS = 300_000

describe("the parser", () => {
  const units = ["nano", "micro", "milli", "second", "minute", "hour", "day", "week"] as const

  it.each<[Duration.Input]>([
    ...units.flatMap((unit): Array<[Duration.Input]> => [[`1 ${unit}`], [`-25 ${unit}s`]]),
    ["1.1 seconds"],
    ["Infinity"],
    ["-Infinity"],
    [1_500_000n],
    [[2, 500_000]],
    [{ weeks: 1, days: 1, hours: 1, minutes: 1, seconds: 1, milliseconds: 1, microseconds: 1 }],
    [Duration.minutes(5)],
    [Duration.nanos(1_500_000n)],
    [Duration.zero],
    [Duration.infinity],
    [Duration.negativeInfinity],
    [Temporal.Duration.from("P1W2DT3H4M5.006S")],
    [Temporal.Duration.from("PT0S")]
  ])("reads input %# as Effect does", (input) => {
    expect(Durations.toMillis(input)).toBe(Duration.toMillis(Duration.fromInputUnsafe(input)))
  })

  it.each<[unknown]>([
    [Temporal.Duration.from({ months: 1 })],
    [Temporal.Duration.from({ years: 1, days: 1 })],
    [Temporal.Now.instant()],
    [new Date(0)],
    [{ minute: 5 }],
    [{ minutes: "5" }],
    [{ toString: 5 }],
    [{}],
    [[NaN, 0]],
    [[1]],
    ["1 month"],
    ["3600"],
    ["-5m"],
    [""],
    [null],
    [true]
  ])("refuses input %#, which is no fixed time", (input) => {
    expect(Durations.toMillis(input)).toBeNaN()
  })
})

it("a duration in months does not delete the key", async () => {
  await using cache = await openMemory()
  await expect(cache.set("a", "1", { ttl: Temporal.Duration.from({ months: 1 }) }))
    .rejects.toThrow("Pass the duration in days")
})

describe.each<[string, unknown]>([
  ["milliseconds", MILLIS],
  ["a short text", "5m"],
  ["a long text", "5 minutes"],
  ["a duration of Effect", Duration.minutes(5)],
  ["a Temporal.Duration", Temporal.Duration.from({ minutes: 5 })]
])("%s", (_, given) => {
  const time = given as number

  it("is read by calls with promises, and by the adapters", async () => {
    await using cache = await openMemory({ now: () => 1_000_000 })
    await cache.set("set", "1", { ttl: time, timeout: time })
    await cache.collection(json(), { prefix: "cart:", ttl: time }).set("a", 1)
    await cache.getOrSet("page", () => "1", { ttl: time, maxWait: time })
    await cache.lease.hold("lock", () => {}, { ttl: time, maxWait: time })
    await new SessionStore(cache, { ttl: time }).set("a", { cookie: {} })
    await new KeyvStore(cache).set("a", "1", time)
    nextCache(cache, { maxWait: time })
    const keys = await cache.command(["KEYS", "*"], { as: "strings" })
    expect(await Promise.all(keys.map((key) => cache.ttl(key)))).toEqual(Array(5).fill(MILLIS))
  })

  it("is read by calls with Effect", () =>
    Effect.gen(function*() {
      yield* RaftCache.setIfAbsent("a", "1", { ttl: time })
      const options = { ttl: time, staleFor: time, maxWait: time, retryAfter: time }
      yield* RaftCache.cached({ prefix: "row:", ...options, load: Effect.succeed }).get(1)
      yield* Lease.hold("lock", () => Effect.void, { maxWait: time })
      expect(Option.isSome(yield* RaftCache.ttl("a"))).toBe(true)
    }).pipe(
      RaftCache.withRequestOptions({ timeout: time }),
      Effect.provide([RaftCache.layerMemory, Logger.layer([])]),
      Effect.runPromise
    ))
})

it("a client and a simulation take a Temporal.Duration", async () => {
  const time = Temporal.Duration.from({ seconds: 2 })
  await simulate({ nodes: 1, timeLimit: Temporal.Duration.from("PT1M") }, async (cluster) => {
    await using cache = await connect({
      at: cluster.url,
      requestTimeout: time,
      near: { maxAge: time }
    })
    await cache.set("a", "1", { ttl: time })
    await cluster.sleep(Temporal.Duration.from("PT4S"))
    expect(await cache.get("a")).toBeUndefined()
  })
})
