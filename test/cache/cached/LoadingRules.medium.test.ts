/** The rules of `cached` (docs/caching.md), for drawn schedules on a sound, simulated cluster. */
import { describe, expect, it } from "@effect/vitest"
import { Array, Clock, Effect, Fiber, Latch, Option } from "effect"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { REVALIDATION_LOADS, SPARE_LOADS } from "../../../src/cache/cached/loader/Revalidations.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as ClusterTest from "../../../src/testing/effect/ClusterTest.ts"

const { on } = ClusterTest
const atOnce = { concurrency: "unbounded" } as const

const PROCESSES = ["c1", "c2", "n1", "n2"]
const MAX_WAIT = 400

/** More than the requests of one call take. */
const REQUESTS = 100

const draw = PseudoRandom.from(88)
const oneOf = <A>(all: ReadonlyArray<A>): A => all[draw(all.length)]!

const anywhere = <A, E>(afterMillis: number, call: Effect.Effect<A, E, RaftCache.RaftCache>) =>
  Effect.delay(on(oneOf(PROCESSES), call), afterMillis)

let caches = 0

/** A new cache. Every other one loads in batches. */
const cacheOf = <Id, A, E>(
  load: (id: Id) => Effect.Effect<A, E, RaftCache.RaftCache>,
  more: Partial<RaftCache.CachedOptions<Id, A, E, RaftCache.RaftCache, undefined>> = {}
) =>
  RaftCache.cached<Id, A, E, RaftCache.RaftCache>({
    prefix: `p${++caches}:`,
    ttl: "1h",
    maxWait: MAX_WAIT,
    onError: () => {},
    load,
    loadMany: caches % 2 === 0
      ? (ids: Array<Id>) =>
        Effect.map(Effect.forEach(ids, load, atOnce), (all) => new Map(Array.zip(ids, all)))
      : undefined,
    ...more
  })

const rule = (
  name: string,
  rounds: number,
  round: Effect.Effect<void, unknown, ClusterTest.ClusterTest>
) =>
  it(`${name}`, () => {
    const started = Effect.forEach(PROCESSES, (each) => on(each, RaftCache.deleteMany(["a"])))
    const test = Effect.andThen(started, Effect.repeat(round, { times: rounds - 1 }))
    return ClusterTest.run({ clients: 2 }, test)
  })

describe("progress", () => {
  rule(
    "loads that are older than maxWait hold up no later caller",
    12,
    Effect.gen(function*() {
      let isHanging = true
      const { get, refresh } = cacheOf(() => isHanging ? Effect.never : Effect.succeed("tea"))
      for (let hung = draw(3); hung >= 0; hung--) {
        yield* Effect.forkChild(anywhere(0, oneOf([get, refresh])(1)))
        yield* Effect.sleep(MAX_WAIT + REQUESTS)
      }
      isHanging = false
      const abortable = Effect.timeoutOption(oneOf([get, refresh])(1), REQUESTS)
      expect(yield* anywhere(0, abortable)).toEqual(Option.some("tea"))
    })
  )

  rule(
    "a load that is only slow is stored",
    6,
    Effect.gen(function*() {
      const results = [Effect.delay(Effect.succeed("slow"), 3 * MAX_WAIT)]
      const { get } = cacheOf(() => results.shift() ?? Effect.never, { tags: () => ["a"] })
      yield* Effect.forkChild(anywhere(REQUESTS + draw(2 * MAX_WAIT), get(1)))
      yield* anywhere(0, get(1))
      expect(yield* anywhere(0, Effect.timeout(get(1), REQUESTS))).toBe("slow")
    })
  )
})

describe("few loads", () => {
  rule(
    "a key is loaded once, however the loads of others have ended",
    12,
    Effect.gen(function*() {
      const others = [Effect.succeed(new WeakMap()), Effect.fail("down"), Effect.never, Effect.void]
      let loads = 0
      const counted = Effect.suspend(() => Effect.delay(Effect.succeed(++loads), REQUESTS))
      const { get } = cacheOf<number, unknown, string>((id) => others[id] ?? counted)
      const other = () => Effect.ignore(Effect.timeout(get(draw(others.length)), 2 * MAX_WAIT))
      yield* Effect.forEach(PROCESSES, (each) => on(each, other()), atOnce)
      yield* Effect.all(Array.makeBy(8, () => anywhere(draw(REQUESTS), get(9))), atOnce)
      expect(loads).toBe(1)
    })
  )

  rule(
    "also if loads ask for it",
    1,
    Effect.gen(function*() {
      let loads = 0
      const load = (id: string): Effect.Effect<unknown, unknown, RaftCache.RaftCache> =>
        id === "root" ? Effect.delay(Effect.succeed(++loads), REQUESTS) : get("root")
      const { get } = cacheOf(load, { loadMany: undefined })
      yield* Effect.forEach(PROCESSES, (each) => on(each, get(each)), atOnce)
      expect(loads).toBe(1)
    })
  )

  rule(
    "refreshes in the background are bounded, and go on beside hung ones",
    2,
    on(
      "c1",
      Effect.gen(function*() {
        const ids = Array.range(1, 2 * REVALIDATION_LOADS)
        const source = yield* Latch.make(true)
        let loads = 0
        const load = () => Effect.suspend(() => (loads++, source.await))
        const { get, getMany } = cacheOf(load, { ttl: 1, staleFor: "1h" })
        const loadsOfPass = Effect.gen(function*() {
          loads = 0
          yield* Effect.sleep(MAX_WAIT)
          yield* Effect.forEach(ids, get, atOnce)
          yield* Effect.sleep(REQUESTS)
          return loads
        })
        yield* getMany(ids)
        yield* source.close
        expect([yield* loadsOfPass, yield* loadsOfPass]).toEqual([REVALIDATION_LOADS, SPARE_LOADS])
        yield* source.open
        yield* Effect.delay(source.close, REQUESTS)
        expect(yield* loadsOfPass).toBe(REVALIDATION_LOADS)
      })
    )
  )
})

describe("a key holds the value of its own id", () => {
  interface Id {
    page: number
  }
  const key = ({ page }: Id) => page

  rule(
    "whenever callers change theirs",
    12,
    Effect.gen(function*() {
      const load = (id: Id) => {
        const read = Effect.suspend(() => id.page === 9 ? Effect.fail(9) : Effect.succeed(id.page))
        return Effect.tap(Effect.delay(read, draw(20)), Effect.sleep(draw(20)))
      }
      const { get, refresh } = cacheOf(load, { key, ttl: 20, staleFor: oneOf([0, 1_000]) })
      const fickle = Effect.gen(function*() {
        const id = { page: 1 }
        const call = yield* Effect.forkChild(oneOf([get, get, refresh])(id))
        yield* Effect.sleep(1 + draw(30))
        id.page = oneOf([2, 9])
        yield* Fiber.await(call)
      })
      const steady = Effect.map(get({ page: 1 }), (page) => expect(page).toBe(1))
      yield* Effect.all(
        Array.makeBy(30, () => anywhere(draw(300), oneOf([fickle, steady]))),
        atOnce
      )
    })
  )

  rule(
    "callers of a load that edits its id are told, and do not queue",
    2,
    Effect.gen(function*() {
      const errors: Array<unknown> = []
      const load = (id: Id) => Effect.delay(Effect.sync(() => id.page++), REQUESTS)
      const { get } = cacheOf(load, { key, onError: (error) => errors.push(`${error}`) })
      const calls = Effect.all(Array.makeBy(10, () => get({ page: 1 })), atOnce)
      expect(yield* anywhere(0, Effect.timeout(calls, 3 * REQUESTS))).toEqual(
        Array.replicate(1, 10)
      )
      expect(errors[0]).toMatch(/the id object was mutated/)
    })
  )
})

describe("refresh wins", () => {
  /** Returns the time at which it began. */
  const taking = (millis: number) => Effect.tap(Clock.currentTimeMillis, Effect.sleep(millis))

  rule(
    "no later get has an older value",
    16,
    Effect.gen(function*() {
      const { get, refresh } = cacheOf(() => taking(draw(3 * MAX_WAIT)), {
        tags: () => [oneOf(["a", "b"])]
      })
      const checked = Effect.gen(function*() {
        const began = yield* Clock.currentTimeMillis
        yield* anywhere(0, refresh(1))
        expect(yield* anywhere(oneOf([0, MAX_WAIT]), get(1))).toBeGreaterThanOrEqual(began)
      })
      const steps = Array.makeBy(3, () => [
        Effect.delay(checked, draw(4 * MAX_WAIT)),
        anywhere(draw(MAX_WAIT), get(1)),
        anywhere(draw(6 * MAX_WAIT), RaftCache.invalidateTags(["a"]))
      ])
      yield* Effect.all(steps.flat(), atOnce)
    })
  )

  rule(
    "of two that overlap, the later one stays stored",
    8,
    Effect.gen(function*() {
      const results = [taking(3 * MAX_WAIT), taking(oneOf([0, 3 * MAX_WAIT]))]
      const { get, refresh } = cacheOf(() => results.shift() ?? Effect.succeed(0))
      const both = [anywhere(0, refresh(1)), anywhere(REQUESTS, refresh(1))]
      const [, later] = yield* Effect.all(both, atOnce)
      expect(yield* anywhere(0, get(1))).toBe(later)
    })
  )
})
