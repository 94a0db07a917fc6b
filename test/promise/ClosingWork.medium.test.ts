/** What closing a cache does with the work of `hold` and `singleton`. */
import { Deferred, Effect, Exit, Layer, Scope } from "effect"
import { afterEach, describe, expect, it, onTestFinished } from "vitest"
import { Lease, RaftCache as Effects } from "../../src/index.ts"
import type { RaftCache } from "../../src/promise/index.ts"
import { connect, open } from "../../src/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"
import { cleanUp, freePorts, temporaryFolder } from "../process/Cluster.ts"

afterEach(cleanUp)

/** No lease that is left behind expires within a test. */
const LONG = { ttl: "10 minutes" } as const

const aborted = (signal: AbortSignal) =>
  new Promise<unknown>((resolve) =>
    signal.aborted ? resolve(undefined) : signal.addEventListener("abort", resolve)
  )

const codeOf = (call: Promise<unknown>) => call.then(() => "none", ({ code }) => code)

/** Starts two nodes of three. Returns one of them, and the options of the third and of a client. */
const cluster = async () => {
  const [redisPort, otherPort, ...ports] = await freePorts(5)
  const peers = ports.map((port, at) => `n${at + 1}=127.0.0.1:${port}`).join()
  const member = (id: string) => ({ id, peers, data: temporaryFolder(), log: () => {} })
  const node = { ...member("n3"), redis: { port: otherPort! } }
  const [other, ...rest] = await Promise.all(
    [{ ...member("n1"), redis: { port: redisPort! } }, member("n2"), node].map((each) => open(each))
  )
  await rest[1]!.close()
  onTestFinished(async () => void await Promise.all([other!.close(), rest[0]!.close()]))
  return { other: other!, node, client: { at: `127.0.0.1:${redisPort}` } }
}

describe.each(["client", "node"] as const)("close of a %s", (kind) => {
  const start = async (requestTimeout: number) => {
    const { client, node, other } = await cluster()
    const warnings: Array<string> = []
    const log = (_: string, message: string) => /its TTL/.test(message) && warnings.push(message)
    const cache = kind === "client"
      ? await connect({ ...client, requestTimeout, log })
      : await open({ ...node, requestTimeout, log })
    const holders = async (name: string) => (await other.lease.holders(name)).length
    return { cache, holders, warnings }
  }

  it.each(["hold", "singleton"] as const)(
    "lets the work of %s finish its calls, and only then releases",
    async (method) => {
      const { cache, holders, warnings } = await start(60_000)
      const begun = Promise.withResolvers<void>()
      const seen: Array<unknown> = []
      const work = cache.lease[method]("job", async (lease) => {
        begun.resolve()
        await aborted(lease.lost)
        for (let count = 0; count < 20; count++) {
          await cache.transaction((tx) => tx.set("saved", `${count}`), { lease })
        }
        seen.push(await cache.get("saved"), await holders("job"))
        seen.push(await codeOf(cache.lease.acquire("further")))
      }, LONG)
      const outcome = codeOf(work)
      await begun.promise
      await cache.close()
      expect([...seen, await holders("job"), warnings]).toEqual(["19", 1, "Unavailable", 0, []])
      expect(await outcome).toBe(method === "hold" ? "LeaseLost" : "none")
    }
  )

  it("leaves the lease of work that outlasts it to expire, and releases the others", async () => {
    const { cache, holders, warnings } = await start(1_500)
    await cache.lease.acquire("acquired", LONG)
    await new Promise((begun) =>
      void cache.lease.hold("job", () => new Promise(() => begun(undefined)), LONG)
    )
    await cache.close()
    expect([await holders("job"), await holders("acquired")]).toEqual([1, 0])
    expect(warnings).toEqual([expect.stringContaining(`the lease "job" lasts until its TTL ends`)])
  })

  it("from within the work waits for other work, and releases when its own has ended", async () => {
    const { cache, holders } = await start(600_000)
    await new Promise((begun) =>
      void codeOf(cache.lease.hold("other", async ({ lost }) => {
        begun(undefined)
        await aborted(lost)
        for (let count = 0; count < 20; count++) await cache.increment("n")
      }, LONG))
    )
    const all = () => Promise.all(["outer", "inner", "other"].map(holders))
    let seen: unknown
    const work = async () => {
      await cache.close()
      seen = [await all(), await cache.get("n")]
    }
    const inner = () => cache.lease.hold("inner", work, LONG)
    expect(await codeOf(cache.lease.hold("outer", inner, LONG))).toBe("LeaseLost")
    await cache.close()
    expect([seen, await all()]).toEqual([[[1, 1, 0], "20"], [0, 0, 0]])
  })

  it("lets the listeners of lost make calls", async () => {
    const { cache } = await start(60_000)
    const [begun, saved] = [Promise.withResolvers<void>(), Promise.withResolvers<unknown>()]
    const save = async () => {
      for (let count = 0; count < 20; count++) await cache.increment("n")
    }
    void codeOf(cache.lease.hold("job", ({ lost }) => {
      lost.addEventListener("abort", () => saved.resolve(codeOf(save())))
      begun.resolve()
      return saved.promise
    }, LONG))
    await begun.promise
    await cache.close()
    expect(await saved.promise).toBe("none")
  })

  it("with Effect waits for the finalizers of work that runs outside its scope", async () => {
    const { client, node: { log: _, ...node }, other } = await cluster()
    const holders = Effect.promise(async () => (await other.lease.holders("job")).length)
    const layer: Layer.Layer<Effects.RaftCache, unknown> = kind === "client"
      ? Effects.layerClient(client)
      : Effects.layer(node)
    const seen: Array<number> = []
    await Effect.runPromise(Effect.gen(function*() {
      const [scope, begun] = [yield* Scope.make(), yield* Deferred.make<void>()]
      const context = yield* Layer.buildWithScope(layer, scope)
      const finish = Effect.gen(function*() {
        const cache = yield* Effects.RaftCache
        for (let count = 0; count < 20; count++) yield* cache.increment("n")
        seen.push(yield* holders)
      })
      const job = () =>
        Effect.ensuring(
          Effect.andThen(Deferred.succeed(begun, undefined), Effect.never),
          Effect.orDie(finish)
        )
      yield* Effect.forkDetach(Effect.provide(Lease.singleton("job", job, LONG), context))
      yield* Deferred.await(begun)
      yield* Scope.close(scope, Exit.void)
      seen.push(yield* holders)
    }))
    expect(seen).toEqual([1, 0])
  })
})

describe("in a simulation", () => {
  const after = (millis: number) => new Promise((resolve) => setTimeout(resolve, millis))

  it("close renews the lease while it waits, and refuses the calls of others", () =>
    simulate({ seeds: 1, nodes: 1 }, async ({ url }) => {
      const [cache, other] = [await connect({ at: url, requestTimeout: "1m" }), await connect(url)]
      void codeOf(cache.lease.hold("job", () => after(20_000), { ttl: "2s" }))
      await after(1_000)
      const closed = cache.close()
      await after(10_000)
      expect(await other.lease.acquireIfFree("job")).toBeUndefined()
      expect(await codeOf(cache.set("a", "1"))).toBe("Unavailable")
      await closed
      expect(await other.lease.acquireIfFree("job")).toBeDefined()
    }))

  it("no work begins once close has been called, however soon after the grant", () =>
    simulate({ seeds: 1, nodes: 1 }, async ({ url }) => {
      const cache: RaftCache = await connect(url)
      let isClosing = false
      const begins: Array<boolean> = []
      const work = () => {
        begins.push(isClosing)
        isClosing = true
        void cache.close()
      }
      await Promise.all(["a", "b", "c"].map((name) => codeOf(cache.lease.hold(name, work))))
      expect(begins).toEqual([false])
    }))

  it("a singleton never runs twice while its processes are replaced", () =>
    simulate({ seeds: 5, faults: ["partition"] }, async (cluster) => {
      const names = ["web1", "web2", "web3"]
      let [running, most, jobs] = [0, 0, 0]
      for (const name of names) {
        cluster.launch(name, async ({ stopping }) => {
          const cache = await connect({ at: cluster.url, wait: false, log: () => {} })
          const closed = aborted(stopping).then(cache.close)
          await cache.lease.singleton("billing", async ({ lost }) => {
            most = Math.max(most, ++running)
            jobs++
            await aborted(lost)
            // A job that has been cut off must stop at once. One that is closed finishes its batch.
            if (stopping.aborted) await after(1_000)
            running--
          }, { ttl: "30s" })
          await closed
        })
      }
      for (const name of [...names, ...names]) {
        await cluster.sleep("5s")
        await cluster.restart(name)
      }
      expect([most, jobs > 1]).toEqual([1, true])
    }))
})
