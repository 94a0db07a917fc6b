import { promisify } from "node:util"
import { afterAll, beforeEach, expect, it, vi } from "vitest"
import { SessionStore } from "../../src/adapters/session/index.ts"
import { openMemory } from "../../src/promise/index.ts"

const MINUTE_MILLIS = 60_000

const cache = await openMemory()
afterAll(() => cache.close())

const store = new SessionStore(cache)
beforeEach(() => store.clear())

const cookieFor = (millis: number) => ({
  originalMaxAge: millis,
  expires: new Date(Date.now() + millis)
})

const minutesOf = async (id: string) =>
  Math.round(Number(await cache.command(["PTTL", `sess:${id}`])) / MINUTE_MILLIS)

const load = async (id: string) => (await store.get<Record<string, unknown>>(id))!

it("lists, counts and clears its sessions, and no other key", async () => {
  await cache.set("session", "kept")
  for (const id of ["a", "b"]) await store.set(id, { user: id })
  expect((await store.ids()).sort()).toEqual(["a", "b"])
  expect(await promisify(store.length).call(store)).toBe(2)
  expect(await store.all()).toContainEqual({ id: "b", user: "b" })
  await store.clear()
  expect([await store.length(), await cache.get("session")]).toEqual([0, "kept"])
})

it("keeps a session as long as its cookie, or else for a day", async () => {
  await store.set("day", { cookie: {} })
  await store.set("short", { cookie: cookieFor(5 * MINUTE_MILLIS) })
  await store.set("over", { cookie: cookieFor(-1) })
  expect([await minutesOf("day"), await minutesOf("short")]).toEqual([24 * 60, 5])
  expect(await store.get("over")).toBeNull()
  await store.touch("short", { cookie: cookieFor(30 * MINUTE_MILLIS) })
  expect(await minutesOf("short")).toBe(30)
})

/** A touch renews the key, and leaves the stored `expires` as it is. */
const touched = async (leftMillis: number, fields = {}) => {
  const cookie = { ...cookieFor(leftMillis), originalMaxAge: 30 * MINUTE_MILLIS }
  await cache.set("sess:a", JSON.stringify({ cookie, ...fields }), { ttl: 20 * MINUTE_MILLIS })
}

it.each([[-1, 0], [MINUTE_MILLIS, 0], [-1, 5e6]])(
  "a save keeps the TTL of a touch, with an old expires in %i ms and %i bytes",
  async (leftMillis, bytes) => {
    await touched(leftMillis, { text: "x".repeat(bytes) })
    const all = [await load("a"), await load("a"), await load("a")]
    const save = (at: number) => store.set("a", Object.assign(all[at]!, { [at]: 1 }))
    await save(0)
    expect(await minutesOf("a")).toBe(20)
    await Promise.all([
      save(1),
      store.touch("a", { cookie: cookieFor(9 * MINUTE_MILLIS) }),
      save(2)
    ])
    expect([await minutesOf("a"), await load("a")]).toMatchObject([9, { 0: 1, 1: 1, 2: 1 }])
  }
)

it.each([-1, MINUTE_MILLIS])(
  "a touch keeps the TTL, unless the request has changed the expires in %i ms",
  async (leftMillis) => {
    await touched(leftMillis)
    // The sessions of Express have this method.
    const session = Object.assign(await load("a"), { resetMaxAge: () => {} })
    await store.touch("a", session)
    expect(await minutesOf("a")).toBe(20)
    Object.assign(session.cookie as object, { expires: cookieFor(5 * MINUTE_MILLIS).expires })
    await store.touch("a", session)
    expect(await minutesOf("a")).toBe(5)
  }
)

it("a touch renews a session whose cookie has no expiry", async () => {
  await touched(0, { cookie: { expires: null } })
  await store.touch("a", await load("a"))
  expect(await minutesOf("a")).toBe(24 * 60)
})

it("a past expires ends a session, also if another request has changed its lifetime", async () => {
  await touched(MINUTE_MILLIS)
  const [one, other] = [await load("a"), await load("a")]
  await store.set("a", Object.assign(one, { cookie: cookieFor(60 * MINUTE_MILLIS) }))
  // Fastify leaves `originalMaxAge` as it is.
  Object.assign(other.cookie as object, { expires: new Date(0) })
  await store.set("a", other)
  expect(await load("a")).toBeNull()
})

it("neither a save nor a touch brings back a session that was destroyed", async () => {
  await store.set("a", { user: "ann" })
  const loaded = await load("a")
  await store.destroy("a")
  await store.set("a", Object.assign(loaded, { seen: true }))
  await store.touch("a", loaded)
  expect(await store.get("a")).toBeNull()
})

it("merges what concurrent requests have added, changed and deleted", async () => {
  await store.set("a", { user: "ann", cart: [1], hint: "x" })
  const [one, other] = [await load("a"), await load("a")]
  const cart = one.cart as Array<number>
  cart.push(2)
  delete other.hint
  other.theme = "dark"
  await Promise.all([store.set("a", one), store.set("a", other)])
  expect(await store.get("a")).toEqual({ user: "ann", cart: [1, 2], theme: "dark" })
})

it("calls that nobody awaits take effect in their order", async () => {
  await store.set("a", { step: 0 })
  const session = await load("a")
  const save = (step: number) => void store.set("a", Object.assign(session, { step }))
  const seen = [load("a"), (save(1), load("a")), (save(0), load("a")), (save(2), load("a"))]
  void store.destroy("a")
  seen.push(load("a"), (save(3), load("a")))
  expect(await Promise.all(seen)).toEqual([...[0, 1, 0, 2].map((step) => ({ step })), null, null])
})

it("a save is one request, also after a touch, and those that wait for it are one more", async () => {
  const { command, getEntry } = cache
  const spies = {
    command: vi.fn<typeof command>(command),
    getEntry: vi.fn<typeof getEntry>(getEntry)
  }
  const own = new SessionStore({ ...cache, ...spies } as typeof cache)
  await own.set("a", {})
  const all = await Promise.all(Array.from({ length: 100 }, () => own.get<object>("a")))
  await store.touch("a", {})
  await Promise.all(all.map((session, at) => own.set("a", Object.assign(session!, { [at]: 1 }))))
  expect([spies.command.mock.calls.length, spies.getEntry.mock.calls.length]).toEqual([2, 0])
  expect(Object.keys(await load("a"))).toHaveLength(100)
})

/** A store whose reads reach the cache only after `release`. */
const withSlowReads = () => {
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  const get: typeof cache.get = (key, options) =>
    key === "sess:a" ? released.then(() => cache.get(key, options)) : cache.get(key, options)
  return { own: new SessionStore({ ...cache, get } as typeof cache), release }
}

it("a slow read neither delays the save of its session, nor sees it", async () => {
  await store.set("a", { step: 0 })
  const get = vi.fn<typeof cache.get>(cache.get)
  const own = new SessionStore({ ...cache, get } as typeof cache)
  const session = (await own.get<object>("a"))!
  get.mockReturnValueOnce(new Promise(() => {}))
  const read = own.get("a")
  void own.set("a", Object.assign(session, { step: 1 }))
  // Writes take effect in their order, so the save has had its turn after these.
  for (const id of ["b", "c"]) await own.set(id, {})
  expect(await load("a")).toEqual({ step: 1 })
  expect(await read).toEqual({ step: 0 })
})

it.each(["destroy", "set"])("a slow read does not see a later %s", async (method) => {
  await store.set("a", { step: 0 })
  const { own, release } = withSlowReads()
  const read = own.get("a")
  // Meanwhile the store renews its table of the sessions that have calls.
  for (let count = 0; count < 1_000; count++) await own.get("other")
  const written = method === "set" ? own.set("a", { step: 1 }) : own.destroy("a")
  await own.set("other", {})
  release()
  expect([await read, await written]).toEqual([{ step: 0 }, undefined])
})

it("a session that one store has loaded is new to another store", async () => {
  await store.set("a", { user: "ann" })
  const [session, other] = [await load("a"), new SessionStore(cache, { prefix: "other:" })]
  await other.set("a", session)
  await store.destroy("a")
  await store.set("a", session)
  expect([await other.get("a"), await store.get("a")]).toEqual([{ user: "ann" }, null])
  expect(Reflect.ownKeys(session)).toEqual(["user"])
})

it("a second save does not bring back a frozen session that was destroyed", async () => {
  const session = Object.freeze({ user: "ann" })
  await store.set("a", session)
  await store.destroy("a")
  await store.set("a", session)
  expect(await store.get("a")).toBeNull()
})

it("a save that is refused fails no other call, and the next save has its changes", async () => {
  await store.set("a", {})
  const [first, long, last] = [await load("a"), await load("a"), await load("a")]
  const results = await Promise.allSettled([
    store.set("a", Object.assign(first, { first: 1 })),
    store.set("a", Object.assign(long, { kept: 1, text: "x".repeat(9e6) })),
    store.set("a", Object.assign(last, { last: 1 }))
  ])
  expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected", "fulfilled"])
  await store.set("a", Object.assign(long, { text: "" }))
  expect(await load("a")).toEqual({ first: 1, kept: 1, text: "", last: 1 })
})

it.each([
  ["too long to be sent twice", JSON.stringify({ text: "x".repeat(5e6) })],
  ["no UTF-8", Buffer.from(`{"text":"\xe4"}`, "latin1")]
])("saves a session that is %s, and ends it with its cookie", async (_, stored) => {
  await cache.set("sess:a", stored)
  await store.set("a", Object.assign(await load("a"), { seen: true }))
  expect((await load("a")).seen).toBe(true)
  await store.set("a", Object.assign(await load("a"), { cookie: cookieFor(-1) }))
  expect(await load("a")).toBeNull()
})

it("refuses what is no cache, and a wrong option", () => {
  expect(() => new SessionStore({ client: cache } as never)).toThrow(
    /expected the cache that connect/
  )
  expect(() => new SessionStore(cache, { client: 1 } as never)).toThrow(/no option client/)
  expect(() => new SessionStore(cache, { ttl: "1 month" } as never)).toThrow(/Pass milliseconds/)
})

it("refuses the cache of a version whose internals differ", () => {
  const old = { [Symbol.for("raftcache/internals")]: { patient: () => old } }
  expect(() => new SessionStore(old as never)).toThrow(/of this version of raftcache/)
})

it("gives its callback the error of a cache that could not be opened", async () => {
  const closed = new SessionStore(Promise.reject(new Error("no cluster")))
  await expect(promisify(closed.get).call(closed, "a")).rejects.toThrow("no cluster")
})
