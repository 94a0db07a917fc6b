import { describe, expect, it } from "vitest"
import type { Limits } from "../../../src/raft/Limits.ts"
import { defaultLimits } from "../../../src/raft/Limits.ts"
import * as Swarm from "../../../src/sim/faults/Swarm.ts"

const FEATURES = ["aheadBytes", "leaseIdleTimeouts", "retentionFactor", "tailBytes"] as const

describe("the limits of the swarm", () => {
  const all = Array.from({ length: 200 }, (_, at) => Swarm.draw(at + 1).limits)
  const turnedOff = (limits: Limits): number =>
    FEATURES.filter((name) => limits[name] === defaultLimits[name]).length
  const complete = all.filter((limits) => turnedOff(limits) === 0)

  it("turn everything on in at least three quarters of the seeds, as a node does", () => {
    expect(complete.length / all.length).toBeGreaterThanOrEqual(3 / 4)
  })

  it("turn everything off in some seeds, as the default limits do", () => {
    expect(all.map(turnedOff)).toContain(FEATURES.length)
  })

  it.each([...FEATURES, "narrowRoundTicks", "roundsPerTick", "windowsBytes"] as const)(
    "have several sizes for %s",
    (name) => expect(new Set(complete.map((limits) => limits[name])).size).toBeGreaterThan(1)
  )
})
