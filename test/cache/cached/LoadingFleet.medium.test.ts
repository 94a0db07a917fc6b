/** `cached` in many processes and through outages, in simulated time. */
import { describe, expect, it } from "@effect/vitest"
import { Array, Clock, Duration, Effect, Fiber, Redacted, Schema } from "effect"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as ClusterTest from "../../../src/testing/effect/ClusterTest.ts"

const { on } = ClusterTest
const atOnce = { concurrency: "unbounded" } as const

const CLIENTS = Array.makeBy(7, (at) => `c${at + 1}`)

const scenario = (
  name: string,
  clients: number,
  test: Effect.Effect<void, unknown, ClusterTest.ClusterTest>
) =>
  it(`${name}`, () => {
    const started = Effect.forEach(
      CLIENTS.slice(0, clients),
      (client) => on(client, RaftCache.deleteMany(["a"]))
    )
    return ClusterTest.run({ clients }, Effect.andThen(started, test))
  })

describe("ten processes wait for three loads in a row at most", () => {
  const LOAD_MILLIS = 400
  const cases = {
    "if the tag is invalidated all the time": { meanwhile: () => RaftCache.invalidateTags(["a"]) },
    "if the key is": { meanwhile: () => RaftCache.deleteMany(["p:1"]) },
    "if the ttl is 0": { ttl: 0 },
    "if the source fails": { result: Effect.fail("down") },
    "if the value cannot be stored": { result: Effect.succeed(new WeakMap()) }
  }
  for (const [name, given] of Object.entries(cases)) {
    const { meanwhile = () => Effect.void, result = Effect.succeed(1), ttl = 60_000 } = given as {
      meanwhile?: () => Effect.Effect<unknown, unknown, RaftCache.RaftCache>
      result?: Effect.Effect<unknown, string>
      ttl?: number
    }
    const load = () => Effect.delay(result, LOAD_MILLIS)
    const { get } = RaftCache.cached({
      prefix: "p:",
      ttl,
      load,
      tags: () => ["a"],
      onError: () => {}
    })
    scenario(
      name,
      CLIENTS.length,
      Effect.gen(function*() {
        yield* Effect.forkChild(
          on("n1", Effect.forever(Effect.delay(meanwhile(), LOAD_MILLIS / 2)))
        )
        const calls = ["n1", "n2", "n3", ...CLIENTS].map((each) => on(each, Effect.result(get(1))))
        const [time] = yield* Effect.timed(Effect.all(calls, atOnce))
        expect(Duration.toMillis(time)).toBeLessThan(3.5 * LOAD_MILLIS)
      })
    )
  }
})

describe("an invalidation that fails is repeated, and its process takes no hit meanwhile", () => {
  const ways = {
    invalidate: ({ invalidate }: RaftCache.LoadingCache<number, string>) => invalidate(1),
    invalidateMany: ({ invalidateMany }: RaftCache.LoadingCache<number, string>) =>
      invalidateMany([2, 1]),
    invalidateTags: () => RaftCache.invalidateTags(["a"]),
    clear: ({ clear }: RaftCache.LoadingCache<number, string>) => clear()
  }
  for (const [name, way] of Object.entries(ways)) {
    for (const process of ["c1", "n1"]) {
      scenario(
        `${name} in ${process}`,
        1,
        Effect.gen(function*() {
          let source = "old"
          const names = RaftCache.cached({
            prefix: "p:",
            ttl: "1h",
            load: (_id: number) => Effect.sync(() => source),
            tags: () => ["a"],
            onError: () => {}
          })
          yield* on(process, names.get(1))
          yield* ClusterTest.partition(process)
          yield* Effect.sleep("10 seconds")
          source = "new"
          yield* Effect.flip(on(process, way(names)))
          yield* Effect.forkChild(Effect.delay(ClusterTest.heal, 100))
          const seen = yield* on(
            process,
            Effect.replicateEffect(Effect.delay(names.get(1), 7), 900)
          )
          expect([new Set(seen), yield* on("n2", names.get(1))]).toEqual([new Set(["new"]), "new"])
        })
      )
    }
  }

  scenario(
    "also one that is interrupted",
    1,
    Effect.gen(function*() {
      const times = RaftCache.cached({
        prefix: "p:",
        ttl: "1h",
        load: () => Clock.currentTimeMillis
      })
      const first = yield* on("c1", times.get(1))
      yield* on("c1", Effect.timeoutOption(times.clear(), 0))
      expect(yield* Effect.delay(on("n1", times.get(1)), 1_000)).toBeGreaterThan(first)
    })
  )
})

scenario(
  "a batch that asks for its own ids, or for those of another process, waits for neither",
  2,
  Effect.gen(function*() {
    const parents: Record<number, number> = { 2: 1, 3: 4, 5: 2 }
    const depthOf = (id: number): Effect.Effect<number, unknown, RaftCache.RaftCache> =>
      id in parents
        ? Effect.map(depths.get(parents[id]!), (depth) => depth! + 1)
        : Effect.succeed(0)
    const depths = RaftCache.cached({
      prefix: "p:",
      ttl: "1h",
      loadMany: (ids: Array<number>) =>
        Effect.map(
          Effect.delay(Effect.forEach(ids, depthOf), 10),
          (all) => new Map(Array.zip(ids, all))
        )
    })
    const calls = [on("c1", depths.getMany([1, 2, 3])), on("c2", depths.getMany([4, 5]))]
    expect(yield* Effect.timeout(Effect.all(calls, atOnce), 1_000)).toEqual([[0, 1, 1], [0, 2]])
  })
)

describe("at a source that hangs, few loads stay open", () => {
  const hanging = (first: Effect.Effect<number>) => {
    const source = { loads: 0, open: 0, most: 0 }
    const hang = Effect.acquireUseRelease(
      Effect.sync(() => source.most = Math.max(source.most, ++source.open)),
      () => Effect.never,
      () => Effect.sync(() => source.open--)
    )
    const load = () => Effect.suspend(() => source.loads++ === 0 ? first : hang)
    const options = { prefix: "p:", ttl: 10, staleFor: "1h", maxWait: 100 } as const
    return { source, ...RaftCache.cached({ ...options, load, onError: () => {} }) }
  }

  scenario(
    "for callers that come and go",
    1,
    Effect.gen(function*() {
      const { get, source } = hanging(Effect.never)
      const caller = Effect.delay(Effect.forkChild(Effect.timeoutOption(get(1), 150)), 40)
      yield* on("c1", Effect.flatMap(Effect.replicateEffect(caller, 100), Fiber.joinAll))
      yield* Effect.sleep(100)
      expect(source.loads).toBeGreaterThan(20)
      expect([source.most <= 3, source.open]).toEqual([true, 0])
    })
  )

  scenario(
    "for a stale value",
    1,
    Effect.gen(function*() {
      const { get, source } = hanging(Effect.succeed(1))
      yield* on("c1", Effect.replicateEffect(Effect.delay(get(1), 40), 100))
      expect(source.loads).toBeGreaterThan(20)
      expect(source.most).toBeLessThanOrEqual(3)
    })
  )
})

scenario(
  "a secret is no id, but the option key can name it",
  0,
  on(
    "n1",
    Effect.gen(function*() {
      class Login extends Schema.Class<Login>("Login")({ token: Schema.Redacted(Schema.String) }) {}
      const token = Redacted.make("secret")
      const options = {
        prefix: "p:",
        ttl: "1h",
        load: (_id: unknown) => Effect.succeed(1)
      } as const
      const refused = [token, new Login({ token })].flatMap((id) => [
        RaftCache.cached(options).get(id),
        RaftCache.cached({ ...options, key: (each) => [1, each as object] }).invalidate(id),
        RaftCache.invalidateTags([id as never]),
        RaftCache.collection(Schema.Number, { prefix: "c:" }).get(id as never)
      ])
      for (const call of refused as Array<Effect.Effect<unknown, Error, RaftCache.RaftCache>>) {
        expect((yield* Effect.flip(call)).message).toMatch(/Redacted/)
      }
      const lengths = RaftCache.cached({
        prefix: "p:",
        ttl: "1h",
        key: (id: Redacted.Redacted) => Redacted.value(id).length,
        load: (id) => Effect.succeed(id === token ? { length: 6 } : undefined),
        tags: ({ length }) => [`${length}`]
      })
      expect(yield* lengths.getMany([token, Redacted.make("")])).toEqual([{ length: 6 }, undefined])
    })
  )
)
