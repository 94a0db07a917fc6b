/** Runs a follower of the consensus core on a slow link. */
import assert from "node:assert/strict"
import { Configuration, Raft, State } from "raftcache/raft"
import type { Event } from "raftcache/raft"

const config: State.Config = {
  id: "a",
  bootstrap: Configuration.bootstrap(["a", "b", "c"]),
  electionTimeoutTicks: 10,
  heartbeatTicks: 1,
  seed: 1,
  repeatsReads: true,
  limits: State.defaultLimits
}

const heartbeat: Event.Event = {
  _tag: "Receive",
  from: "b",
  message: { _tag: "Heartbeat", term: 1, round: 1, commit: 0 }
}
const persisted: Event.Event = { _tag: "Persisted", seq: 1 }
const read: Event.Event = { _tag: "Read", ref: 1, mode: "linearizable" }
const tick: Event.Event = { _tag: "Tick", count: 8 }
const data: Event.DataArrived = { _tag: "DataArrived", from: "b" }

const stateAfter = (...events: ReadonlyArray<Event.Event>): State.State =>
  events.reduce((state, event) => Raft.step(state, event)[0], Raft.boot(config, State.nothing))

export const run = (): void => {
  assert.equal(stateAfter(heartbeat, persisted, tick, tick, tick).role, "PreCandidate")
  // While data of the leader arrives, the follower starts no election, and keeps its read.
  const waiting = stateAfter(heartbeat, persisted, read, tick, data, tick, data, tick)
  assert.equal(waiting.role, "Follower")
  assert.deepEqual(waiting.forwardedReads.map(({ ref }) => ref), [1])
}
