/** What a simulated process is: its timers, its chance, and its crash, stop and pause. */
import { describe, expect, it, vi } from "@effect/vitest"
import { AsyncLocalStorage } from "node:async_hooks"
import { randomUUID } from "node:crypto"
import net from "node:net"
import timers from "node:timers/promises"
import { promisify } from "node:util"
import { connect } from "../../../src/promise/index.ts"
import type { Cluster, Process } from "../../../src/testing/promise/index.ts"
import { ProcessEnded, simulate } from "../../../src/testing/promise/index.ts"
import { failureOf, forever, redisAt } from "./Helpers.ts"

const early = { clearTimeout, setImmediate, setInterval, setTimeout, sleep: promisify(setTimeout) }

const failover = async (cluster: Cluster) => {
  const [cache, redis] = [await connect(cluster.url), redisAt(cluster.url)]
  await cache.increment("x")
  await cluster.crash(await cluster.leader())
  await timers.setTimeout(1_000 * Math.random())
  await cache.increment("x")
  return [await redis.get("x"), Date.now(), randomUUID(), process.hrtime(), cluster.digest()]
}

describe("a seed", () => {
  it("gives the same run, also beside another one and under fake timers", async () => {
    const run = (seed: number) => simulate({ seed }, failover)
    const [one, same, other] = await Promise.all([run(7), run(7), run(8)])
    expect(one[0]).toBe("2")
    expect(same).toEqual(one)
    expect(other).not.toEqual(one)
    vi.useFakeTimers()
    expect(await run(7).finally(vi.useRealTimers)).toEqual(one)
  })

  it("gives each process random numbers of its own, and new ones after a restart", () =>
    simulate({ nodes: 1 }, async ({ on, restart }) => {
      const drawn = [await on("a", Math.random), await on("b", Math.random)]
      await restart("a")
      expect(new Set([...drawn, await on("a", Math.random)]).size).toBe(3)
    }))
})

describe("timers", () => {
  it("keep the order and the contexts of Node.js", () =>
    simulate({ nodes: 1 }, async () => {
      const [seen, storage] = [[] as Array<unknown>, new AsyncLocalStorage()]
      setTimeout(() => {
        void Promise.resolve().then(() => seen.push("then"))
        process.nextTick(() => seen.push("tick"))
      }, 5)
      storage.run("stored", () => setTimeout(() => seen.push(storage.getStore()), 5))
      clearTimeout(Number(setTimeout(() => seen.push("cleared"), 5)))
      setImmediate((word) => seen.push(word), "immediate")
      await timers.scheduler.wait(10)
      expect(seen).toEqual(["immediate", "tick", "then", "stored"])
    }))

  it("with promises can be aborted, and take simulated time", () =>
    simulate({ nodes: 1 }, async () => {
      const [began, ticks] = [Date.now(), [] as Array<string>]
      const loop = async () => {
        const signal = AbortSignal.timeout(3_500)
        for await (const tick of timers.setInterval(1_000, "tick", { signal })) ticks.push(tick)
      }
      await expect(loop()).rejects.toMatchObject({ name: "AbortError" })
      expect(ticks).toHaveLength(3)
      expect(Date.now() - began).toBeCloseTo(3_500, -1)
    }))

  it("are simulated also if their functions were taken before the run", () =>
    simulate({ nodes: 1, twice: true }, async () => {
      const [began, seen] = [Date.now(), [] as Array<string>]
      early.clearTimeout(early.setTimeout(() => seen.push("cleared"), 1))
      early.setImmediate(() => seen.push("immediate"))
      early.setInterval(() => seen.push("interval"), 2_000)
      await early.sleep(5_000)
      expect(seen).toEqual(["immediate", "interval", "interval"])
      expect(Date.now() - began).toBeCloseTo(5_000, -1)
    }))

  it("can be 200,000 at once", () =>
    simulate({ nodes: 1 }, async ({ sleep }) => {
      let fired = 0
      for (let at = 0; at < 200_000; at++) clearTimeout(setTimeout(() => fired++, 200_000 - at))
      setTimeout(() => fired++, 1)
      await sleep(5)
      expect(fired).toBe(1)
    }))
})

describe("a process", () => {
  const cleaning = (seen: Array<string>) => ({ name, stopping }: Process) =>
    timers.setTimeout(5_000, 0, { signal: stopping }).finally(() => seen.push(name))

  it.each(["web", "n1"])(
    "runs no finally after a crash, but after a stop: %s",
    (name) =>
      simulate({}, async (cluster) => {
        const seen: Array<string> = []
        const crashed = cluster.on(name, cleaning(seen))
        await cluster.sleep(100)
        await cluster.crash(name)
        await expect(crashed).rejects.toThrow(ProcessEnded)
        await cluster.restart(name)
        cluster.launch(name, cleaning(seen))
        await cluster.sleep(100)
        expect(seen).toEqual([])
        await cluster.stop(name)
        expect(seen).toEqual([name])
      })
  )

  it("lets any number of programs wait for its stop, without a warning", async () => {
    const warn = vi.spyOn(process, "emitWarning")
    await simulate({ nodes: 1 }, async (cluster) => {
      for (let count = 0; count < 20; count++) {
        cluster.launch("web", ({ stopping }) => stopping.addEventListener("abort", () => {}))
      }
      await cluster.sleep(100)
    })
    expect(warn).not.toHaveBeenCalled()
    warn.mockRestore()
  })

  it("that ignores its stop is killed after 30 seconds", () =>
    simulate({ nodes: 1 }, async (cluster) => {
      const began = Date.now()
      cluster.launch("web", forever)
      await cluster.stop("web")
      expect(Date.now() - began).toBeCloseTo(30_000, -1)
    }))

  it.each(["web", "n1"])(
    "does nothing while it is paused: %s",
    (name) =>
      simulate({}, async (cluster) => {
        const began = Date.now()
        const woken = cluster.on(name, () => timers.setTimeout(100).then(() => Date.now()))
        await cluster.sleep(10)
        await cluster.pause(name, "2s")
        expect(await woken - began).toBeCloseTo(2_010, -1)
      })
  )

  it("that is dead reaches nothing if another one wakes it", () =>
    simulate({ nodes: 1 }, async (cluster) => {
      const seen: Array<string> = []
      const { promise: shared, resolve: wake } = Promise.withResolvers<void>()
      cluster.launch("web", async () => {
        const [cache, redis] = [await connect(cluster.url), redisAt(cluster.url)]
        await shared
        seen.push("woken")
        await Promise.any([cache.set("a", "1"), redis.set("a", "1")])
        seen.push("written")
      })
      await cluster.sleep(100)
      await cluster.crash("web")
      wake()
      await cluster.sleep("1s")
      expect([seen, await redisAt(cluster.url).get("a")]).toEqual([["woken"], null])
    }))
})

describe("Node.js", () => {
  const replaced = () =>
    [
      globalThis,
      Date,
      Date.prototype,
      Error,
      performance,
      Math,
      process,
      process.hrtime,
      net.Socket.prototype,
      timers,
      timers.scheduler
    ]
      .map((each) => Object.getOwnPropertyDescriptors(each))
      .map((all) => Reflect.ownKeys(all).map((key) => [key, Reflect.get(all, key).value]))

  it("is as before after a run, also after a failure", async () => {
    await simulate({ nodes: 1 }, () => new Response(new Request("http://web").url))
    const before = replaced()
    expect(await failureOf(simulate({ nodes: 1 }, () => fetch("http://127.0.0.1:1"))))
      .toContain("waits for a connection to port 1")
    replaced().forEach((entries, at) => {
      expect(entries.filter(([, value], index) => !Object.is(value, before[at]![index]?.[1])))
        .toEqual([])
      expect(entries).toHaveLength(before[at]!.length)
    })
  })
})
