import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { createHook } from "node:async_hooks"
import { afterEach, beforeEach } from "vitest"
import type { RaftCache, Schema } from "../../src/promise/index.ts"
import { open, openMemory } from "../../src/promise/index.ts"
import { check, user } from "../entrypoints/Contexts.ts"
import { freePort } from "../live/tcp/RawPeer.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"

const numbers = (validated: () => void): Schema<number> => ({
  "~standard": {
    version: 1,
    vendor: "test",
    validate: (value) => {
      validated()
      return { value }
    }
  }
})

describe("a function runs in the context of its caller", () => {
  let cache: RaftCache
  let now = 0
  beforeEach(async () => void (cache = await user.run("opener", openMemory, { now: () => now })))
  afterEach(() => cache.close())

  it("in getOrSet, also after it has waited for a caller that failed", () =>
    check(["make", "ttl"], async (name, here) => {
      const fail = () => {
        here("make")
        throw new Error("no database")
      }
      await cache.getOrSet("shared", fail, { ttl: 1_000 }).catch(() => {})
      await cache.getOrSet(name, () => name, { ttl: () => (here("ttl"), 1_000) })
    }))

  it("in a refresh in the background", async () => {
    const options = { ttl: 1_000, staleFor: "1 hour" } as const
    await check(["first"], (name, here) => cache.getOrSet(name, () => (here("first"), ""), options))
    now += 2_000
    await check(
      ["refresh"],
      (name, here) =>
        new Promise<void>((resolve) =>
          void cache.getOrSet(name, () => (here("refresh"), resolve(), ""), options)
        )
    )
  })

  it("in transactions and schemas, also when they are repeated after a conflict", async () => {
    await cache.collection(numbers(() => {}), { prefix: "n:" }).set("shared", 0)
    await check(["transaction", "modify", "schema"], async (name, here) => {
      await cache.transaction((tx) => (here("transaction"), tx.set("a", `${tx.get("a")}${name}`)))
      const counts = cache.collection(numbers(() => here("schema")), { prefix: "n:" })
      await counts.modify("shared", (count) => (here("modify"), count + 1))
      await counts.get("shared")
    })
  })

  it("under a lease that another caller has released", () =>
    check(["hold", "singleton"], async (_, here) => {
      await cache.lease.hold("desk", () => here("hold"))
      await cache.lease.singleton("desk", () => here("singleton"))
    }))

  it("in the schemas of streams", () =>
    check(["message", "change"], async (name, here) => {
      const news = await cache.messages.channel(name, numbers(() => here("message"))).subscribe()
      const counts = cache.collection(numbers(() => here("change")), { prefix: name })
      const changes = counts.changes({ after: 0 })[Symbol.asyncIterator]()
      while ((await changes.next()).value._tag !== "Synced");
      const received = Promise.all([news.next(), changes.next()])
      await user.run("writer", async () => {
        await cache.messages.channel(name).publish("1")
        await cache.collection(numbers(() => {}), { prefix: name }).set("a", 1)
      })
      await received
      await Promise.all([news.close(), changes.return?.()])
    }))
})

it.live("the timers, sockets and log of a node have nobody's context", () =>
  Effect.gen(function*() {
    const data = yield* temporaryFolder
    const peers = `n1=127.0.0.1:${yield* freePort}`
    const redis = { port: yield* freePort }
    const contexts = new Map<string, Set<string | undefined>>()
    const note = (what: string) => void contexts.getOrInsert(what, new Set()).add(user.getStore())
    const hook = createHook({
      init: (_, type) => ["Immediate", "TCPSERVERWRAP", "Timeout"].includes(type) && note(type)
    })
    yield* Effect.promise(async () => {
      hook.enable()
      const log = () => note("log")
      const cache = await user.run("opener", open, { id: "n1", peers, data, redis, log })
      await user.run("ann", () => cache.set("a", "1", { ttl: "1 hour" }))
      // Wait for the feature level first: the timer of that wait would be the caller's own.
      await cache.getOrSet("a", () => "1", { ttl: 0 })
      const held = await user.run("bob", () => cache.lease.acquire("desk"))
      hook.disable()
      await held.release()
      await cache.close()
    }).pipe(Effect.ensuring(Effect.sync(() => hook.disable())))
    const nobody = new Set([undefined])
    assert.deepStrictEqual(
      Object.fromEntries(contexts),
      { Immediate: nobody, TCPSERVERWRAP: nobody, Timeout: nobody, log: nobody }
    )
  }))
