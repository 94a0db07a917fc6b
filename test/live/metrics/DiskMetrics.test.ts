import { expect, it, vi } from "vitest"
import { LateSync } from "../../../src/live/LateSync.ts"
import * as DiskMetrics from "../../../src/live/metrics/DiskMetrics.ts"

it.each([{ bsize: 2 ** 20, frsize: 4096 }, { bsize: 4096 }, { bsize: 4096, frsize: 0 }])(
  "a disk with %j has blocks of 4 KiB",
  (sizes) => {
    const space = { ...sizes, bavail: 2, blocks: 10 }
    vi.spyOn(LateSync.prototype, "space").mockReturnValueOnce(space as never)
      .mockReturnValueOnce(space as never)
    const figures = DiskMetrics.rows.slice(0, 2).map((row) => row.read({ folder: "data" }))
    expect(figures).toEqual([8_192, 40_960])
  }
)
