import { assert, describe, it } from "@effect/vitest"
import type { Action } from "../../../../src/raft/Action.ts"
import * as Configurations from "../../../../src/raft/Configuration.ts"
import * as EntryId from "../../../../src/raft/EntryId.ts"
import type { Event } from "../../../../src/raft/Event.ts"
import * as Progress from "../../../../src/raft/replication/Progress.ts"
import * as State from "../../../../src/raft/State.ts"
import { BacklogOracle } from "../../../../src/sim/oracles/process/BacklogOracle.ts"
import { RetryOracle } from "../../../../src/sim/oracles/process/RetryOracle.ts"
import * as Proposal from "../../../../src/wire/Proposal.ts"
import * as Scenarios from "../../Scenarios.ts"

const TIMEOUT_TICKS = 10
const bootstrap = Configurations.bootstrap(["n1", "n2"])
const blank = State.boot(
  {
    id: "n1",
    bootstrap,
    electionTimeoutTicks: TIMEOUT_TICKS,
    heartbeatTicks: 1,
    seed: 1,
    limits: State.defaultLimits
  },
  State.nothing
)

const [WRITE, VERDICT] = [1, 2]
const trials = { current: () => undefined, isVerdict: ([kind]: Uint8Array) => kind === VERDICT }

/** A leader whose steps have the results that the test gives them. */
const makeLeader = () => {
  const world = Scenarios.world()
  const oracle = new RetryOracle(world, new BacklogOracle(world), { trials })
  let state: State.State = { ...blank, role: "Leader", term: 1 }
  const step = (event: Event, changes: Partial<State.State> = {}, actions: Array<Action> = []) => {
    const before = state
    state = { ...state, ...changes }
    oracle.check({ before, event, after: state, actions })
  }
  return {
    oracle,
    step,
    tick: (count = 1) => step({ _tag: "Tick", count }, { now: state.now + count }),
    violated: () => world.violation?.oracle
  }
}

describe("a write that the leader has refused", () => {
  const propose = (kind: number): Event => {
    const position = { client: "0123456789abcdef", epoch: 1, sequence: 1 }
    const bytes = Proposal.encode({ ...position, command: Uint8Array.of(kind) })
    return { _tag: "Propose", items: [{ ref: 1, bytes }] }
  }
  const refused = (changes: Partial<State.State> = {}, kind = WRITE) => {
    const leader = makeLeader()
    leader.step(propose(kind), changes, [{
      _tag: "Reply",
      ref: 1,
      outcome: { _tag: "Overloaded" }
    }])
    leader.tick()
    return leader
  }

  it("must be proposed again in the next tick", () => {
    const leader = refused()
    assert.isUndefined(leader.violated())
    leader.tick()
    assert.strictEqual(leader.violated(), "retried-in-time")
  })

  it("is done with when it has been proposed again", () => {
    const leader = refused()
    leader.step(propose(WRITE))
    leader.tick()
    assert.isUndefined(leader.violated())
  })

  it("may wait only if more than a snapshot's worth of entries waits on the leader's disk", () => {
    const violated = (bytes: number) => {
      const outline = [{ first: 2, last: 2, term: 1, bytes, membership: undefined }]
      const log = { unloaded: 2, last: 2, outline } as unknown as typeof blank.log
      const leader = refused({ applied: 1, commit: 2, log })
      leader.tick()
      return leader.violated()
    }
    assert.strictEqual(violated(State.defaultLimits.snapshotBytes), "retried-in-time")
    assert.isUndefined(violated(State.defaultLimits.snapshotBytes + 1))
  })

  it("may wait for entries that have since left the memory only if it is a verdict", () => {
    const violated = (kind: number, unloaded: number) => {
      const leader = refused({}, kind)
      const log = { unloaded, last: unloaded, outline: [] } as unknown as typeof blank.log
      leader.step({ _tag: "Persisted", seq: 1 }, { log })
      leader.tick()
      return leader.violated()
    }
    assert.isUndefined(violated(VERDICT, 1))
    assert.strictEqual(violated(VERDICT, 0), "retried-in-time")
    assert.strictEqual(violated(WRITE, 1), "retried-in-time")
  })

  it("may wait for a batch to be applied only if the window is full, and it is no verdict", () => {
    const violated = ({ applying = 1, exceedsWindow = true, kind = WRITE }) => {
      const leader = refused({ applying }, kind)
      leader.oracle.writes = { exceedsWindow }
      leader.tick()
      return leader.violated()
    }
    assert.isUndefined(violated({}))
    assert.strictEqual(violated({ applying: 0 }), "retried-in-time")
    assert.strictEqual(violated({ exceedsWindow: false }), "retried-in-time")
    assert.strictEqual(violated({ kind: VERDICT }), "retried-in-time")
  })

  it("may wait while the leader writes to its disk", () => {
    const leader = refused({ writes: [{ seq: 1, last: 1, since: 0 }] })
    leader.tick()
    assert.isUndefined(leader.violated())
  })
})

describe("a transfer of a snapshot to a follower that answers heartbeats", () => {
  const snapshot = { ...blank.snapshots.latest, id: EntryId.make(1, 5), sizeBytes: 100 }
  const chunk: Action = {
    _tag: "SendChunk",
    to: "n2",
    term: 1,
    round: 1,
    snapshot,
    offset: 0,
    lengthBytes: 10
  }
  const heartbeatResponse: Event = {
    _tag: "Receive",
    from: "n2",
    message: { _tag: "HeartbeatResponse", term: 1, round: 1, verifiedTo: 0 }
  }
  const violatedAfter = (ticks: number, actions: Array<Action> = []) => {
    const leader = makeLeader()
    const progress = { n2: Progress.stream(Progress.unknown(1), snapshot, 0) }
    leader.step(heartbeatResponse, { progress }, [chunk])
    leader.tick(ticks)
    leader.step(heartbeatResponse, {}, actions)
    return leader.violated()
  }

  it("may stand still for less than an election timeout", () => {
    assert.isUndefined(violatedAfter(TIMEOUT_TICKS - 1))
  })

  it("must then continue with a chunk", () => {
    assert.strictEqual(violatedAfter(TIMEOUT_TICKS), "retried-in-time")
    assert.isUndefined(violatedAfter(TIMEOUT_TICKS, [chunk]))
  })
})
