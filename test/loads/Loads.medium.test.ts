import { describe, expect, it } from "vitest"
import { measure } from "./Loads.ts"

const SEED = 1

describe("a cluster that can keep up", () => {
  it.each(
    [
      "everysec, fsync 1.5 s",
      "everysec, fsync 0.6 s before load",
      "everysec, fsync 1.5 s before load"
    ] as const
  )("lets no write wait for the disk: %s", (load) => {
    expect(measure(load, SEED)).toEqual({ "failed %": 0, "slow %": 0, elections: 0 })
  })

  it.each(
    [
      "leader's fsync 0.7 s",
      "leader's fsync 1.2 s, all at the leader",
      "leader's fsync 1.2 s, all at a follower"
    ] as const
  )(
    "confirms every write: %s",
    (load) => expect(measure(load, SEED)).toMatchObject({ "failed %": 0, elections: 0 })
  )

  it("wastes no slow fsync on a small batch in a burst", () => {
    expect(measure("burst, one node, fsync 0.6 s", SEED)["p99 s"]).toBeLessThan(3)
  })

  it("executes the write of a closed connection, and does so before a later write", () => {
    expect(measure("reconnect in a burst", SEED)).toMatchObject({ overtaken: 0, "failed %": 0 })
  })

  it("recovers from a pause if its request timeout is that of clients that retry", () => {
    expect(measure("retries after 1 s, request timeout 1 s", SEED)["failed %"]).toBe(0)
  })
})

describe("a Redis client that sends faster than the disks write", () => {
  it.each(
    [
      "Redis, pipe of small values",
      "Redis, pipe of 7 KB values",
      "Redis, pipe of 1 MB values",
      "Redis, six pipes, queue of 8 MB",
      "Redis, loop that awaits nothing",
      "Redis, pause 1.5 s, request timeout 1 s, import"
    ] as const
  )("waits, and no write fails: %s", (load) => expect(measure(load, SEED)["failed %"]).toBe(0))

  it.each([2, 3])("waits beside five others, in whatever order they start: seed %i", (seed) => {
    expect(measure("Redis, six pipes, queue of 8 MB", seed)["failed %"]).toBe(0)
  })

  it("gets refusals after its request timeout if it is an ordinary client", () => {
    expect(measure("Redis, pause 1.5 s, request timeout 1 s", SEED)["failed %"]).toBeGreaterThan(0)
  })
})

describe("an overloaded cluster", () => {
  it.each(["overload 2x, counter 10/s", "overload 5x, everysec"] as const)(
    "keeps its goodput, its leader and its light clients: %s",
    (load) => {
      const measures = measure(load, SEED)
      expect(measures).toMatchObject({
        "light %": 0,
        "connect %": 0,
        "lease lost": 0,
        elections: 0
      })
      expect(measures["goodput %"]).toBeGreaterThan(80)
    }
  )

  it("of one node confirms every write of a counter", () => {
    expect(measure("overload 2x, counter 10/s, one node", SEED)["light %"]).toBe(0)
  })
})
