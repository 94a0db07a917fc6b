/** Many calls of one process that change the same keys. */
import { Deferred, Effect, Option, Schema } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { Connection } from "../../src/connect/client/Connection.ts"
import { RaftCache as Effects } from "../../src/index.ts"
import type { RaftCache, Transaction } from "../../src/promise/index.ts"
import { connect, json, openMemory } from "../../src/promise/index.ts"
import type { Cluster } from "../../src/testing/promise/index.ts"
import { failing, simulate } from "../../src/testing/promise/index.ts"
import { serve } from "../entrypoints/Connected.ts"

const times = <A>(length: number, make: (at: number) => A): Array<A> =>
  Array.from({ length }, (_, at) => make(at))

const countersOf = (cache: RaftCache) => cache.collection(json<number>(), { prefix: "n:" })
const next = (count: number) => count + 1
const outcomeOf = (call: Promise<unknown>) => call.catch((error) => error.code ?? error)

describe.each([
  ["a node", openMemory],
  ["a client", async () => connect(await serve())]
])("the calls of modify at %s", (_, open) => {
  const start = async () => {
    const cache = await open()
    onTestFinished(cache.close)
    await countersOf(cache).set("a", 0, { ttl: "1h" })
    return { cache, counters: countersOf(cache) }
  }

  it("share few writes, keep their order, and keep the TTL", async () => {
    const { cache, counters } = await start()
    const before = await cache.set("mark", "")
    expect(await Promise.all(times(1_000, () => counters.modify("a", next))))
      .toEqual(times(1_000, next))
    expect(await cache.set("mark", "") - before).toBeLessThan(500)
    expect(await cache.ttl("n:a")).toBeLessThan(Infinity)
  })

  it("keep their own error and context", async () => {
    const { counters } = await start()
    const user = new AsyncLocalStorage<number>()
    const change = (count: number) => {
      if (user.getStore() === 2) throw "two"
      return user.getStore() === 3 ? NaN : 10 * count + user.getStore()!
    }
    const calls = times(5, (at) => user.run(at, () => outcomeOf(counters.modify("a", change))))
    expect(await Promise.all(calls)).toEqual([0, 1, "two", "Invalid", 14])
  })

  it("have no effect if they are aborted before their write, even by another change", async () => {
    const { counters } = await start()
    const [early, late] = [new AbortController(), new AbortController()]
    const calls = [
      counters.modify("a", next),
      counters.modify("a", (count) => count + 10, { signal: early.signal }),
      counters.modify("a", (count) => count + 100, { signal: late.signal })
    ]
    const aborting = counters.modify("a", (count) => (late.abort("late"), count + 1_000))
    early.abort("early")
    const [first, second, third] = await Promise.all(calls.map(outcomeOf))
    expect([first, second]).toEqual([1, "early"])
    // On a busy machine, the third call has been written in a batch of its own.
    expect([third, await aborting]).toEqual(third === "late" ? ["late", 1_001] : [101, 1_101])
  })

  it("write only the last of their large values", async () => {
    const { cache } = await start()
    const texts = cache.collection(json<string>(), { prefix: "text:" })
    await texts.set("a", "x".repeat(500_000))
    await Promise.all(times(20, () => texts.modify("a", (text) => `${text}y`)))
    expect(await texts.get("a")).toHaveLength(500_020)
  })

  it("all have the unknown outcome of their write", async () => {
    const { cache, counters } = await start()
    const unsure = countersOf(failing(cache, "UnknownOutcome", { applied: true }))
    expect(await Promise.all(times(5, () => outcomeOf(unsure.modify("a", next)))))
      .toEqual(times(5, () => "UnknownOutcome"))
    expect(await counters.get("a")).toBe(5)
  })

  it("share no write with the calls of a cache that is made to fail", async () => {
    const { cache, counters } = await start()
    const unsure = countersOf(failing(cache, "UnknownOutcome"))
    const calls = [counters, unsure, counters].map((each) => outcomeOf(each.modify("a", next)))
    expect(await Promise.all(calls)).toEqual([1, "UnknownOutcome", 2])
  })

  it("all end when the cache is closed", async () => {
    const { cache, counters } = await start()
    const calls = Promise.all(times(5, () => outcomeOf(counters.modify("a", next))))
    await cache.close()
    for (const outcome of await calls) expect(String(outcome)).toMatch(/^(\d|Unavailable)$/)
    expect(await outcomeOf(counters.modify("a", next))).toBe("Unavailable")
  })
})

it("an interrupted modify has no effect, even while its fiber still runs a finalizer", async () => {
  const at = await serve()
  await Effect.gen(function*() {
    const counters = Effects.collection(Schema.Number, { prefix: "n:" })
    yield* counters.set("a", 0)
    const mayEnd = yield* Deferred.make<void>()
    const fiber = yield* Effect.forkChild(
      Effect.ensuring(counters.modify("a", () => 100), Deferred.await(mayEnd))
    )
    yield* Effect.yieldNow
    fiber.interruptUnsafe()
    const count = yield* counters.modify("a", next)
    yield* Deferred.succeed(mayEnd, undefined)
    expect(count).toEqual(Option.some(1))
  }).pipe(Effect.provide(Effects.layerClient({ at })), Effect.runPromise)
})

describe("in a simulated cluster", () => {
  const run = (program: (cache: RaftCache, cluster: Cluster) => Promise<void>) =>
    simulate({ nodes: 1, seed: 1 }, (cluster) =>
      cluster.on("web", async () => {
        const cache = await connect({ at: cluster.url, requestTimeout: 300 })
        await countersOf(cache).set("a", 0)
        await program(cache, cluster)
      }))

  /** Returns how often the transaction has run. */
  const add = (cache: RaftCache, ...keys: Array<string>) => {
    let runs = 0
    return cache.transaction((tx) => {
      for (const key of keys) tx.set(key, String(Number(tx.get(key) ?? 0) + 1))
      return ++runs
    }, { keys })
  }

  it("a burst of modify needs two writes: that of the first call, and one for all others", () =>
    run(async (cache) => {
      const [earlier, before] = [await cache.set("mark", ""), await cache.set("mark", "")]
      await Promise.all(times(1_000, () => countersOf(cache).modify("a", next)))
      const writes = (await cache.set("mark", "") - before) / (before - earlier) - 1
      expect(writes).toBe(2)
    }))

  it("a call of modify that has waited for too long has no effect", () =>
    run(async (cache, cluster) => {
      const counters = countersOf(cache)
      await cluster.partition("web")
      const began = performance.now()
      const timed = (timeout?: number) =>
        outcomeOf(counters.modify("a", next, { timeout }))
          .then((outcome) => [outcome, Math.round((performance.now() - began) / 100)])
      expect(await Promise.all([timed(), timed(100), timed()]))
        .toEqual([["Unavailable", 3], ["Unavailable", 1], ["Unavailable", 3]])
      await cluster.heal()
      await cluster.sleep("5s")
      expect(await counters.get("a")).toBe(0)
    }))

  it("a call of modify that changes nothing fails with the earlier change that it has seen", () =>
    run(async (cache) => {
      const counters = countersOf(failing(cache, "UnknownOutcome", { applied: false }))
      const report = (count: number): number => {
        throw `saw ${count}`
      }
      // The first call has a read of its own, and the others share one.
      const calls = [report, report, next, report].map((change) => counters.modify("a", change))
      expect(await Promise.all(calls.map(outcomeOf)))
        .toEqual(["saw 0", "saw 0", "UnknownOutcome", "UnknownOutcome"])
      expect(await countersOf(cache).get("a")).toBe(0)
    }))

  it("a call of modify reads in its own mode, after it has begun", () =>
    run(async (cache) => {
      const ask = vi.spyOn(Connection.prototype, "ask")
      onTestFinished(() => ask.mockRestore())
      const modes = ["stale", "stale", "stale", "linearizable"] as const
      await Promise.all(
        modes.map((reads) => countersOf(cache).modify("absent", next, { reads } as {}))
      )
      expect(ask.mock.calls.flatMap(([asked]) => "mode" in asked ? [asked.mode] : [])).toEqual([
        "stale",
        "stale",
        "linearizable"
      ])
    }))

  it("the calls of modify in two clients all count", () =>
    run(async (cache, cluster) => {
      const clients = [cache, await connect(cluster.url)].map(countersOf)
      const counts = await Promise.all(times(100, (at) => clients[at % 2]!.modify("a", next)))
      expect(new Set(counts)).toEqual(new Set(times(100, next)))
    }))

  it("the retry of modify takes turns with those of transactions on its key", () =>
    run(async (cache) => {
      const transactions = times(15, () => add(cache, "n:a"))
      await transactions[2]
      let runs = 0
      await countersOf(cache).modify("a", (count) => count + ++runs)
      expect(runs).toBe(2)
      await Promise.all(transactions)
    }))

  it("modify does not wait for the retries of transactions that only read its key", () =>
    run(async (cache) => {
      const keys = ["n:a", "sum"]
      const body = (tx: Transaction) => tx.set("sum", keys.map((key) => tx.get(key)).join())
      let ended = 0
      const transactions = times(15, () => cache.transaction(body, { keys }).then(() => ended++))
      await transactions[2]
      await countersOf(cache).modify("a", next)
      expect(ended).toBeLessThan(10)
      await Promise.all(transactions)
    }))

  it("calls of modify without a pause let transactions on their key succeed", () =>
    run(async (cache) => {
      let isDone = false
      const loops = times(4, async () => {
        while (!isDone) await countersOf(cache).modify("a", next)
      })
      const runs = await Promise.all(times(5, () => add(cache, "n:a"))).finally(() => isDone = true)
      await Promise.all(loops)
      expect(Math.max(...runs)).toBeLessThan(10)
    }))

  it("the retries of transactions on different keys do not wait for each other", () =>
    run(async (cache) => {
      const accounts = times(400, (id) => `account:${id}`)
      await Promise.all([...accounts, ...accounts].map((key) => add(cache, key)))
      expect(await cache.getMany(accounts)).toEqual(accounts.map(() => "2"))
    }))

  it("transfers from different accounts into one each run at most twice", () =>
    run(async (cache) => {
      const runs = await Promise.all(times(15, (id) => add(cache, `account:${id}`, "sum")))
      expect(Math.max(...runs)).toBe(2)
    }))
})
