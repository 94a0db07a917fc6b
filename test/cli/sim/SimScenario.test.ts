import { assert, describe, it } from "@effect/vitest"
import * as SimScenario from "../../../src/cli/sim/SimScenario.ts"
import { scenarioOf } from "./SimFake.ts"

describe("the description of a scenario", () => {
  it("contains all options, and each fault with its time", () => {
    assert.strictEqual(
      SimScenario.describe(scenarioOf(42)),
      `\
seed 42: 3 nodes
  fibers     scheduled by random priorities, changed 2 times in 10,000 steps
  time       in steps of 1 us, events within 0 us may swap; faults end at 10 s
  timeouts   election 300 ms, heartbeat 50 ms, request 1000 ms
  limits     appendBytes 1,024, inflightAppends 4, inflightBytes 4,096, uncommittedBytes 8,192, \
applyBytes 2,048, snapshotEntries 10, snapshotBytes 4,096, trailingEntries 5, trailingBytes 2,048, \
chunkBytes 512, inflightChunkBytes 1,024, clockDriftPercent 25, tailBytes ∞, windowsBytes 4,096, \
retentionFactor 3, roundsPerTick 4, narrowRoundTicks 5, leaseIdleTimeouts 30, aheadBytes 300, \
segmentBytes 65,536
  network    delay 1 ms+500 us, 1.5% lost, reports unreachable nodes
  disk       write 1 ms+500 us, sync 1 ms+500 us, a power cut keeps random sectors of the \
unsynced data
  clocks     n1 -20 ms +50 ppm, n2 +0 ms +0 ppm, n3 +7 ms -3 ppm
  requests   1 by 1 client (1 read, 1 without a time limit), the last at 900 us
  leases     none
  faults     2
           1.5 s  for 250 us        links cut: n1 to n2, n2 to n1
             2 s  for 40 ms         the leader is paused`
    )
  })

  it("has the longest election timeout, if a process has another one", () => {
    const starts = [[{ featureLevel: 11, electionTimeoutMillis: 900 }]]
    assert.include(SimScenario.describe({ ...scenarioOf(42), starts }), "election 300 to 900 ms,")
  })
})
