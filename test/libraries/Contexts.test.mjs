/**
 * `cached` in the contexts of cls-hooked. Unlike an `AsyncLocalStorage`, it keeps the active
 * context in a callback that has none, and keeps each context until its resources are destroyed.
 */
import { setImmediate } from "node:timers/promises"
import { connect, openMemory } from "raftcache/promise"
import { afterAll, beforeAll, expect, it } from "vitest"
import { collect } from "../Garbage.ts"
import { cleanUp, Cluster } from "../process/Cluster.ts"
import { namespaceOfTest } from "./ClsHooked.mjs"
import { closing, until } from "./Failover.mjs"

let at

beforeAll(async () => {
  const [node] = (await Cluster.start({ size: 1 })).nodes
  await node.raised()
  at = `127.0.0.1:${node.redisPort}`
})

afterAll(cleanUp)

it("a context that runPromise has left active reaches no later load", async () => {
  const context = namespaceOfTest()
  const cache = closing(await connect(at))
  const load = () => context.get("transaction") ?? "visitor"
  const callers = cache.cached({ prefix: "later:", ttl: "1h", load })
  // The visitor's promises are made before the context, and so has none.
  const ended = Promise.withResolvers()
  const visits = ended.promise.then(() => setImmediate()).then(() => callers.getMany([1, 2, 3]))
  const checkout = async () => {
    context.set("transaction", "checkout")
    await callers.get(0)
  }
  void setImmediate().then(() => context.runPromise(checkout)).then(ended.resolve)
  expect(await visits).toEqual(["visitor", "visitor", "visitor"])
})

it.each(["a client", "a cache in memory"])(
  "with %s, a visitor's load never runs in the context of another caller",
  async (kind) => {
    const context = namespaceOfTest()
    const cache = closing(await (kind === "a client" ? connect(at) : openMemory()))
    const callers = cache.cached({
      prefix: "caller:",
      ttl: "1h",
      load: () => context.get("transaction") ?? "visitor",
      inTransaction: () => context.get("transaction") !== undefined
    })
    let isOpen = true
    const checkout = context.runAndReturn(async () => {
      context.set("transaction", "checkout")
      // oxlint-disable-next-line no-unmodified-loop-condition -- the visitor ends the loop
      while (isOpen) await Promise.all([callers.get("shipping"), setImmediate()])
    })
    const seen = new Set()
    for (let id = 0; id < 200; id++) {
      await setImmediate()
      expect(context.get("transaction")).toBeUndefined()
      seen.add(await callers.get(id))
    }
    isOpen = false
    await checkout
    expect([...seen]).toEqual(["visitor"])
  }
)

it("a hit does not keep the context of its request", async () => {
  const REQUESTS = 1_000
  // The client's timers and its socket may each keep the context of one request.
  const KEPT_LIMIT = 10

  const context = namespaceOfTest()
  const cache = closing(await connect(at))
  const products = cache.cached({ prefix: "product:", ttl: "1h", load: (id) => ({ id }) })
  await products.get(7)

  const bodies = []
  const request = () =>
    context.runAndReturn(() => {
      bodies.push(new WeakRef(context.set("body", {})))
      return products.get(7)
    })
  for (let count = 0; count < REQUESTS; count++) await request()

  const kept = () => bodies.filter((body) => body.deref() !== undefined).length
  await until(() => {
    collect()
    return kept() <= KEPT_LIMIT
  }, () => `${kept()} of ${REQUESTS} contexts are kept`)
})
