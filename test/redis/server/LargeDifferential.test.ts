/**
 * Sends requests about many keys, fields or bytes to a real Redis 7.0 and to this server, and
 * compares the replies. Redis returns keys and the fields of a large hash in an arbitrary order, so
 * the test ignores the order of such lists.
 */
import { afterAll, beforeAll, describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import type * as Net from "node:net"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import * as RedisPair from "../conversations/RedisPair.ts"
import { RawClient, request } from "../RawClient.ts"

type Words = ReadonlyArray<string>

const COUNT = 3_000

const all = (name: (at: number) => string): Words =>
  Array.from({ length: COUNT }, (_, at) => name(at))

const draw = PseudoRandom.from(7)
const text = (length: number): string => Array.from({ length }, () => "abcdefgh"[draw(8)]).join("")

const setup: ReadonlyArray<Words> = [
  ["FLUSHALL"],
  ["MSET", ...all((at) => `key:${at}`).flatMap((key) => [key, `value of ${key}`])],
  ["HSET", "hash", ...all((at) => `field:${at}`).flatMap((field) => [field, `value of ${field}`])],
  ["SET", "a", text(1_200)],
  ["SET", "b", text(1_300)],
  ["SET", "bits", text(200_000)]
]

const requests: ReadonlyArray<Words> = [
  ["KEYS", "*"],
  ["KEYS", "key:[1-3]*?7"],
  ["DBSIZE"],
  ["EXISTS", ...all((at) => `key:${2 * at}`)],
  ["TOUCH", ...all((at) => `key:${2 * at}`)],
  ["MGET", ...all((at) => `key:${2 * at}`)],
  ["HMGET", "hash", ...all((at) => `field:${2 * at}`)],
  ["HGETALL", "hash"],
  ["HKEYS", "hash"],
  ["HVALS", "hash"],
  ["HRANDFIELD", "hash", String(COUNT), "WITHVALUES"],
  ["LCS", "a", "b"],
  ["LCS", "a", "b", "LEN"],
  ["LCS", "a", "b", "IDX", "MINMATCHLEN", "3", "WITHMATCHLEN"],
  ["BITCOUNT", "bits"],
  ["BITCOUNT", "bits", "77", "-700", "BIT"]
]

/** Commands that return lists with a defined order. */
const ORDERED = ["MGET", "HMGET", "LCS"]

describe.skipIf(!RedisPair.isInstalled)("a large request, compared with Redis", () => {
  const scope = Scope.makeUnsafe()
  let pair: RedisPair.RedisPair

  const ask = async (where: Net.NetConnectOpts, ...words: ReadonlyArray<Words>) => {
    const client = await RawClient.connect(where)
    client.send([...words, ["QUIT"]].map((one) => request(...one)).join(""))
    return client.ended()
  }

  beforeAll(async () => {
    pair = await Effect.runPromise(Scope.provide(RedisPair.make, scope))
    for (const where of [pair.ours, pair.theirs]) await ask(where, ...setup)
  })

  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  const isOrdered = ([name]: Words): boolean => ORDERED.includes(name!)

  it.each(requests.map((words) => [words.slice(0, 3).join(" "), words] as const))(
    "%s",
    async (_, words) => {
      for (const protocol of ["2", "3"]) {
        const [ours, theirs] = await Promise.all(
          [pair.ours, pair.theirs].map(async (where) => {
            const lines = (await ask(where, ["HELLO", protocol], words)).split("\r\n")
            const reply = lines.slice(lines.indexOf("modules") + 2)
            return isOrdered(words) ? reply : reply.sort()
          })
        )
        expect(ours).toEqual(theirs)
        expect(ours!.length).toBeGreaterThan(1)
      }
    }
  )
})
