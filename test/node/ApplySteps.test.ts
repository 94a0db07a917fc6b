import { describe, expect, it } from "@effect/vitest"
import { Effect, References } from "effect"
import type { Dependencies } from "../../src/node/ApplySteps.ts"
import { ApplySteps, WORK_BYTES_PER_MICRO } from "../../src/node/ApplySteps.ts"
import type { Event } from "../../src/raft/Event.ts"
import type { State } from "../../src/raft/State.ts"
import { defaultLimits } from "../../src/raft/State.ts"
import { DIVERGED } from "../../src/service/RequestRules.ts"
import { realClock } from "../Clocks.ts"
import { follower } from "../raft/Fixtures.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse } from "./TestCluster.ts"

/** After the first of the two steps of entry 1. */
const begun = (trial?: { index: 1; isDecided: boolean }, changes: Partial<Dependencies> = {}) => {
  const reads = {
    areHeld: false,
    hold: () => void (reads.areHeld = true),
    release: () => void (reads.areHeld = false)
  }
  const steps = new ApplySteps({
    applier: { applied: 0, isWithinEntry: true, apply: () => [undefined].values() } as never,
    trials: { current: () => trial } as never,
    takeHold: () => undefined,
    cursor: (log, index) => log.at(index),
    pace: { isBehind: () => false },
    reads,
    clock: realClock(),
    offer: () => {},
    rest: (work) => work(),
    ...changes
  })
  steps.begin([])
  return { reads, steps }
}

it("an entry holds reads until its last step", () => {
  const { reads, steps } = begun()
  expect(reads.areHeld).toBe(true)
  steps.step()
  expect(reads.areHeld).toBe(false)
})

const clockAt = (millis: () => number) =>
  realClock({ monotonicTimeNanosUnsafe: () => BigInt(1e6 * millis()) })

it("each batch reports the time of its own steps as work", () => {
  let millis = 0
  const micros: Array<number> = []
  const { steps } = begun(undefined, {
    clock: clockAt(() => millis++),
    offer: (input) => "workBytes" in input && micros.push(input.workBytes / WORK_BYTES_PER_MICRO)
  })
  steps.step()
  steps.begin([])
  steps.step()
  expect(micros).toEqual([2_000, 2_000])
})

it.each([[199, true, false], [200, true, true], [1, false, true]])(
  "entries have waited %i ms for a snapshot that is still behind: %s. They begin: %s",
  (waitedMillis, isBehind, begins) => {
    let millis = 1_000
    const pace = { isBehind: () => true }
    const { steps } = begun(undefined, { clock: clockAt(() => millis), pace })
    millis += waitedMillis
    pace.isBehind = () => isBehind
    steps.step()
    expect(steps.isApplying).toBe(begins)
  }
)

describe("a script without a verdict", () => {
  const state = follower({ log: [1, 1, 1], limits: { ...defaultLimits, snapshotBytes: 1 } })

  it("is abandoned for a snapshot, and reads wait until that is loaded", () => {
    const { reads, steps } = begun({ index: 1, isDecided: false })
    const events: Array<Event> = []
    const core = { step: (event: Event) => events.push(event), send: () => {}, newRef: () => 1 }
    steps.follow({ ...state, log: state.log.compact(1) }, core)
    expect(events).toEqual([{ _tag: "Applied", index: 0, abandonsRest: true }])
    steps.step()
    expect([reads.areHeld, steps.isApplying]).toEqual([true, true])
    steps.applied()
    expect([reads.areHeld, steps.isApplying]).toEqual([false, false])
  })

  it("shows that its node has diverged, if the leader has applied it without one", () => {
    const { reads, steps } = begun({ index: 1, isDecided: false }, { clock: clockAt(() => 0) })
    const hasDiverged = (applied: number, leaderCommit: number, commit: number) => {
      steps.leaderPassed({ applied, commit: leaderCommit })
      steps.follow({ ...state, commit }, undefined as never)
      return steps.hasDiverged
    }
    expect([hasDiverged(0, 1, 1), hasDiverged(1, 3, 2), hasDiverged(9, 9, 3)])
      .toEqual([false, false, true])
    steps.step()
    expect([reads.areHeld, steps.isBusy, steps.needsVerdict, steps.describe()])
      .toEqual([true, false, false, DIVERGED.busy])
    steps.abandon()
    expect(steps.hasDiverged).toBe(false)
  })

  it("lets a node that is far behind take more entries", () => {
    const behind: State = { ...state, commit: 3, log: state.log.unload(Infinity, 3) }
    const isOverwhelmed = (isDecided: boolean) =>
      begun({ index: 1, isDecided }).steps.isOverwhelmed(behind)
    expect([false, true].map(isOverwhelmed)).toEqual([false, true])
  })
})

it.effect("a stale read waits while its node loads a snapshot", () =>
  Effect.gen(function*() {
    const limits = { ...defaultLimits, trailingEntries: 0 }
    const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 1, limits)
    const leader = yield* elapse(cluster.leader)
    const behind = cluster.ids.find((id) => id !== leader)!
    cluster.hub.isolate(behind)
    yield* elapse(cluster.write(leader, TestCluster.set("k", "v")))
    yield* elapse(cluster.snapshot(leader))
    const store = cluster.store(behind)
    const unload = store.unload.bind(store)
    store.unload = () => {
      cluster.readGate.closeUnsafe()
      unload()
    }
    cluster.hub.heal()
    yield* elapse(Effect.repeat(Effect.sleep(50), { until: () => store.isChanging }))
    yield* Effect.forkChild(Effect.delay(cluster.readGate.open, 100))
    expect(yield* elapse(cluster.read(behind, "k", "stale"))).toBe("v")
  }).pipe(Effect.provideService(References.MinimumLogLevel, "None")))
