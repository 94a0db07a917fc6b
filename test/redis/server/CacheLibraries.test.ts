/**
 * Cache libraries that can use Redis work with this server, without an adapter of their own.
 */
import { assert, describe, it } from "@effect/vitest"
import KeyvRedis from "@keyv/redis"
import { Effect } from "effect"
import { Keyv } from "keyv"
import { createStorage } from "unstorage"
import redisDriver from "unstorage/drivers/redis"
import { serve } from "../FakeServer.ts"

describe("keyv", () => {
  it.live("keeps values of several namespaces, some with a TTL", () =>
    Effect.gen(function*() {
      const { node, where: { host, port } } = yield* serve()
      yield* Effect.promise(async () => {
        const store = () => new KeyvRedis(`redis://${host}:${port}`)
        const users = new Keyv({ store: store(), namespace: "users" })
        const others = new Keyv({ store: store(), namespace: "others" })
        await others.set("ann", "other")
        await users.set("ann", { age: 5 })
        await users.set("bob", [1], 60_000)
        assert.deepStrictEqual(await users.get("ann"), { age: 5 })
        assert.deepStrictEqual(await users.get(["bob", "eve"]), [[1], undefined])
        const withTtl = [...node.store.keys.all()].filter(({ hasTtl }) => hasTtl)
        assert.lengthOf(withTtl, 1)
        assert.include(withTtl[0]!.name, "bob")

        const found: Array<unknown> = []
        for await (const [key] of users.iterator()) found.push(key)
        assert.sameMembers(found, ["ann", "bob"])
        assert.deepStrictEqual([await users.delete("ann"), await users.has("ann")], [true, false])
        await users.clear()
        assert.isFalse(await users.has("bob"))
        assert.strictEqual(await others.get("ann"), "other")
        await Promise.all([users.disconnect(), others.disconnect()])
      })
    }))
})

describe("unstorage", () => {
  it.live("keeps items below a base, some with a TTL", () =>
    Effect.gen(function*() {
      const { node, where } = yield* serve()
      yield* Effect.promise(async () => {
        const storage = createStorage({ driver: redisDriver({ ...where, base: "app" }) })
        const others = createStorage({ driver: redisDriver({ ...where, base: "other" }) })
        await others.setItem("users:ann", "other")
        await storage.setItem("users:ann", { age: 5 })
        await storage.setItem("users:bob", "b", { ttl: 60 })
        assert.deepStrictEqual(await storage.getItem("users:ann"), { age: 5 })
        assert.isNull(await storage.getItem("users:eve"))
        const withTtl = [...node.store.keys.all()].filter(({ hasTtl }) => hasTtl)
        assert.deepStrictEqual(withTtl.map(({ name }) => String(name)), ["app:users:bob"])

        assert.sameMembers(await storage.getKeys("users"), ["users:ann", "users:bob"])
        await storage.removeItem("users:ann")
        assert.isFalse(await storage.hasItem("users:ann"))
        await storage.clear()
        assert.deepStrictEqual(await storage.getKeys(), [])
        assert.strictEqual(await others.getItem("users:ann"), "other")
        await Promise.all([storage.dispose(), others.dispose()])
      })
    }))
})
