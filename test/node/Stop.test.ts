/**
 * A node that shuts down with requests that will never be answered.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { STOP_GRACE_MILLIS } from "../../src/node/NodeProgram.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, set, told } from "./TestCluster.ts"

describe.concurrent("a node that shuts down", () => {
  it.effect("reports an unknown outcome for pending writes after the grace period", () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 7)
      const leader = yield* elapse(cluster.leader)
      cluster.hub.isolate(leader)
      const hanging = yield* Effect.forkChild(cluster.write(leader, set("x", "1")))
      yield* TestClock.adjust(1)
      const stopping = yield* Effect.forkChild(cluster.stop(leader))
      yield* TestClock.adjust(STOP_GRACE_MILLIS - 1)
      assert.isUndefined(hanging.pollUnsafe())
      yield* TestClock.adjust(1)
      assert.isDefined(stopping.pollUnsafe())
      assert.strictEqual(told(yield* Fiber.join(hanging)), "UnknownOutcome")
    }))
})
