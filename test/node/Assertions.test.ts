import { assert, it } from "@effect/vitest"
import { Cause, Effect, Logger } from "effect"
import * as Assertions from "../../src/raft/Assertions.ts"
import type * as Raft from "../../src/raft/Raft.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, set } from "./TestCluster.ts"

it.effect("a node whose core breaks an invariant stops before it stores or sends anything", () =>
  Effect.gen(function*() {
    let isFaulty = false
    const step: typeof Raft.step = (state, event) =>
      Assertions.step(
        isFaulty && event._tag === "Propose" ? { ...state, commit: 99 } : state,
        event
      )
    const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 1, undefined, { step })
    yield* elapse(cluster.write("n1", set("key", "good")))
    const leader = cluster.status("n1").leader!
    const other = cluster.ids.find((id) => id !== leader)!
    const stopped = cluster.stopped(leader)

    isFaulty = true
    assert.notStrictEqual((yield* elapse(cluster.write(leader, set("key", "bad"))))._tag, "Done")
    const report = Cause.squash(yield* Effect.flip(Effect.sandbox(stopped)))
    assert.instanceOf(report, Assertions.AssertionFailure)

    isFaulty = false
    yield* elapse(cluster.stop(leader))
    yield* cluster.start(leader)
    assert.strictEqual(yield* elapse(cluster.read(other, "key")), "good")
    assert.strictEqual(yield* elapse(cluster.read(leader, "key")), "good")
  }).pipe(Effect.provide(Logger.layer([]))))
