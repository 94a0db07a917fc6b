import { describe, expect, it } from "vitest"
import { defaultLimits, nodeLimits } from "../../src/raft/Limits.ts"

const OFF = { aheadBytes: 0, retentionFactor: 0, tailBytes: Infinity }

it("the default limits turn off what needs the help of a shell", () => {
  expect(defaultLimits).toMatchObject({ ...OFF, leaseIdleTimeouts: Infinity })
})

describe("the limits of a node", () => {
  const shares = { logBytes: 1_000, queueBytes: 2_000, windowsBytes: 3_000 }
  const common = {
    leaseIdleTimeouts: 30,
    narrowRoundTicks: 5,
    roundsPerTick: 4,
    uncommittedBytes: 2_000,
    windowsBytes: 3_000
  }

  it("turn everything on, within its shares of memory", () => {
    const ofDisk = { aheadBytes: 1_000, retentionFactor: 3, tailBytes: 1_000 }
    expect(nodeLimits(shares)).toEqual({ ...defaultLimits, ...common, ...ofDisk })
  })

  it("bound the log by snapshots if it has no disk", () => {
    const ofLog = { ...OFF, snapshotBytes: 1_000, trailingBytes: 0 }
    expect(nodeLimits(shares, false)).toEqual({ ...defaultLimits, ...common, ...ofLog })
  })
})
