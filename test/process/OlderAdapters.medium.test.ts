/**
 * The data folders and the backup of 96e9922a. They have batches of `cached`, sessions, keys of
 * Keyv, and transactions that were undone. The keys `s:` were written before a snapshot, which n2
 * lacks, and `l:` after it. n3 was killed. `machine` is a folder of `openMachine`.
 */
import { afterEach, assert, expect, it } from "@effect/vitest"
import { Schema } from "effect"
import { cpSync, readFileSync } from "node:fs"
import { KeyvStore } from "../../src/adapters/keyv/index.ts"
import { SessionStore } from "../../src/adapters/session/index.ts"
import { connect, json, openMachine } from "../../src/promise/index.ts"
import type { Node } from "./Cluster.ts"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import type { Held } from "./ReleasedFolders.ts"
import { pathOf, testDataOf } from "./ReleasedFolders.ts"

const COMMIT = "96e9922a"

const held: Held = [
  ["DBSIZE", 190],
  ["MGET s:caught s:edited l:caught l:edited last", ["2", "2", "1", "1", "write"]],
  ...["s", "l"].flatMap((part): Held => [
    [`MGET ${part}:text ${part}:copied1`, ["kept", "kept"]],
    [`LRANGE ${part}:list 0 -1`, ["a", "b"]],
    [`LRANGE ${part}:sorted1 0 -1`, ["a"]],
    [`SMEMBERS ${part}:diff1`, ["a"]],
    [`HGETALL ${part}:hash`, ["f", "v"]]
  ]),
  ["PEXPIRETIME sess:bob", 4_070_995_235_487]
]

/** What a loading cache returns if it finds no valid value. */
const MISS = "miss"

const OPTIONS = { requestTimeout: "1 minute", log: () => {} } as const

class Money {
  readonly cents: bigint

  constructor(cents: bigint) {
    this.cents = cents
  }
}

const types = {
  Money: {
    class: Money,
    encode: ({ cents }: Money) => cents,
    decode: (cents: bigint) => new Money(cents)
  }
}

const rowOf = (id: number, round: number) => ({
  id,
  round,
  price: new Money(BigInt(id - 1)),
  at: new Date(1e12)
})

const same = assert.deepStrictEqual<unknown>

const assertCached = async ({ redisPort }: Node): Promise<void> => {
  const cache = await connect({ ...OPTIONS, at: `127.0.0.1:${redisPort}` })
  const options = { ttl: 0, ifUnavailable: "fail", load: (): unknown => MISS } as const
  const find = (prefix: string, ids: ReadonlyArray<number | string>, more = {}) =>
    cache.cached({ ...options, prefix, ...more }).getMany(ids)
  const tagged = { tags: () => [], types }
  try {
    for (const part of ["s:", "l:"]) {
      // Row 1 was refreshed, row 4 is invalid, and row 9 was not found.
      same(await find(`${part}row:`, [1, 7, 4, 8, 9], tagged), [
        rowOf(1, 1),
        rowOf(7, 0),
        MISS,
        null,
        undefined
      ])
      const key = (id: string) => id.split("|")
      same(await find(`${part}größe:`, ["a:b|c", "5%|7"], { key }), ["a:b|c", "5%|7"])
      same(await find(`${part}plain:inner:`, [1], { schema: json() }), [{ id: 1 }])
      same(await find(`${part}part:`, [2, 3], tagged), [MISS, 3])
      same(await find(`${part}cleared:`, [1]), [MISS])
      same(await find(`${part}cleared:not:`, [1]), [1])
    }
    // Two processes shared the first claim while the snapshot was taken.
    same(await find("shared:", ["across", "after"]), ["cy", "cy"])
    same(await find("tagged:", [100, 101], tagged), [100, 101])
    await cache.invalidateTags(["s:absent"])
    same(await find("s:row:", [7, 8, 9], tagged), [rowOf(7, 0), MISS, MISS])
    expect(await new SessionStore(cache).get("ann")).toMatchObject({ user: "Änn", cart: [1, 2] })
    const keyv = Object.assign(new KeyvStore(cache), { namespace: "größe:1" })
    same(await keyv.get("größe:1:b:c"), `{"value":[1],"expires":4102444800000}`)
  } finally {
    await cache.close()
  }
}

afterEach(cleanUp)

testDataOf(COMMIT, held, assertCached)

it(`the state machine of ${COMMIT} replays each command with its index, time and version`, async () => {
  const data = temporaryFolder()
  cpSync(pathOf(COMMIT, "machine"), data, { recursive: true })
  const [port] = await freePorts(1)
  const seats = await openMachine(
    {
      name: "seats",
      version: 2,
      command: Schema.toStandardSchemaV1(
        Schema.Struct({ guest: Schema.String, seat: Schema.String })
      ),
      part: Schema.toStandardSchemaV1(Schema.Tuple([Schema.String, Schema.ObjectKeyword])),
      initial: {} as Record<string, object>,
      apply: (all, { guest, seat }, { index, now, version }) => {
        if (guest === "") throw new Error("no guest")
        const holder = all[seat] ?? { guest, index, now, version }
        return [{ ...all, [seat]: holder }, holder]
      },
      snapshot: (all) => Object.entries(all),
      restore: (parts) => Object.fromEntries(parts)
    },
    { ...OPTIONS, id: "n1", peers: `n1=127.0.0.1:${port}`, data }
  )
  try {
    same(
      await seats.read((all) => all),
      JSON.parse(readFileSync(pathOf(COMMIT, "machine-expected"), "utf8"))
    )
    assert.include(await seats.submit({ guest: "new", seat: "3a" }), { guest: "new", version: 2 })
  } finally {
    await seats.close()
  }
})
