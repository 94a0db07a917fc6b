/** Nested values of `cached` on a real node: with users, Redis clients, and the last release. */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import type { TestContext } from "vitest"
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest"
import * as Current from "../../src/promise/index.ts"
import { PASSWORD, textOf } from "../redis/acl/Guarded.ts"
import { cleanUp, Cluster, temporaryFolder } from "./Cluster.ts"
import * as ReleasedProgram from "./ReleasedProgram.ts"

afterEach(cleanUp)

const USERS = {
  default: "+@all ~* &*",
  shop: "+raft|link +get +set +del +scan ~price:* ~cart:*",
  reader: "+@all -del ~*"
}

const start = async (script?: string, ...flags: ReadonlyArray<string>) => {
  const users = join(temporaryFolder(), "users")
  writeFileSync(users, textOf(USERS))
  const [node] = (await Cluster.make({ size: 1, flags: ["--users", users, ...flags] })).nodes
  node!.script = script
  await node!.start()
  await node!.raised()
  const table = { euros: 5 }
  const onError = vi.fn<(error: unknown) => void>()
  /** The user "shop" has no permissions for tags, so its prices have none. */
  const shopOf = async ({ connect }: typeof Current, user: "default" | "shop" = "default") => {
    const at = `127.0.0.1:${node!.redisPort}`
    const cache = await connect({ at, user, password: PASSWORD, log: () => {} })
    onTestFinished(() => cache.close())
    const options = { ttl: "1h", onError } as const
    const tags = user === "shop" ? undefined : () => ["menu"]
    const prices = cache.cached({
      ...options,
      prefix: "price:",
      tags,
      load: (_id: number) => table.euros
    })
    const load = vi.fn<(id: number) => Promise<number>>((id) => prices.get(id))
    return { cache, prices, load, carts: cache.cached({ ...options, prefix: "cart:", load }) }
  }
  const redisOf = async (user: string) => {
    const client = await node!.connect()
    await client.send("AUTH", user, PASSWORD)
    return client
  }
  return { onError, redisOf, shopOf, table }
}

type Shop = Awaited<ReturnType<Awaited<ReturnType<typeof start>>["shopOf"]>>

const BY_ID: ReadonlyArray<(shop: Shop) => Promise<unknown>> = [
  ({ prices }) => prices.invalidate(1),
  ({ prices }) => prices.refresh(1),
  ({ prices }) => prices.clear(),
  ({ cache, prices }) => cache.databaseTransaction(() => prices.invalidate(1))
]

const released = async (context: TestContext) => {
  const { load, main } = await ReleasedProgram.build(context)
  return { main, client: load("raftcache/promise") as typeof Current }
}

it("a user needs no permissions for the implicit tags of its own keys", async () => {
  const { onError, shopOf, table } = await start()
  const shop = await shopOf(Current, "shop")
  for (const invalidate of BY_ID) {
    table.euros++
    await invalidate(shop)
    expect([await shop.carts.get(1), await shop.carts.get(1)]).toEqual([table.euros, table.euros])
  }
  expect([shop.load.mock.calls.length, onError.mock.calls]).toEqual([BY_ID.length, []])
  const foreign = shop.cache.cached({ prefix: "user:", ttl: "1h", load: String })
  await expect(foreign.invalidate(1)).rejects.toThrow("NOPERM")
  const tag = "raftcache:tag:user:1\ufdd0"
  await expect(shop.cache.command(["INVALIDATE", tag])).rejects.toThrow("NOPERM")
})

it("INVALIDATE of a Redis client needs the permissions of DEL, and no transaction", async () => {
  const { redisOf, shopOf, table } = await start()
  const { carts } = await shopOf(Current)
  const [shop, reader, all] = [
    await redisOf("shop"),
    await redisOf("reader"),
    await redisOf("default")
  ]
  await carts.get(1)
  table.euros = 6
  expect(JSON.stringify(await reader.send("INVALIDATE", "price:1"))).toMatch("NOPERM")
  expect(JSON.stringify(await shop.send("INVALIDATE", "user:1"))).toMatch("NOPERM")
  const [, queued] = await all.sendAll([["MULTI"], ["INVALIDATE", "price:1"], ["EXEC"]])
  expect(JSON.stringify(queued)).toMatch("not allowed inside a transaction")
  expect(await carts.get(1)).toBe(5)
  expect([await shop.send("INVALIDATE", "price:1"), await carts.get(1)]).toEqual([1, 6])
  for (const client of [shop, reader, all]) client.close()
})

describe("with the last release,", { timeout: 300_000 }, () => {
  it.for(["its node", "a node at its level"])(
    "%s follows tags, and invalidates as before",
    async (kind, context) => {
      const { main } = await released(context)
      const { onError, shopOf, table } = await (kind === "its node"
        ? start(main)
        : start(undefined, "--feature-level", `${ReleasedProgram.LEVEL}`))
      const [shop, narrow] = [await shopOf(Current), await shopOf(Current, "shop")]
      await shop.carts.get(1)
      table.euros++
      await shop.cache.invalidateTags(["menu"])
      expect(await shop.carts.get(1)).toBe(table.euros)
      await shop.prices.clear()
      for (const invalidate of BY_ID) {
        await narrow.prices.get(1)
        table.euros++
        await invalidate(narrow)
        expect(await narrow.prices.get(1)).toBe(table.euros)
      }
      await narrow.carts.get(2)
      await narrow.carts.get(2)
      expect([narrow.load.mock.calls.length, onError.mock.calls]).toEqual([1, []])
    }
  )

  it("its client reads nested values, sees their end, and ends them by tags", async (context) => {
    const { client } = await released(context)
    const { onError, shopOf, table } = await start()
    const [shop, old] = [await shopOf(Current), await shopOf(client)]
    await shop.carts.get(1)
    expect([await old.carts.get(1), old.load.mock.calls]).toEqual([5, []])
    table.euros = 6
    await old.cache.invalidateTags(["menu"])
    expect(await shop.carts.get(1)).toBe(6)
    table.euros = 7
    await shop.prices.invalidate(1)
    expect([await old.carts.get(1), await old.prices.refresh(1)]).toEqual([7, 7])
    expect(onError.mock.calls).toEqual([])
  })
})
