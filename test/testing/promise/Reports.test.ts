/** The report of a failure shows its cause. */
import assert from "node:assert/strict"
import { createServer } from "node:http"
import { afterEach, describe, expect, it, vi } from "vitest"
import { connect } from "../../../src/promise/index.ts"
import { type Cluster, type Options, simulate } from "../../../src/testing/promise/index.ts"
import { shrink } from "../../../src/testing/promise/Shrinking.ts"
import { failureOf, redisAt } from "./Helpers.ts"

afterEach(() => void vi.unstubAllEnvs())

/** Polls after the work, so that none of the work is among the last events. */
const reportOf = (work: (cluster: Cluster) => Promise<unknown>, options: Options = {}) =>
  failureOf(simulate({ nodes: 1, ...options }, async (cluster) => {
    await work(cluster)
    await cluster.heal()
    const cache = await connect(cluster.url)
    for (let polls = 0; polls < 25; polls++) await cache.get("poll")
    throw new Error("money is lost")
  }))

describe("a report", () => {
  it("has the request after which a random fault has struck", async () => {
    const report = await reportOf(({ launch, sleep, url }) => {
      launch("worker", async () => (await connect(url)).increment("debit"))
      return sleep(200)
    }, { faults: ["crash"] })
    expect(report).toMatch(/worker crashes after a request\n.*worker asks n1: incr\w* debit/)
  })

  it.each([["connect", connect], ["ioredis", redisAt]])(
    "has the values that the victim has read and written with %s, however busy others are",
    async (_, open) => {
      const report = await reportOf(async ({ crash, on, restart, url }) => {
        const redis = redisAt(url)
        await redis.set("stock", "seven")
        await on("web", async () => (await open(url)).get("stock"))
        for (let at = 0; at < 40; at++) await redis.incr("noise")
        await crash("web")
        await restart("web")
        await on("web", async () => (await open(url)).set("stock", "six"))
      })
      expect(report).toMatch(/web.*: seven\n.*web crashes\n.*again\n.*web asks n1: set stock "?six/)
      expect(report).not.toContain("noise")
    }
  )

  it("has the requests around the fault of a node, with the bodies of HTTP", async () => {
    const report = await reportOf(async ({ on, restart }) => {
      await on("web", () => createServer((_, response) => response.end("paid")).listen(80))
      await fetch("http://web/orders", { method: "POST", body: "tea" })
      await restart("n1")
    })
    expect(report).toMatch(/POST \/orders[^]*tea\n.*200 OK paid\n/)
  })

  it("stays short, and names the variable that shows all events", async () => {
    const work = async ({ on, pause, url }: Cluster) => {
      const cache = await on("web", () => connect(url))
      for (let at = 0; at < 200; at++) {
        await on("web", () => cache.set(`key${at}`, "1"))
        if (at % 4 === 0) await pause("web", 1)
      }
    }
    const report = await reportOf(work)
    expect(report.split("\n").length).toBeLessThan(170)
    expect(report).toMatch(/last 20 of 51 faults[^]*key1 [^]*key197 [^]*RAFTCACHE_HISTORY=1/)
    vi.stubEnv("RAFTCACHE_HISTORY", "1")
    expect(new Set((await reportOf(work)).match(/key\d+/g)).size).toBe(200)
  })

  it("has no control characters of a program", async () => {
    const report = await reportOf(async ({ crash, on, url }) => {
      await on("web", async () => (await connect(url)).set("a\b\nb\x1b[2J", "1"))
      await crash("web")
    })
    expect(report).toContain(`set a· b 1`)
  })
})

describe("twice", () => {
  it.each([["connect", connect], ["ioredis", redisAt]])(
    "shows a difference deep within a value of %s",
    async (_, open) => {
      let runs = 0
      const test = async ({ url }: Cluster) =>
        (await open(url)).set("a", "x".repeat(20_000) + ++runs)
      expect(await failureOf(simulate({ nodes: 1, twice: true }, test)))
        .toMatch(/first run:\n.*\n.*xxx1.*\n.*second run:\n.*\n.*xxx2/)
    }
  )

  it("shows a difference of less than a millisecond", async () => {
    let runs = 0
    const test = (): unknown => runs++ === 0 || new Promise(setImmediate)
    const report = await failureOf(simulate({ nodes: 1, twice: true }, test))
    expect(new Set(report.match(/\d+ microseconds/g)).size).toBe(2)
  })
})

describe("shrinking", () => {
  /** `fail` throws in the run with the fault, and in the run without it. */
  const isReduced = async (fail: (hasFault: boolean) => void) => {
    const run = (faults: ReadonlyArray<string>) =>
      new Promise(setImmediate).then(() => fail(faults.length > 0))
        .then(() => undefined, (error: unknown) => ({ error, faults }))
    const [first, second] = await Promise.all([["p1"], []].map(run))
    return await shrink(first!, 1, async () => second) === second
  }
  const check = () => assert.fail("wrong")

  it.each<[string, (hasFault: boolean) => void]>([
    ["another message of the same line", (it) => assert.fail(it ? "lost" : "not ready")],
    ["the same message of another line", (it) => it ? check() : check()],
    ["other values", (it) => assert.equal(it ? "refunded" : "open", "paid")],
    ["too few in place of too many", (it) => assert.equal(it ? 3 : 1, 2)]
  ])("does not accept %s", async (_, fail) => expect(await isReduced(fail)).toBe(false))

  it.each<[string, (hasFault: boolean) => void]>([
    ["less of the same harm", (it) => assert.equal(it ? 5 : 3, 2)],
    ["another identifier", () => assert.fail(`${crypto.randomUUID()} is lost`)]
  ])("accepts %s", async (_, fail) => expect(await isReduced(fail)).toBe(true))

  it("also shows the original message if its figures have changed", async () => {
    let runs = 0
    const options = { nodes: 1, faults: ["clock"], shrinkRuns: 1 } as const
    expect(await failureOf(simulate(options, () => assert.fail(`${++runs} lost`))))
      .toMatch(/^2 lost[^]*With all faults, the error was: 1 lost/)
  })
})
