/** A leader holds writes back until eviction has made room for them (docs/adr/0012-memory.md). */
import { describe, expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import * as Command from "../../src/contract/Command.ts"
import * as Eviction from "../../src/kv/store/Eviction.ts"
import type { Store } from "../../src/kv/store/Store.ts"
import { unappliedBytes } from "../../src/node/LeaderBatch.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, set, told, until } from "./TestCluster.ts"

const LIMIT_BYTES = 100_000

const VALUE = `[1,"json",0,null,"p:",7]\n`.padEnd(200)

const times = <A>(length: number, make: (at: number) => A): Array<A> =>
  Array.from({ length }, (_, at) => make(at))

const report = (id: number | string, share: number) =>
  set(`report:${id}`, "y".repeat(share * LIMIT_BYTES))

const ofMachine = (store: Store) => {
  store.shares = { ...store.shares, keysBytes: LIMIT_BYTES }
}

const withMemory = (memory: Partial<Store["memory"]>) => (store: Store) => {
  store.memory = { ...store.memory, ...memory }
}

/** A cluster that is full of values of `cached`. One entry evicts about 1% of them. */
const start = (...limits: Array<(store: Store) => void>) =>
  Effect.gen(function*() {
    const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 1)
    const leader = yield* elapse(cluster.leader)
    const follower = cluster.ids.find((id) => id !== leader)!
    const send = (id: string, commands: ReadonlyArray<Uint8Array>) =>
      Effect.forEach(commands, (each) => Effect.map(cluster.write(id, each), told), {
        concurrency: "unbounded"
      })
    const value = (at: number) =>
      Command.encodeCall(Command.words("set", `p:${at}`, VALUE, "px", "3600000"))
    yield* elapse(send(leader, times(340, value)))
    for (const store of cluster.ids.map(cluster.store)) {
      Object.assign(store, { limits: { ...store.limits, evictions: 3 } })
      for (const limit of limits) limit(store)
    }
    const store = cluster.store(leader)
    yield* until(() => store.limitBytes > 0 && store.usedBytes <= LIMIT_BYTES)
    expect(store.usedBytes).toBeGreaterThan(0.9 * LIMIT_BYTES)
    /** Returns the outcome of a write, and how long it took. */
    const timed = (id: string, command: Uint8Array) =>
      Effect.gen(function*() {
        const began = yield* Clock.currentTimeMillis
        const [outcome] = yield* send(id, [command])
        return { outcome, millis: (yield* Clock.currentTimeMillis) - began }
      })
    /** Overfills the store and slows the network, so that eviction takes some seconds. */
    const overfill = Effect.suspend(() => {
      cluster.hub.setFaults({ delayMinMillis: 30, delayMaxMillis: 30 })
      return send(leader, [report("large", 0.8)])
    })
    return { follower, hub: cluster.hub, leader, overfill, send, store, timed }
  })

describe.each([
  ["the share of the machine", [ofMachine]],
  ["--max-memory", [withMemory({ limitBytes: LIMIT_BYTES })]],
  ["the share, under allkeys-lru", [ofMachine, withMemory({ policy: "allkeys-lru" })]],
  ["the share, under volatile-ttl", [ofMachine, withMemory({ policy: "volatile-ttl" })]]
])("at the limit of %s, no write is refused", (_, limits) => {
  it.effect("of reports that are sent one by one", () =>
    Effect.gen(function*() {
      const { leader, send } = yield* start(...limits)
      const one = (at: number) => send(leader, [report(at, 0.04)])
      expect(yield* elapse(Effect.all(times(16, one)))).toEqual(times(16, () => ["Ok"]))
    }))

  it.effect("of pipelines of large and short writes, at the leader and at a follower", () =>
    Effect.gen(function*() {
      const { follower, leader, send } = yield* start(...limits)
      const pipeline = (id: string) =>
        send(id, [report(id, 0.2), ...times(100, (at) => set(`${id}:${at}`, "{}"))])
      const both = Effect.all([pipeline(leader), pipeline(follower)], { concurrency: 2 })
      expect(new Set((yield* elapse(both)).flat())).toEqual(new Set(["Ok"]))
    }))
})

describe.each([0, 0.95])("with --evictable, and other keys in %d of the limit, a flood", (kept) => {
  it.effect.each([0.002, 0.02])(
    "of values of %d stays near it, and no write fails",
    (share) =>
      Effect.gen(function*() {
        const limits = withMemory({ limitBytes: LIMIT_BYTES, evictable: ["page:*"] })
        const { follower, leader, send, store } = yield* start(limits)
        yield* elapse(send(leader, [report("kept", kept)]))
        yield* until(() => store.usedBytes <= LIMIT_BYTES)
        let mostBytes = 0
        const notified = () => mostBytes = Math.max(mostBytes, store.usedBytes)
        store.listeners.add({ notified, published: () => {} })
        const value = "x".repeat(share * LIMIT_BYTES)
        const page = (at: number) =>
          Command.encodeCall(Command.words("set", `page:${at}`, value, "px", "3600000"))
        const flood = [...times(0.8 / share, page), set("session", "{}")]
        const both = Effect.all([send(leader, flood), send(follower, flood)], { concurrency: 2 })
        expect(new Set((yield* elapse(both)).flat())).toEqual(new Set(["Ok"]))
        expect(mostBytes).toBeGreaterThan(LIMIT_BYTES)
        expect(mostBytes).toBeLessThan(1.15 * LIMIT_BYTES)
      })
  )
})

it.effect("the large writes of the leader take turns with the writes of a follower", () =>
  Effect.gen(function*() {
    const { follower, leader, send, store } = yield* start(ofMachine)
    const reports = yield* Effect.forkChild(send(leader, times(16, (at) => report(at, 0.04))))
    yield* elapse(Effect.gen(function*() {
      yield* send(follower, [set("session", "{}")])
      expect(store.ownKeys.size - store.ownKeys.ttls.size).toBeLessThan(8)
      yield* Fiber.join(reports)
    }))
  }))

it.effect("the writes of a follower get an outcome, although room comes only slowly", () =>
  Effect.gen(function*() {
    const { follower, hub, send } = yield* start(ofMachine)
    hub.setFaults({ delayMinMillis: 50, delayMaxMillis: 50 })
    const outcomes = yield* elapse(send(follower, times(16, (at) => report(at, 0.05))))
    expect(new Set(outcomes)).toEqual(new Set(["Ok", "Error"]))
  }))

it.effect("writes are not slowed down for a few values that could be evicted", () =>
  Effect.gen(function*() {
    const { leader, send, store } = yield* start(withMemory({ limitBytes: LIMIT_BYTES }))
    expect(Eviction.headroomOf(store)).toBeLessThan(Infinity)
    yield* elapse(Effect.all(times(19, (at) => send(leader, [report(at, 0.05)]))))
    yield* until(() => store.usedBytes <= LIMIT_BYTES)
    expect(store.ownKeys.ttls.reloadableCount).toBeGreaterThan(0)
    expect(Eviction.headroomOf(store)).toBe(Infinity)
  }))

it.effect("writes are refused at once if the other keys alone exceed the limit", () =>
  Effect.gen(function*() {
    const { leader, send, store, timed } = yield* start(ofMachine)
    const login = Effect.andThen(send(leader, [report(1, 1.2)]), timed(leader, set("a", "{}")))
    const { millis, outcome } = yield* elapse(login)
    expect([outcome, store.ownKeys.ttls.reloadableCount > 0]).toEqual(["Error", true])
    expect(millis).toBeLessThan(50)
  }))

describe.each(["leader", "follower"] as const)("while eviction is far behind, the %s", (role) => {
  it.effect("gets a refusal after two seconds, and the next one at once", () =>
    Effect.gen(function*() {
      const { overfill, timed, [role]: id } = yield* start(ofMachine)
      const login = timed(id, set("session", "{}"))
      const [, first, second] = yield* elapse(Effect.all([overfill, login, login]))
      expect([first.outcome, second.outcome]).toEqual(["Error", "Error"])
      expect(first.millis).toBeGreaterThan(1_900)
      expect(first.millis).toBeLessThan(2_200)
      expect(second.millis).toBeLessThan(200)
    }))

  const renewal = Command.encode({ _tag: "RenewLeases", process: 1, released: [] })
  const once = { _tag: "Once", client: 1, secret: "", sequence: 1, answered: 0 } as const

  it.effect.each(
    [
      ["a node", renewal],
      ["a client", Command.encode({ ...once, command: renewal })]
    ] as const
  )("renews the leases of %s within half a second", ([, command]) =>
    Effect.gen(function*() {
      const { overfill, timed, [role]: id } = yield* start(ofMachine)
      const writes = [set("before", "{}"), command, set("after", "{}")]
      const all = Effect.forEach(writes, (each) => timed(id, each), { concurrency: 3 })
      const [, renewed, after] = yield* elapse(Effect.andThen(overfill, all))
      // The rest is the time of the round trips.
      expect(renewed!.millis).toBeLessThan(750)
      expect(after!.millis).toBeGreaterThan(1_900)
    }))
})

it("a large entry counts in full after it has left the memory together with a short one", () => {
  const outline = [{ first: 1, last: 2, term: 1, bytes: 1_000 }]
  const log = { last: 2, outline, unloaded: 2 } as never
  expect([1, 2].map((applied) => unappliedBytes({ applied, log }))).toEqual([1_000, 0])
})
