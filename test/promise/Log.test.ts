import { Cause, Effect } from "effect"
import { expect, it } from "vitest"
import { logTo } from "../../src/promise/Opening.ts"

it("the option log gets the cause of an error in its message", () => {
  const lines: Array<string> = []
  const logs = [
    Effect.logWarning("plain"),
    Effect.logError("failed", Cause.die(new RangeError("why")))
  ]
  Effect.runSync(Effect.provide(Effect.all(logs), logTo((...line) => lines.push(line.join(" ")))))
  expect(lines).toEqual([
    "warn plain",
    expect.stringMatching(/^error failed: RangeError: why\n +at /)
  ])
})
