/** Simulates a cluster whose disks have a throughput. */
import assert from "node:assert/strict"
import type { RaftCache } from "raftcache"
import { Simulation, Swarm } from "raftcache/sim"

/** This function only has to compile. */
export const isBehind = ({ diskWaitMillis = 0, isOverloaded = false }: RaftCache.Status): boolean =>
  isOverloaded || diskWaitMillis > 0

export const run = (): void => {
  const drawn = Swarm.draw(3, { nodes: 3 })
  const report = Simulation.run({
    ...drawn,
    operations: drawn.operations.slice(0, 20),
    network: { ...drawn.network, dialsAgain: true },
    disk: { ...drawn.disk, bytesPerSecond: 1_000_000 },
    faults: []
  })
  assert.equal(report.violation, undefined)
  assert.ok(report.ackedWrites > 0)
}
