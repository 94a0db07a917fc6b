/** The option `maxWait` of a lease. All times are simulated. */
import { expect, it } from "vitest"
import type { Lease } from "../../src/promise/index.ts"
import { connect } from "../../src/promise/index.ts"
import type { Cluster } from "../../src/testing/promise/index.ts"
import { simulate } from "../../src/testing/promise/index.ts"

const EXPIRED = { code: "Unavailable", reason: "Overloaded", timedOut: true }

const run = (test: (own: Lease, other: Lease, cluster: Cluster) => Promise<void>) =>
  simulate(
    { nodes: 1, seed: 1 },
    async (cluster) =>
      test((await connect(cluster.url)).lease, (await connect(cluster.url)).lease, cluster)
  )

it.each([0, 2, 20])(
  "ends the wait after %i s, and the caller leaves the queue",
  (seconds) =>
    run(async (own, other) => {
      const [held, began] = [await other.acquire("a"), Date.now()]
      await expect(own.acquire("a", { maxWait: `${seconds}s` })).rejects.toMatchObject(EXPIRED)
      expect(Math.round((Date.now() - began) / 1_000)).toBe(seconds)
      await own.holders("a").then(held.release)
      expect(await other.holders("a")).toEqual([])
    })
)

it.each([0, 100, Infinity])(
  "of %d ms does not limit the work",
  (maxWait) =>
    run(async (own, _, { sleep }) => {
      const work = own.hold("a", ({ lost }) => sleep(1_000).then(() => lost.aborted), { maxWait })
      expect(await work).toBe(false)
    })
)

it("releases a grant that races with the deadline", () =>
  run(async (own, other, { sleep }) => {
    const outcomes = new Set<string>()
    for (let maxWait = 45; maxWait < 60; maxWait++) {
      const held = await other.acquire("a")
      const call = own.hold("a", () => "granted", { maxWait }).catch(({ code }) => code)
      await sleep(50).then(held.release)
      outcomes.add(await call)
      await sleep(50)
      expect(await other.holders("a")).toEqual([])
    }
    expect([...outcomes]).toEqual(["Unavailable", "granted"])
  }))

it("also ends the wait for a silent node, whose late grant is released", () =>
  run(async (own, other, { pause, sleep }) => {
    await own.hold("a", () => {})
    await pause("n1", 1_000)
    await expect(own.acquire("a", { maxWait: 100 })).rejects.toMatchObject(EXPIRED)
    await sleep(2_000)
    expect(await other.holders("a")).toEqual([])
  }))

it("does not report a held lease if the cluster is down", () =>
  run(async (own, _, { crash }) => {
    await crash("n1")
    await expect(own.acquire("a", { maxWait: 100 }))
      .rejects.toMatchObject({ ...EXPIRED, reason: "NoLeader" })
  }))

it("is refused if it is no duration, and by the calls that it cannot limit", () =>
  run(async (own) => {
    const options: object = { maxWait: 100 }
    await expect(own.acquire("a", { maxWait: NaN })).rejects.toThrow("is not a duration")
    await expect(own.acquireIfFree("a", options)).rejects.toThrow("no option maxWait")
    await expect(own.singleton("a", () => {}, options)).rejects.toThrow("no option maxWait")
  }))
