/** Simulates reads that only a majority confirms, and reads of TTLs. */
import { Either } from "effect"
import assert from "node:assert/strict"
import { State } from "raftcache/raft"
import { Replay, Simulation, Swarm } from "raftcache/sim"
import type { Scenario } from "raftcache/sim"

/** These functions only have to compile. */
export const majorityOf = (state: State.State): State.Majority | undefined => state.majority
export const receiversOf = ({ only }: State.SentRound): ReadonlyArray<string> | undefined => only

const limits: State.Limits = { ...State.defaultLimits, narrowRoundTicks: 5 }

export const run = (): void => {
  const drawn = Swarm.draw(3, { nodes: 3 })
  const operations = drawn.operations.slice(0, 20)
  const scenario: Scenario.Scenario = {
    ...drawn,
    faults: [],
    hasTtlReads: true,
    limits,
    operations
  }
  const report = Simulation.run(scenario)
  assert.equal(report.violation, undefined)
  assert.ok(report.ackedReads > 0)

  const replayed = Either.getOrThrow(Replay.decode(Replay.encode(report))).scenario
  assert.deepEqual([replayed.hasTtlReads, replayed.limits.narrowRoundTicks], [true, 5])
}
