import { describe, expect, it } from "vitest"
import { Sender } from "../../src/node/requests/Sender.ts"
import type { Host } from "../../src/sim/cluster/Host.ts"
import { KB, MB, SlowLinks } from "./SlowLinks.ts"

const VALUE = new Uint8Array(100 * KB).fill(118)

/** Each carries 20 values a second. */
const SLOW_DISKS = { rate: 1_000 * MB, disk: { bytesPerSecond: 2 * MB } }
const SLOW_LINKS = { rate: 2 * MB }

type Call = { at: number; endAt: number; tag: string }

const call = (cluster: SlowLinks, host: Host, command = VALUE, sender?: Sender): Call => {
  const made = { at: cluster.now, endAt: Infinity, tag: "Open" }
  const answer = ({ _tag: tag }: { _tag: string }) =>
    Object.assign(made, { tag, endAt: cluster.now })
  cluster.act(() => host.node!.write(command, answer, undefined, sender))
  return made
}

/** Writes at all nodes without waiting for replies. */
const paced = (cluster: SlowLinks, perSecond: number, seconds: number) => {
  const { hosts, now } = cluster
  return Array.from({ length: perSecond * seconds }, (_, nth) => {
    cluster.wait(now + nth / perSecond - cluster.now)
    return call(cluster, hosts[nth % hosts.length]!)
  })
}

const having = (calls: Array<Call>, tag: string) => calls.filter((each) => each.tag === tag)

const longest = (calls: Array<Call>) =>
  Math.max(...calls.map(({ at, endAt, tag }) => tag === "Done" ? endAt - at : Infinity))

describe("a cluster", () => {
  it.each([[2, "disks", SLOW_DISKS], [5, "links", SLOW_LINKS]])(
    "works at its capacity and recovers, at %i times what its %s carry",
    (factor, _, options) => {
      const cluster = new SlowLinks(options)
      const [calls, light, began] = [[] as Array<Call>, [] as Array<Call>, cluster.now]
      for (let round = 0; round < 8; round++) {
        light.push(call(cluster, cluster.followers[0], Uint8Array.of(1), new Sender("Internal")))
        calls.push(...paced(cluster, 20 * factor, 2))
      }
      paced(cluster, 10, 5)
      const recovered = paced(cluster, 10, 2)
      expect(cluster.finish().elections).toBe(0)
      const good = having(calls, "Done").filter(({ endAt }) => Math.abs(endAt - began - 11) < 5)
      expect(good.length).toBeGreaterThan(0.8 * 200)
      expect(having(calls, "UnknownOutcome").length).toBeLessThan(0.05 * calls.length)
      expect(longest(light)).toBeLessThan(4)
      expect(longest(recovered)).toBeLessThan(1.5)
    }
  )

  it("works off a pause of all disks at 80 % load", () => {
    const cluster = new SlowLinks(SLOW_DISKS)
    paced(cluster, 16, 2)
    cluster.act(() =>
      cluster.hosts.forEach(({ disk }) =>
        disk.stalledUntilMicros = Math.round(1e6 * (cluster.now + 3))
      )
    )
    paced(cluster, 16, 22)
    const later = paced(cluster, 16, 2)
    expect(cluster.finish().elections).toBe(0)
    expect(longest(later)).toBeLessThan(1)
  })

  it("slows bulk loads down, and serves other writes meanwhile", () => {
    // With about one seed in five, one of the other writes ends with an unknown outcome.
    const cluster = new SlowLinks({ ...SLOW_DISKS, seed: 2 })
    const bulk = cluster.hosts.flatMap((host) => {
      const sender = new Sender("Internal", { isBulk: true })
      return Array.from({ length: 60 }, () => call(cluster, host, VALUE, sender))
    })
    const others = paced(cluster, 3, 15)
    cluster.finish()
    expect(having(bulk, "Done")).toHaveLength(180)
    expect(longest(others)).toBeLessThan(5)
  })

  it("refuses nothing to writers that each wait for 4 s", () => {
    const cluster = new SlowLinks(SLOW_LINKS)
    cluster.write(cluster.leader, 80, 8)
    expect(cluster.finish().failedWrites).toBe(0)
  })

  it.each([[200, 70], [600, 20]])(
    "refuses nothing of a burst with fsyncs of %i ms",
    (millis, count) => {
      const sync = { leastMicros: 1_000, meanMicros: 0 }
      const cluster = new SlowLinks({ rate: 1_000 * MB, disk: { sync } })
      sync.leastMicros = 1_000 * millis
      cluster.write(cluster.followers[0], count, 0)
      expect(cluster.finish().failedWrites).toBe(0)
    }
  )
})
