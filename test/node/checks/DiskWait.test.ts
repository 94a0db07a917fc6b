import { expect, it } from "vitest"
import * as DiskWait from "../../../src/node/checks/DiskWait.js"
import * as Ticker from "../../../src/node/Ticker.js"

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
