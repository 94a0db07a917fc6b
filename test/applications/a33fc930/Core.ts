/** Starts the consensus core with the limits that are off by default. */
import assert from "node:assert/strict"
import { Configuration, Raft, State } from "raftcache/raft"

export const run = (): void => {
  const limits: State.Limits = {
    ...State.defaultLimits,
    windowsBytes: 2 ** 24,
    retentionFactor: 2,
    roundsPerTick: 4
  }
  const bootstrap = Configuration.bootstrap(["a", "b", "c"])
  const config = {
    id: "a",
    bootstrap,
    electionTimeoutTicks: 10,
    heartbeatTicks: 1,
    seed: 1,
    limits
  }
  const [state] = Raft.step(Raft.boot(config, State.nothing), { _tag: "Tick", count: 20 })
  assert.equal(state.role, "PreCandidate")
}
