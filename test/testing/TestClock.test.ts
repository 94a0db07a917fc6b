/** The simulated clock takes the place of the `TestClock` that `it.effect` provides. */
import type { Effect } from "effect"
import { TestClock } from "effect/testing"
import { expect, it } from "vitest"
import { ClusterTest } from "../../src/testing/effect/index.ts"

it.each<[string, Effect.Effect<unknown>]>([
  ["adjust", TestClock.adjust("6 seconds")],

  ["setTime", TestClock.setTime(0)]
])("TestClock.%s says to use Effect.sleep, in a test and in a program", async (_, call) => {
  for (const test of [call, ClusterTest.on("n1", call)]) {
    await expect(ClusterTest.run({ nodes: 1 }, test)).rejects.toThrow("no TestClock. Effect.sleep")
  }
})
