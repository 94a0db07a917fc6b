import { describe, expect, it } from "@effect/vitest"
import { Clock, Effect, Logger, LogLevel } from "effect"
import { ApplySteps } from "../../src/node/ApplySteps.js"
import type { Event } from "../../src/raft/Event.js"
import type { State } from "../../src/raft/State.js"
import { defaultLimits } from "../../src/raft/State.js"
import { follower } from "../raft/Fixtures.js"
import * as TestCluster from "./TestCluster.js"
import { elapse } from "./TestCluster.js"

/** After the first of the two steps of entry 1. */
const begun = (trial?: { index: 1; isDecided: boolean }) => {
  const reads = {
    areHeld: false,
    hold: () => void (reads.areHeld = true),
    release: () => void (reads.areHeld = false)
  }
  const steps = new ApplySteps({
    applier: { applied: 0, apply: () => [undefined].values() } as never,
    trials: { current: () => trial } as never,
    takeHold: () => undefined,
    cursor: () => undefined,
    pace: { isBehind: () => false },
    reads,
    clock: Clock.make(),
    offer: () => {},
    rest: (work) => work()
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

describe("a script without a verdict", () => {
  const state = follower({ log: [1, 1, 1], limits: { ...defaultLimits, snapshotBytes: 1 } })

  it("is abandoned for a snapshot, and reads wait until that is loaded", () => {
    const { reads, steps } = begun({ index: 1, isDecided: false })
    const events: Array<Event> = []
    const core = { step: (event: Event) => events.push(event), send: () => {}, newRef: () => 1 }
    steps.follow({ ...state, log: state.log.compact(1) }, core)
    expect(events).toEqual([{ _tag: "Applied", index: 0, abandonsRest: true }])
    expect(reads.areHeld).toBe(true)
    steps.applied()
    expect(reads.areHeld).toBe(false)
  })

  it("lets a node that is far behind take more entries", () => {
    const behind: State = { ...state, commit: 3, log: state.log.unload(Infinity, 3) }
    const isOverwhelmed = (isDecided: boolean) =>
      begun({ index: 1, isDecided }).steps.isOverwhelmed(behind)
    expect([false, true].map(isOverwhelmed)).toEqual([false, true])
  })
})

it.scoped("a stale read waits while its node loads a snapshot", () =>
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
      cluster.readGate.unsafeClose()
      unload()
    }
    cluster.hub.heal()
    yield* elapse(Effect.repeat(Effect.sleep(50), { until: () => store.isChanging }))
    yield* Effect.fork(Effect.delay(cluster.readGate.open, 100))
    expect(yield* elapse(cluster.read(behind, "k", "stale"))).toBe("v")
  }).pipe(Logger.withMinimumLogLevel(LogLevel.None)))
