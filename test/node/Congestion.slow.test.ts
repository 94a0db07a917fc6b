/** Unless a test says otherwise, three nodes have links of 2.5 MB/s, and values have 100 KB. */
import { describe, expect, it } from "@effect/vitest"
import type { TransferOutcome } from "../../src/node/Node.ts"
import { STOP_GRACE_MILLIS } from "../../src/node/NodeProgram.ts"
import { turn } from "../Turn.ts"
import type { Options } from "./SlowLinks.ts"
import { KB, leads, links, MB, SlowLinks } from "./SlowLinks.ts"

const UNHARMED = { elections: 0, failedWrites: 0, failedReads: 0 }

describe("a congested cluster keeps its leader and fills its links", () => {
  const far = { rate: 50 * MB, roundTripMillis: 70, electionTimeoutMillis: 1_000 }

  it.each<[string, Options, writers: Array<number>, seconds: number, share: number]>([
    ["64 writers at the leader", {}, [64], 5, 0.9],
    ["64 writers at a follower", {}, [0, 64], 10, 0.8],
    ["88 writers at a follower", {}, [0, 88], 10, 0.8],
    ["a long election timeout", { electionTimeoutMillis: 2_000 }, [0, 64], 10, 0.8],
    ["32 writers at each follower", {}, [0, 32, 32], 5, 0.8],
    ["24 writers at each node", {}, [24, 24, 24], 5, 0.8],
    ["links of 1 Mbit/s", { rate: 125 * KB }, [1, 1, 1], 20, 0.8],
    ["fast links with a long round trip", far, [0, 200], 2, 0.75]
  ])("with %s", async (_, options, writers, seconds, share) => {
    const cluster = new SlowLinks(options)
    const hosts = [cluster.leader, ...cluster.followers]
    writers.forEach((count, at) => cluster.write(hosts[at]!, count, seconds))
    for (let slice = 0; slice < 9; slice++) {
      cluster.wait(seconds / 10)
      await turn()
    }
    const result = cluster.finish()
    expect(result).toMatchObject(UNHARMED)
    expect(result.bytesPerSecond).toBeGreaterThan(share * (options.rate ?? 2.5 * MB))
    expect(result.sentBytes).toBeLessThan(1.05 * result.writtenBytes)
  })

  it.each([300, 1_000])("when the rate falls, with a timeout of %d ms", (electionTimeoutMillis) => {
    const cluster = new SlowLinks({ rate: 25 * MB, electionTimeoutMillis })
    cluster.write(cluster.leader, 64, 3)
    cluster.wait(1.2)
    cluster.network.throttle(links(cluster.hosts, cluster.hosts), 2.5 * MB)
    expect(cluster.finish()).toMatchObject(UNHARMED)
  })

  it("if its quorum needs a fast and a slow follower", () => {
    const cluster = new SlowLinks({ nodes: 5 })
    const [, fast, ...dead] = cluster.followers
    for (const host of dead) cluster.kill(host)
    cluster.network.throttle(links([cluster.leader], [fast]), 1_000 * MB)
    cluster.write(cluster.leader, 32, 0)
    expect(cluster.finish()).toMatchObject(UNHARMED)
  })
})

describe("a large value causes no election, and is sent once", () => {
  it.each([
    [0.6, 2.5, "the leader"],
    [2, 2.5, "the leader"],
    [8, 2.5, "the leader"],
    [8, 12.5, "the leader"],
    [8, 30, "the leader"],
    [0.2, 0.05, "the leader"],
    [5, 2.5, "a follower"]
  ])("with %s MB at %s MB/s at %s", (size, rate, where) => {
    const cluster = new SlowLinks({ rate: rate * MB })
    cluster.write(where === "the leader" ? cluster.leader : cluster.followers[0], 1, 0, size * MB)
    const result = cluster.finish()
    expect(result).toMatchObject(UNHARMED)
    expect(result.sentBytes).toBeLessThan(1.1 * size * MB)
  })

  it("although a follower restarts meanwhile", () => {
    const cluster = new SlowLinks()
    cluster.write(cluster.leader, 1, 0, 8 * MB)
    cluster.wait(0.5)
    cluster.kill(cluster.followers[1])
    cluster.act(() => cluster.followers[1].start())
    expect(cluster.finish()).toMatchObject(UNHARMED)
  })
})

describe("writes that cannot cross the links within the request timeout fail without an election", () => {
  it("if they are too many", () => {
    const cluster = new SlowLinks()
    cluster.write(cluster.leader, 200, 0)
    const { elections, writtenBytes } = cluster.finish()
    expect([elections, Math.round(writtenBytes / MB)]).toEqual([0, 12])
  })

  it("if a value from a follower cannot cross twice", () => {
    const cluster = new SlowLinks()
    cluster.write(cluster.followers[0], 1, 0, 8 * MB)
    expect(cluster.finish()).toMatchObject({ elections: 0, failedWrites: 1 })
  })
})

describe("a follower that returns is sent about what it lacks", () => {
  const limits = { snapshotEntries: 300, trailingEntries: 0 }

  it.each<[string, Options]>([
    ["from the log", {}],
    ["from a snapshot", { limits, snapshotBytes: 5 * MB }],
    ["from a snapshot whose chunks take long", { limits, snapshotBytes: MB, rate: 125 * KB }]
  ])("%s", (_, options) => {
    const cluster = new SlowLinks(options)
    cluster.kill(cluster.followers[1])
    cluster.write(cluster.leader, 400, 0, KB)
    cluster.wait(25)
    cluster.countFromNow()
    cluster.act(() => cluster.followers[1].start())
    const result = cluster.finish()
    expect(result).toMatchObject(UNHARMED)
    expect(result.sentBytes).toBeLessThan(1.2 * (options.snapshotBytes ?? 400 * KB))
  })
})

describe("forwarded writes are sent at most twice", () => {
  const lose = (cluster: SlowLinks) => {
    const link = links([cluster.followers[0]], [cluster.leader])
    cluster.network.cut(link)
    cluster.wait(0.2)
    cluster.network.reconnect(link)
  }
  const reset = ({ followers, leader, network }: SlowLinks) =>
    network.reset(links([followers[0]], [leader]))

  it.each<[string, number, (cluster: SlowLinks) => void, elections: number]>([
    ["the first ones are lost", 0, lose, 0],
    ["the last ones are lost", 0.85, lose, 0],
    ["the connection is reset", 0.3, reset, 0],
    ["the leader dies", 0.3, (cluster) => cluster.kill(cluster.leader), 1]
  ])("if %s", (_, seconds, fault, elections) => {
    const cluster = new SlowLinks()
    cluster.write(cluster.followers[0], 24, 0)
    cluster.wait(seconds)
    fault(cluster)
    const result = cluster.finish()
    expect(result).toMatchObject({ elections, failedWrites: 0 })
    expect(result.sentBytes).toBeLessThan(2.05 * result.writtenBytes)
  })
})

describe("a failed leader is replaced within 0.7 s", () => {
  const faults: Record<string, (cluster: SlowLinks) => void> = {
    "hears nothing": ({ followers, leader, network }) => network.cut(links(followers, [leader])),
    "reaches nobody": ({ followers, leader, network }) => network.cut(links([leader], followers)),
    "dies": (cluster) => cluster.kill(cluster.leader)
  }
  const loads: Record<string, (cluster: SlowLinks) => void> = {
    "a large value": (cluster) => cluster.write(cluster.leader, 1, 0, 8 * MB),
    "writes at all nodes": (cluster) => cluster.hosts.forEach((host) => cluster.write(host, 24, 0))
  }
  const cases = Object.keys(faults).flatMap((fault) =>
    Object.keys(loads).flatMap((load) => [2.5, 0.3].map((rate) => [fault, load, rate] as const))
  )

  it.each(cases)("if it %s during %s at %s MB/s", (fault, load, rate) => {
    const cluster = new SlowLinks({ rate: rate * MB })
    loads[load]!(cluster)
    cluster.wait(0.7)
    expect(leads(cluster.leader)).toBe(true)
    faults[fault]!(cluster)
    expect(cluster.wait(5, () => cluster.followers.some(leads))).toBeLessThan(0.7)
  })
})

it("a leader that reaches only a minority is not kept by the writes that others forward", () => {
  const cluster = new SlowLinks({ nodes: 5 })
  const [, dead, ...unreached] = cluster.followers
  cluster.kill(dead)
  for (const host of unreached) cluster.write(host, 1, 0, 8 * MB)
  cluster.network.cut(links([cluster.leader], unreached))
  expect(cluster.wait(5, () => cluster.followers.some(leads))).toBeLessThan(1.3)
})

describe("a leader whose own link is slow", () => {
  const slowLeader = () => {
    const cluster = new SlowLinks({ rate: 10 * MB })
    cluster.network.throttle(links([cluster.leader], cluster.followers), MB)
    return cluster
  }
  const delayOf = ({ leader }: SlowLinks) => leader.node!.status().heartbeatDelayMillis

  it("stays, and reports the delay of its heartbeats while that lasts", () => {
    const cluster = slowLeader()
    cluster.write(cluster.followers[0], 16, 11)
    expect(cluster.wait(20, () => delayOf(cluster)! > 1_000)).toBeCloseTo(10.4, 0)
    expect(cluster.finish()).toMatchObject(UNHARMED)
    cluster.wait(10)
    expect(delayOf(cluster)).toBe(0)
  })

  it("does not report a single burst", () => {
    const cluster = slowLeader()
    cluster.write(cluster.leader, 30, 0)
    cluster.wait(15, () => delayOf(cluster) !== 0)
    expect(delayOf(cluster)).toBe(0)
  })

  it.each([["itself", 0], ["the target", 1], ["the third node", 2]])(
    "transfers its leadership while clients write at %s",
    (_, writer) => {
      const cluster = slowLeader()
      const { followers, followers: [{ id }], leader } = cluster
      const outcomes: Array<TransferOutcome> = []
      cluster.write([leader, ...followers][writer]!, 24, 3.5)
      cluster.wait(1)
      cluster.act(() => leader.node!.transfer(id, (outcome) => outcomes.push(outcome)))
      expect(cluster.finish()).toMatchObject({ ...UNHARMED, elections: 1 })
      expect(outcomes).toEqual([{ _tag: "Transferred", to: id }])
    }
  )

  it.each([["others have", false, 0.6], ["it has", true, STOP_GRACE_MILLIS / 1_000]])(
    "stops in the usual time while %s pending writes",
    (_, areOwn, seconds) => {
      const cluster = slowLeader()
      cluster.act(() =>
        (areOwn ? cluster.leader : cluster.followers[0]).node!.write(
          new Uint8Array(4 * MB),
          () => {}
        )
      )
      cluster.wait(0.5)
      cluster.act(() => cluster.leader.stop())
      expect(cluster.wait(9, () => cluster.leader.status === "Down")).toBeLessThan(seconds + 0.1)
    }
  )
})
