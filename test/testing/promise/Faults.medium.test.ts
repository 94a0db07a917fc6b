/** Where the faults of a seed strike, that `heal` ends them, and how a failure is reduced. */
import { once } from "node:events"
import net from "node:net"
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { afterEach, describe, expect, it, vi } from "vitest"
import { connect } from "../../../src/promise/index.ts"
import { type Cluster, type Options, simulate } from "../../../src/testing/promise/index.ts"
import { failureOf, forever, redisAt } from "./Helpers.ts"

afterEach(() => void vi.restoreAllMocks().unstubAllEnvs())

const warnings = () => vi.spyOn(console, "warn").mockImplementation(() => {}).mock.calls

const failuresOf = async (seeds: number, options: Options, test: (cluster: Cluster) => unknown) => {
  const messages: Array<string> = []
  for (let seed = 1; seed <= seeds; seed++) {
    await simulate({ ...options, seed }, test).catch(({ message }) => messages.push(message))
  }
  return messages
}

const open = ({ url }: Cluster) => connect({ at: url, requestTimeout: "1m", wait: false })

const transfer = (afterMillis: number) => async (cluster: Cluster) => {
  await new Promise((done) =>
    cluster.launch("worker", async () => {
      const cache = await open(cluster)
      await cache.increment("taken")
      done(await cache.increment("given"))
    })
  )
  await cluster.sleep(afterMillis)
  await cluster.heal()
  await cluster.sleep("3s")
  const [taken, given] = await (await open(cluster)).getMany(["taken", "given"])
  if (taken !== given) throw new Error("money is lost")
}

describe("faults at requests", () => {
  it("break a transfer of two requests in a quarter of the seeds", async () => {
    const messages = await failuresOf(20, { faults: true }, transfer(0))
    expect(messages.length).toBeGreaterThanOrEqual(5)
    for (const each of messages) expect(each).toMatch(/^money is lost[^]*worker crashes/)
  })

  it("harm only what their kinds may harm", async () => {
    expect(await failuresOf(10, { faults: ["pause", "disconnect"] }, transfer(0))).toEqual([])
    const once = (cluster: Cluster) => cluster.on("web", async () => (await open(cluster)).get("a"))
    expect(await failuresOf(10, { faults: true }, once)).toEqual([])
  })

  it.each([["messages", "in pieces"], ["disconnect", "broken off"]] as const)(
    "with %s, a reply arrives whole or %s",
    async (kind, how) => {
      const seen = new Set<string>()
      const ask = async () => {
        const [socket, pieces] = [net.connect(80, "web"), [] as Array<Buffer>]
        await once(socket.on("data", (it: Buffer) => pieces.push(it)), "end").catch(() => {})
        const isWhole = pieces.join("") === "0123456789"
        seen.add(!isWhole ? "broken off" : pieces.length > 1 ? "in pieces" : "whole")
      }
      await simulate({ nodes: 1, seeds: 3, faults: [kind] }, async ({ on }) => {
        await on(
          "web",
          () => net.createServer((it) => it.on("error", () => {}).end("0123456789")).listen(80)
        )
        await Promise.all(Array.from({ length: 40 }, ask))
      })
      expect(seen).toEqual(new Set(["whole", how]))
    }
  )

  it("one warning says if most seeds had none", async () => {
    const printed = warnings()
    await simulate({ seeds: 5, faults: ["pause"] }, transfer(0))
    await simulate({ seeds: 5, faults: ["messages"] }, () => {})
    await simulate({ seeds: 5, faults: true }, () => {})
    expect(printed).toEqual([[expect.stringContaining("5 of 5 seeds had no fault")]])
  })
})

it("an outage takes all nodes down, and is not part of true", async () => {
  const story = (faults: Options["faults"]) =>
    failureOf(simulate({ faults }, ({ sleep }) => sleep("20s").then(() => Promise.reject("end"))))
  expect(await story(["outage"])).toMatch(/outage.*\n.*n1 loses power\n.*n2 loses.*\n.*n3 loses/)
  expect(await story(true)).not.toContain("outage")
})

describe("heal", () => {
  it("ends a stalled disk", async () => {
    const test = async (cluster: Cluster) => {
      const redis = redisAt(cluster.url)
      const isQuick = () => Promise.race([redis.set("a", "1").catch(() => {}), cluster.sleep(200)])
      while (await isQuick()) await cluster.sleep(100)
      await cluster.heal()
      expect(await isQuick()).toBe("OK")
    }
    expect(await failuresOf(5, { nodes: 1, faults: ["disk"] }, test)).toEqual([])
  })

  it("ends a silent connection", () =>
    simulate({ nodes: 1 }, async (cluster) => {
      const sockets = Array.from({ length: 20 }, () => net.connect(6379).on("error", () => {}))
      const lost = new Set<number>()
      const log = (at: number) => (level: string) => void (level === "warn" && lost.add(at))
      await Promise.all(sockets.map((_, at) => connect({ at: cluster.url, log: log(at) })))
      await cluster.crash("n1")
      await cluster.heal()
      await cluster.sleep(20)
      expect([sockets.filter(({ destroyed }) => destroyed).length, lost.size]).toEqual([20, 20])
    }))

  it("waits for a process that a fault is stopping", () =>
    simulate({ nodes: 1, faults: ["restart"] }, async (cluster) => {
      let starts = 0
      await new Promise((stopped) =>
        cluster.launch(
          "web",
          ({ stopping }) => (starts++, stopping.addEventListener("abort", stopped), forever())
        )
      )
      await cluster.heal()
      await cluster.sleep(1)
      expect(starts).toBe(2)
    }))
})

it("a failure is reduced in a bounded number of runs, and its command repeats that run", async () => {
  const [options, test] = [
    { seeds: 20, faults: true },
    vi.fn<ReturnType<typeof transfer>>(transfer(10_000))
  ]
  expect(await failureOf(simulate(options, test))).toContain("the option shrinkRuns")
  const runs = test.mock.calls.length
  await failureOf(simulate({ ...options, shrinkRuns: 2 }, test))
  expect(test).toHaveBeenCalledTimes(2 * runs + 2)
  const message = await failureOf(simulate({ ...options, shrinkRuns: 30 }, test))
  expect(message).toMatch(/It fails with 1 of its \d+ random faults/)
  vi.stubEnv("RAFTCACHE_SEED", /RAFTCACHE_SEED=(\d+:\S+) npx/.exec(message)![1])
  expect((await failureOf(simulate(options, test))).split("Faults:")[1]).toBe(
    message.split("Faults:")[1]
  )
})

it("a run that has ended is freed, whatever its clients were doing", async () => {
  const runs: Array<WeakRef<object>> = []
  await simulate({ nodes: 1, seeds: 10 }, async (cluster) => {
    runs.push(await cluster.on("web", (process) => new WeakRef(process)))
    await (await connect(cluster.url)).increment("visits")
    await cluster.crash("n1")
    void connect(cluster.url)
    await cluster.sleep(10)
  })
  await new Promise(setImmediate)
  setFlagsFromString("--expose-gc")
  runInNewContext("gc")()
  expect(runs.filter((each) => each.deref()).length).toBeLessThanOrEqual(2)
})
