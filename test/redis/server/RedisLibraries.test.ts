/**
 * Client libraries can read the list of commands, as they read that of Redis.
 */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Redis } from "ioredis"
import { Redis as Redis5 } from "ioredis-5"
import { createClient } from "redis"
import { createClient as createClient5 } from "redis-5"
import * as Commands from "../../../src/redis/commands/Commands.ts"
import { serve } from "../FakeServer.ts"

/** The library by version. The tests use only what all versions have. */
const nodeRedis = [
  ["5", createClient5 as unknown as typeof createClient],
  ["6", createClient]
] as const
const ioredis = [["5", Redis5 as unknown as typeof Redis], ["6", Redis]] as const

const names = Commands.all.map(({ name }) => name).toSorted()

describe("COMMAND", () => {
  it.live.each(nodeRedis)(
    "is understood by node-redis %s, in RESP2 and RESP3",
    ([, create]) =>
      Effect.gen(function*() {
        const { where } = yield* serve()
        for (const RESP of [2, 3] as const) {
          yield* Effect.promise(async () => {
            const client = create({ socket: where, RESP })
            await client.connect()
            const all = await client.command()
            expect(all.map(({ name }) => name).toSorted()).toEqual(names)
            const [rename, nothing] = await client.commandInfo(["rename", "nope"])
            expect(nothing).toBeNull()
            expect(rename).toMatchObject({
              name: "rename",
              arity: 3,
              firstKeyIndex: 1,
              lastKeyIndex: 2,
              step: 1
            })
            expect([...rename!.flags]).toEqual(["write"])
            expect([...rename!.categories]).toEqual(["@keyspace", "@write", "@slow"])
            expect(await client.commandCount()).toBe(names.length)
            expect(await client.commandGetKeys(["MSET", "a", "1", "b", "2"])).toEqual(["a", "b"])
            expect(await client.commandList({ FILTERBY: { type: "PATTERN", value: "hset*" } }))
              .toEqual(["hset", "hsetnx", "hsetex"])
            client.destroy()
          })
        }
      })
  )

  it.live.each(ioredis)(
    "is understood by ioredis %s",
    ([, Client]) =>
      Effect.gen(function*() {
        const { where } = yield* serve()
        yield* Effect.promise(async () => {
          const client = new Client({ ...where })
          const all = await client.call("COMMAND") as ReadonlyArray<ReadonlyArray<unknown>>
          expect(all.map(([name]) => name).toSorted()).toEqual(names)
          const docs = await client.command("DOCS", "get") as ReadonlyArray<unknown>
          expect(docs[0]).toBe("get")
          client.disconnect()
        })
      })
  )
})
