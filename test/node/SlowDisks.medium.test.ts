/** Clusters whose disks are slow or hang. All times are virtual, in seconds. */
import { describe, expect, it } from "@effect/vitest"
import type { Host } from "../../src/sim/cluster/Host.ts"
import type { Options } from "./SlowLinks.ts"
import { KB, leads, MB, SlowLinks } from "./SlowLinks.ts"

const UNHARMED = { elections: 0, failedWrites: 0, failedReads: 0 }

const start = (options: Options = {}, down = 0) => {
  const cluster = new SlowLinks({ rate: 1_000 * MB, roundTripMillis: 1, ...options })
  for (const host of cluster.followers.slice(cluster.followers.length - down)) cluster.kill(host)
  return cluster
}

const stall = (cluster: SlowLinks, hosts: ReadonlyArray<Host>, seconds: number) => {
  for (const { disk } of hosts) disk.stalledUntilMicros = Math.round(1e6 * (cluster.now + seconds))
}

/** Runs `request`, and returns the tag of its outcome if that arrives within `seconds`. */
const outcomeOf = (
  cluster: SlowLinks,
  seconds: number,
  request: (answer: (outcome: { readonly _tag: string }) => void) => void
) => {
  let tag: string | undefined
  cluster.act(() => request(({ _tag }) => tag = _tag))
  cluster.wait(seconds, () => tag !== undefined)
  return tag
}

describe("if fsyncs take 0.65 s", () => {
  it.each([[2, 3, 1], [4, 5, 1], [1, 3, 5], [2, 5, 5]])(
    "on %d survivors of %d nodes, a dead leader is replaced",
    (slow, nodes, mostTerms) => {
      const cluster = start({ nodes })
      const { followers, leader } = cluster
      const { commit, term } = leader.node!.state()
      const state = () => followers[0].node!.state()
      cluster.kill(leader)
      cluster.wait(10, () => {
        stall(cluster, followers.slice(-slow), 0.65)
        return state().commit > commit
      })
      expect(state().commit).toBeGreaterThan(commit)
      expect(state().term - term).toBeLessThanOrEqual(mostTerms)
    }
  )
})

describe("if all disks pause for 3 s", () => {
  it.each([[1, 0], [3, 0], [3, 1], [5, 0], [5, 2]])(
    "reads go on at %d nodes with %d down",
    (nodes, down) => {
      const cluster = start({ nodes }, down)
      stall(cluster, cluster.hosts, 3)
      cluster.write(cluster.leader, 1, 0, KB)
      cluster.wait(2)
      for (const { node } of cluster.hosts.filter(({ status }) => status !== "Down")) {
        expect(outcomeOf(cluster, 0.1, node!.read)).toBe("Readable")
      }
      expect(cluster.finish()).toMatchObject(UNHARMED)
    }
  )

  it("writes go on under everysec", () => {
    const cluster = start({ sync: "everysec" })
    stall(cluster, cluster.hosts, 3)
    for (const bytes of [KB, MB]) {
      expect(
        outcomeOf(
          cluster,
          0.1,
          (answer) => cluster.leader.node!.write(new Uint8Array(bytes), answer)
        )
      ).toBe("Done")
      cluster.wait(1.2)
    }
  })
})

describe("a leader whose disk hangs is replaced after three election timeouts", () => {
  it.each<[string, number, (cluster: SlowLinks) => void]>([
    ["if the others are healthy", 3, () => {}],
    ["if one of five nodes is down", 5, (cluster) => cluster.kill(cluster.followers[1])],
    ["if a second of five disks hangs", 5, (cluster) => stall(cluster, [cluster.followers[1]], 60)]
  ])("%s", (_, nodes, harm) => {
    const cluster = start({ nodes })
    harm(cluster)
    stall(cluster, [cluster.leader], 60)
    cluster.write(cluster.followers[0], 1, 0, KB)
    expect(cluster.wait(10, () => !leads(cluster.leader))).toBeCloseTo(0.9, 1)
    cluster.wait(1)
    expect(cluster.followers.some(leads)).toBe(true)
  })
})

it("a transfer to a node whose disk hangs ends although that node forwards writes", () => {
  const cluster = start()
  const { followers: [target], leader } = cluster
  const forwardFor = (tenths: number) => {
    for (let left = tenths; left > 0; left--) {
      cluster.write(target, 1, 0, KB)
      cluster.wait(0.1)
    }
  }
  const outcomes: Array<unknown> = []
  stall(cluster, [target], 3)
  forwardFor(2)
  cluster.act(() => leader.node!.transfer(target.id, (outcome) => outcomes.push(outcome)))
  forwardFor(4)
  expect(outcomes).toMatchObject([{ why: "TimedOut" }])
  expect(cluster.finish()).toMatchObject(UNHARMED)
})

describe("on disks of 1 MB/s, a leader stays", () => {
  it("under everysec, while clients write as fast as they can", () => {
    const cluster = start({ disk: { bytesPerSecond: MB }, sync: "everysec" })
    cluster.write(cluster.leader, 4, 1.5)
    const result = cluster.finish()
    expect(result).toMatchObject(UNHARMED)
    // The disks take 1.5 MB in this time. The rest is unsynced or in flight.
    expect(result.writtenBytes).toBeLessThan(3 * MB)
  })

  it("while it writes a snapshot", () => {
    const cluster = start({ disk: { bytesPerSecond: MB }, snapshotBytes: 1.5 * MB })
    cluster.write(cluster.leader, 1, 1, 50 * KB)
    cluster.act(() => cluster.leader.node!.snapshot(() => {}))
    expect(cluster.finish()).toMatchObject(UNHARMED)
  })
})
