/** Simulates a cluster whose links have a rate. */
import assert from "node:assert/strict"
import type { RaftCache } from "raftcache"
import { Simulation, Swarm } from "raftcache/sim"
import type { Scenario } from "raftcache/sim"

/** This function only has to compile. */
export const isCongested = ({ heartbeatDelayMillis = 0 }: RaftCache.Status): boolean =>
  heartbeatDelayMillis > 0

export const run = (): void => {
  const drawn = Swarm.draw(3, { nodes: 3 })
  const trouble: Scenario.FaultKind = { _tag: "Throttle", links: [[0, 1]], bytesPerSecond: 50_000 }
  const report = Simulation.run({
    ...drawn,
    operations: drawn.operations.slice(0, 20),
    network: { ...drawn.network, bytesPerSecond: 1_000_000 },
    faults: [{ atMicros: 500_000, forMicros: 500_000, trouble }]
  })
  assert.equal(report.violation, undefined)
  assert.ok(report.ackedWrites > 0)
}
