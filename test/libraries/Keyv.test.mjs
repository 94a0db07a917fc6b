/** `raftcache/keyv` under Keyv's own suite, under Keyv 5 and 6, and in a service of NestJS. */
import keyvSuite, { keyvIteratorTests } from "@keyv/test-suite"
import { CACHE_MANAGER, CacheModule } from "@nestjs/cache-manager"
import { Controller, Get, Inject, Module, Param } from "@nestjs/common"
import { NestFactory } from "@nestjs/core"
import { Keyv } from "keyv"
import { Keyv as Keyv5 } from "keyv-5"
import { KeyvStore } from "raftcache/keyv"
import { connect, openMemory } from "raftcache/promise"
import * as vitest from "vitest"
import { closing, sharedCluster } from "./Failover.mjs"

const { afterAll, describe, expect, it } = vitest

const start = sharedCluster()

const memory = openMemory()
afterAll(async () => (await memory).close())

describe("the suite of Keyv 5", () => {
  for (const suite of [keyvSuite, keyvIteratorTests]) {
    suite(vitest, Keyv5, () => new KeyvStore(memory))
  }
})

describe.each([["5", Keyv5], ["6", Keyv]])("Keyv %s", (version, Made) => {
  const open = (namespace) =>
    new Made({ store: new KeyvStore(memory, { prefix: `v${version}:` }), namespace })

  it("keeps namespaces apart, also if one begins with another", async () => {
    const all = ["a", "a:b", undefined].map(open)
    await Promise.all(all.map((keyv, at) => keyv.set("b:c", at)))
    await all[0].clear()
    expect(await Promise.all(all.map((keyv) => keyv.get("b:c")))).toEqual([undefined, 1, 2])
    await all[2].clear()
    expect(await all[1].hasMany(["b:c", "d"])).toEqual([true, false])
  })

  it("tells which keys of deleteMany existed, in the form of its version", async () => {
    const keyv = open("codes")
    await keyv.set("valid", 1)
    const redeem = () => keyv.deleteMany(["made up", "valid", "valid"])
    expect(await Promise.all([redeem(), redeem()]))
      .toEqual(version === "5" ? [true, false] : [[false, true, false], [false, false, false]])
  })

  it("treats a negative TTL as Keyv's own store does", async () => {
    const outcomeOf = async (keyv) => {
      await keyv.set("a", "old")
      await keyv.set("a", 1, -5_000)
      await keyv.setMany([{ key: "b", value: 1, ttl: -1 }, { key: "c", value: 1, ttl: 0 }])
      return await keyv.hasMany(["a", "b", "c"])
    }
    expect(await outcomeOf(open("negative"))).toEqual(await outcomeOf(new Made()))
  })

  it("gives the cluster the TTL, and takes long lists", async () => {
    const keyv = open("lists")
    const keys = Array.from({ length: 3_000 }, (_each, at) => `${at}`)
    const value = "x".repeat(4_000)
    await keyv.setMany(keys.map((key) => ({ key, value, ttl: 600_000 })))
    expect(await keyv.getMany(keys)).toEqual(keys.map(() => value))
    const listed = []
    for await (const [key] of keyv.iterator()) listed.push(key)
    expect(listed.toSorted()).toEqual(keys.toSorted())
    const cache = await memory
    const { value: stored } = await cache.keys.withPrefix(`v${version}:lists:`).next()
    expect(await cache.ttl(stored)).toBeLessThanOrEqual(600_000)
    await keyv.deleteMany(keys)
    expect(await cache.keys.size(`v${version}:lists:`)).toBe(0)
  })
})

it("a service of NestJS keeps its cache when the leader is killed", async () => {
  const cluster = await start()
  const at = cluster.connection.sentinels.map(({ host, port }) => `${host}:${port}`)
  const cache = closing(await connect({ at, near: {}, requestTimeout: "1m", log: () => {} }))
  let loads = 0

  // Plain JavaScript has no decorators, so they are called.
  class Products {
    constructor(manager) {
      this.manager = manager
    }

    find(id) {
      return this.manager.wrap(id, () => ({ id, load: ++loads }))
    }
  }
  Controller()(Products)
  Inject(CACHE_MANAGER)(Products, undefined, 0)
  Get(":id")(
    Products.prototype,
    "find",
    Object.getOwnPropertyDescriptor(Products.prototype, "find")
  )
  Param("id")(Products.prototype, "find", 0)
  // oxlint-disable-next-line no-extraneous-class -- a module of NestJS is nothing but its decorator
  class Shop {}
  const caching = CacheModule.register({
    stores: [new Keyv({ store: new KeyvStore(cache) })],
    ttl: 600_000
  })
  Module({ imports: [caching], controllers: [Products] })(Shop)

  const app = closing(
    await NestFactory.create(Shop, { logger: false, forceCloseConnections: true }).then((made) => ({
      made,
      close: () => made.close()
    }))
  )
  await app.made.listen(0, "127.0.0.1")
  const ask = async (id) => (await fetch(`${await app.made.getUrl()}/${id}`)).json()
  const { acknowledged } = await cluster.throughKill(ask)
  for (const id of acknowledged) expect((await ask(id)).id).toBe(`${id}`)
  expect(loads).toBe(acknowledged.size)
})
