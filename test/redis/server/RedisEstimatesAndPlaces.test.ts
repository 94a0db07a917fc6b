/**
 * Compares HyperLogLogs and geo searches with a real Redis, on more data than random conversations
 * have. RAFTCACHE_REDIS_ROUNDS sets the number of rounds, each with another seed.
 */
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { runs } from "../../Long.ts"
import { Rng } from "../../raft/Rng.ts"
import type { Words } from "../conversations/Conversation.ts"
import { alone, withBoth } from "../conversations/Conversation.ts"
import * as RedisPair from "../conversations/RedisPair.ts"

const ROUNDS = Number(process.env["RAFTCACHE_REDIS_ROUNDS"] ?? runs(4))

const seeds = Array.from({ length: ROUNDS }, (_, seed) => seed)

const times = <A>(length: number, make: (at: number) => A): Array<A> =>
  Array.from({ length }, (_, at) => make(at))

describe.skipIf(!RedisPair.isInstalled)("compared with Redis", () => {
  const scope = Scope.makeUnsafe()
  let pair: RedisPair.RedisPair

  beforeAll(async () => {
    pair = await Effect.runPromise(Scope.provide(RedisPair.make, scope))
  })

  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  const agree = async (requests: ReadonlyArray<Words>): Promise<void> => {
    const { ours, theirs } = await withBoth(pair, alone(...requests))
    for (const [at, words] of requests.entries()) {
      assert.equal(ours.replies[at]!.raw, theirs.replies[at]!.raw, words.slice(0, 16).join(" "))
    }
  }

  it.each(seeds)("a HyperLogLog has the same bytes and count as it grows: %d", (seed) => {
    const rng = new Rng(seed)
    const element = () => String(rng.below(1e9)).padEnd(rng.below(26), "\u00ff")
    // PFCOUNT of one key would change its bytes in Redis.
    const shown = (key: string) => [["GET", key], ["PFCOUNT", key, "absent"]]
    return agree([1, 20, 300, 300, 600, 200, 3_000].flatMap((count) => [
      ...["a", "b"].flatMap((key) => [["PFADD", key, ...times(count, element)], ...shown(key)]),
      ["PFMERGE", "all", "a"],
      ["PFMERGE", `both${count}`, "a", "b"],
      ...shown("all"),
      ...shown(`both${count}`)
    ]))
  })

  it("a HyperLogLog joins runs of equal registers in the same way", () =>
    // The registers have the value 1, but for every fifth, so that most elements split a run.
    agree([
      ["SET", "a", `HYLL\u0001${"\0".repeat(11)}${"\u0083\0".repeat(1_200)}\u0068\u008f`],
      ...times(8, (round) => [
        ["PFADD", "a", ...times(60, (at) => `${round} ${at}`)],
        ["GET", "a"]
      ]).flat()
    ]))

  it.each(seeds)("a search finds the same members in the same order: %d", (seed) => {
    const rng = new Rng(seed)
    const around = (middle: number, reach: number) => middle + reach * (rng.below(2e9) / 1e9 - 1)
    const spread = [200, 0.5, 20, 0.001][seed % 4]!
    const [east, north] = [rng.pick([13, 180, -70, 0]), rng.pick([0, 52, -67, 85])]
    const position = () => [
      String((around(east, spread) + 540) % 360 - 180),
      String(85 - Math.abs(85 - Math.abs(around(north, spread)) % 170) * rng.pick([1, 1, 1, 2]))
    ]
    const length = () => String(around(1, 1) * spread * rng.pick([1, 10, 100]))
    const member = () => `m${rng.below(300)}`
    const search = (): Words => [
      "GEOSEARCH",
      "g",
      ...rng.pick([["FROMLONLAT", ...position()], ["FROMMEMBER", member()]]),
      ...rng.pick([["BYRADIUS", length()], ["BYBOX", length(), length()]]),
      rng.pick(["km", "mi"]),
      ...rng.pick([[], ["ASC"], ["DESC"]]),
      ...rng.pick([[], ["COUNT", "9"], ["COUNT", "9", "ANY"]]),
      ...rng.pick([[], ["WITHDIST"], ["WITHHASH", "WITHCOORD"]])
    ]
    return agree([
      ["GEOADD", "g", ...times(300, (at) => [...position(), `m${at}`]).flat()],
      ["GEOHASH", "g", ...times(50, member)],
      ...times(50, () => ["GEODIST", "g", member(), member(), rng.pick(["m", "ft"])]),
      ...times(60, search)
    ])
  })

  it("a score that is no position is read in the same way", () => {
    const scores = "-1 -0.5 1.5 1e16 9e18 1e19 2e19 -1e17 -1e19 inf -inf".split(" ")
    return agree(scores.flatMap((score) => [
      ["ZADD", "z", score, "m", "7", "n"],
      ["GEOPOS", "z", "m"],
      ["GEOHASH", "z", "m"],
      ["GEORADIUSBYMEMBER", "z", "m", "inf", "km", "WITHHASH", "WITHDIST"]
    ]))
  })
})
