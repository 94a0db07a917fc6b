import { expect, it } from "vitest"
import * as DiskWait from "../../../src/node/checks/DiskWait.ts"
import * as Ticker from "../../../src/node/Ticker.ts"

it("the wait for the disk includes a deferred fsync, for which no write waits", () => {
  let isSynced = false
  const measure = DiskWait.make({ watchSync: () => () => isSynced } as never)
  const at = (millis: number) =>
    measure(
      { configuration: { sync: "everysec" }, now: Ticker.toTicks(millis), writes: [] } as never
    )
  expect([at(1_000), at(2_000), at(9_000)]).toEqual([0, 1_000, 8_000])
  isSynced = true
  expect(at(10_000)).toBe(0)
})

it("the wait leaves out the queue of a disk that works, but not that of one that hangs", () => {
  const measure = DiskWait.make({} as never)
  const at = (seconds: number, persistedSeq: number) => {
    const now = Ticker.toTicks(1_000 * seconds)
    return measure({ configuration: {}, now, persistedSeq, writes: [{ since: 0 }] } as never)
  }
  expect([at(4, 0), at(5, 1), at(6, 2), at(7, 3), at(12, 3)]).toEqual([4e3, 1e3, 1e3, 1e3, 6e3])
})
