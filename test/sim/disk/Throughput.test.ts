import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Disk } from "../../../src/service/Disk.ts"
import { SimDisk } from "../../../src/sim/disk/SimDisk.ts"
import * as Scenarios from "../Scenarios.ts"

/** A disk that writes one byte in a millisecond. Each sync takes another 10 ms. */
const make = () => {
  const sync = { leastMicros: 10_000, meanMicros: 0 }
  const world = Scenarios.world(Scenarios.disk({ bytesPerSecond: 1_000, sync }))
  const device = new SimDisk(world, 0)
  const disk = Scenarios.value(world, Effect.provide(Disk, device.layer()))
  const syncedAtMillis: Array<number> = []
  const write = (file: string, bytes: number) =>
    Scenarios.fork(
      world,
      disk.append(file, new Uint8Array(bytes)).pipe(
        Effect.andThen(disk.sync(file)),
        Effect.map(() => syncedAtMillis.push(Math.floor(world.nowMicros / 1_000)))
      )
    )
  const finish = () => {
    Scenarios.settle(world)
    return syncedAtMillis
  }
  return { device, finish, write }
}

describe("a simulated disk with a throughput", () => {
  it("shares it among all files, and writes each byte once", () => {
    const { finish, write } = make()
    for (const file of ["a", "b", "a"]) write(file, 100)
    expect(finish()).toEqual([110, 210, 310])
  })

  it("saves none of it while it is idle", () => {
    const { finish, write } = make()
    write("a", 100)
    finish()
    write("a", 100)
    expect(finish()).toEqual([110, 220])
  })

  it("writes nothing during a stall", () => {
    const { device, finish, write } = make()
    device.stalledUntilMicros = 500_000
    write("a", 100)
    expect(finish()).toEqual([610])
  })

  it("loses its queue with the power", () => {
    const { device, finish, write } = make()
    write("a", 5_000)
    device.cutPower()
    write("b", 100)
    expect(finish()).toEqual([110])
  })

  it("is fast when the faults have ended", () => {
    const { device, finish, write } = make()
    write("a", 5_000)
    device.heal()
    write("a", 5_000)
    expect(finish()).toEqual([0, 0])
  })
})
