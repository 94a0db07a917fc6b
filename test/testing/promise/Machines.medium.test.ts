/** State machines with promises: on real nodes, in memory, and under seeds. */
import { describe, expect, it } from "@effect/vitest"
import { mkdtempDisposableSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { openMachine, openMemoryMachine } from "../../../src/promise/index.ts"
import type { Cluster, Draw } from "../../../src/testing/promise/index.ts"
import { checkMachine, simulate } from "../../../src/testing/promise/index.ts"
import { freePorts } from "../../process/Cluster.ts"
import { failureOf, ImpureSeats, openAs, PEERS, Seats } from "./Helpers.ts"

describe("openMachine", () => {
  it("runs on three nodes, and keeps its state through a restart", async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), "raftcache-seats-"))
    const peers = (await freePorts(3)).map((port, at) => `n${at + 1}=127.0.0.1:${port}`).join()
    const log = (): void => {}
    const opened = (id: string) =>
      openMachine(Seats, { id, peers, data: join(folder.path, id), log })
    for (const guest of ["ann", "bob"]) {
      const all = await Promise.all(["n1", "n2", "n3"].map(opened))
      try {
        expect(await all[0]!.submit({ seat: "1a", guest })).toBe("ann")
        expect(await all[2]!.read((seats) => seats)).toEqual({ "1a": "ann" })
        expect((await all[1]!.status()).id).toBe("n2")
      } finally {
        await Promise.all(all.map(({ close }) => close()))
      }
      await all[0]!.stopped
    }
  })

  it("refuses a wrong definition and wrong options", async () => {
    const options = { id: "n1", peers: PEERS, data: "unused" }
    await expect(openMachine({ ...Seats, restore: undefined! }, options))
      .rejects.toThrow(`"restore" of the state machine must be a function`)
    await expect(openMachine(Seats, { ...options, id: "n4" })).rejects.toThrow("does not contain")
  })
})

describe("openMemoryMachine", () => {
  it("refuses what does not fit the schema, and passes on what apply throws", async () => {
    const thrown = new Error("no seat")
    const apply: typeof Seats.apply = (seats, command, at) => {
      if (command.seat === "") throw thrown
      return [Seats.apply(seats, command, at)[0], String(at.now)]
    }
    const seats = await openMemoryMachine({ ...Seats, apply }, { now: () => 5_000 })
    await expect(seats.submit({ seat: 1 } as never)).rejects.toMatchObject({ code: "Invalid" })
    await expect(seats.submit({ seat: "", guest: "ann" })).rejects.toBe(thrown)
    await expect(seats.read(undefined!)).rejects.toMatchObject({ code: "Invalid" })
    expect(await seats.submit({ seat: "1a", guest: "ann" })).toBe("5000")
    await seats.close()
    await expect(seats.read((all) => all)).rejects.toMatchObject({ code: "Unavailable" })
  })
})

describe("under seeds", () => {
  const opened = (id: string) => openMachine(Seats, { id, peers: PEERS, data: "unused" })
  const failover = async (cluster: Cluster) => {
    const reserve = (id: string, guest: string) =>
      cluster.on(id, async () => (await opened(id)).submit({ seat: "1a", guest }))
    const leader = await cluster.leader()
    await reserve(leader, "ann")
    await cluster.crash(leader)
    expect(await reserve(await cluster.leader(), "bob")).toBe("ann")
  }

  it("a state machine goes through a failover", () =>
    simulate({ machine: Seats, seeds: 5, twice: true }, failover))

  it("its calls end at their timeout", () =>
    simulate({ machine: Seats }, (cluster) =>
      cluster.on("n1", async () => {
        const [seats, began] = [await opened("n1"), Date.now()]
        await cluster.partition("n1")
        await expect(seats.read((all) => all, { timeout: "100ms" })).rejects.toThrow("timeout")
        await expect(seats.submit({ seat: "1a", guest: "ann" }, { timeout: 100 })).rejects.toThrow(
          "the write timed out"
        )
        expect(await seats.read((all) => all, { reads: "stale" })).toEqual({})
        expect(Date.now() - began).toBeLessThan(250)
      })))

  it("an apply that changes its state fails the test", async () => {
    expect(await failureOf(simulate({ machine: ImpureSeats }, failover)))
      .toContain("apply changes the state that it is given")
  })

  it("the nodes replicate either the cache or the state machine", async () => {
    expect(await failureOf(simulate({}, failover))).toContain("Set the option machine")
    expect(await failureOf(simulate({ machine: Seats }, ({ on }) => on("n1", () => openAs("n1")))))
      .toContain("replicate the state machine seats")
  })
})

describe("checkMachine", () => {
  const command = (draw: Draw) => ({ seat: `${draw(3)}`, guest: `guest ${draw(9)}` })
  const options = { seeds: 3, command, shrinkRuns: 0 }

  it("passes a right state machine, and finds a broken invariant and an impure apply", () => {
    const fewer = (limit: number) => ({ few: (seats: object) => Object.keys(seats).length < limit })
    expect(checkMachine(Seats, { ...options, invariants: fewer(4) }).seeds).toBe(3)
    expect(() => checkMachine(Seats, { ...options, invariants: fewer(2) }))
      .toThrow(/^seed 1 failed: few[^]*pass seeds: \[1, 1\]\.$/)
    expect(() => checkMachine(ImpureSeats, { ...options, invariants: {} })).toThrow("changes the")
  })

  it("needs a generator of commands", () => {
    expect(() => checkMachine(Seats, { seeds: 1 } as never)).toThrow("needs the option command")
  })
})
