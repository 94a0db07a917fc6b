/** Random bytes, the measures of the event loop and the figures of a node come from the run. */
import crypto from "node:crypto"
import hooks from "node:perf_hooks"
import { promisify } from "node:util"
import { expect, it } from "vitest"
import { simulate } from "../../../src/testing/promise/index.ts"
import { openAs, redisAt } from "./Helpers.ts"

it.each(["pseudoRandomBytes", "prng", "rng"])(
  "crypto.%s depends only on the seed",
  async (name) => {
    const alias = () => Reflect.get(crypto, name)
    const draw = (seed: number) =>
      simulate({ nodes: 1, seed }, async () => [alias()(8), await promisify(alias())(8)])
    expect(await draw(1)).toEqual(await draw(1))
    expect(await draw(1)).not.toEqual(await draw(2))
    expect(alias()).toBe(crypto.randomBytes)
  }
)

it("the event loop is idle for all of the simulated time", () =>
  simulate({ nodes: 1 }, async ({ sleep }) => {
    const { eventLoopUtilization } = hooks.performance
    const [before, histogram] = [eventLoopUtilization(), hooks.createHistogram()]
    histogram.recordDelta()
    await sleep("5s")
    histogram.recordDelta()
    const idle = { idle: expect.closeTo(5_000, -1), active: 0, utilization: 0 }
    expect(eventLoopUtilization(before)).toEqual(idle)
    expect(eventLoopUtilization(eventLoopUtilization(), before)).toEqual(idle)
    expect(hooks.performance.nodeTiming.idleTime).toBe(eventLoopUtilization().idle)
    expect(histogram.max / 1e9).toBeCloseTo(5, 1)
  }))

it("the delay of the event loop shows a pause, until its monitor is disabled", () =>
  simulate({ nodes: 1 }, async ({ on, pause, sleep }) => {
    const delay = await on("web", () => hooks.monitorEventLoopDelay({ resolution: 20 }))
    expect(await on("web", () => [delay.enable(), delay.enable()])).toEqual([true, false])
    await pause("web", "2s")
    await sleep("3s")
    expect(await on("web", () => [delay.disable(), delay.disable()])).toEqual([true, false])
    await pause("web", "4s")
    await sleep("5s")
    expect([delay.min / 1e9, delay.max / 1e9]).toEqual([expect.closeTo(0.02), expect.closeTo(2, 1)])
  }))

it("a monitor of the event loop refuses a wrong resolution", () =>
  simulate({ nodes: 1 }, () => {
    expect(() => hooks.monitorEventLoopDelay({ resolution: 0 })).toThrow("out of range")
  }))

it("a node reports nothing of the real machine", async () => {
  const commands = [
    "INFO everything",
    "MEMORY STATS",
    "TIME",
    "LASTSAVE",
    "CLIENT LIST",
    "CONFIG GET *",
    "SLOWLOG GET",
    "CLUSTER NODES",
    "RAFT STATUS"
  ]
  const ask = () =>
    simulate({ nodes: 1 }, async ({ on, url }) => {
      const redis = redisAt(url)
      await redis.config("SET", "slowlog-log-slower-than", 0)
      await redis.eval("return redis.call('set', 'a', 1)", 0)
      const replies = commands.map((each) => redis.call(...each.split(" ") as [string]))
      const metrics = on("n1", async () => (await openAs("n1")).metrics())
      return String(await Promise.all([...replies, metrics]))
    })
  const text = await ask()
  expect(await ask()).toBe(text)
  expect(text).toMatch(/node_version:0.0.0\s+os:simulated\s.*process_id:1\s/s)
  expect(text).toContain(`total_system_memory:${2 ** 33}`)
})
