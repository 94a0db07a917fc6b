import { describe, expect, it } from "@effect/vitest"
import { Effect, Option, TestClock } from "effect"
import * as Readiness from "../../../src/cli/http/Readiness.js"

const started = (missing: Array<string>) =>
  Effect.map(
    Readiness.make({
      missingVoters: () => missing,
      read: (answer: (it: object) => void) => answer({ _tag: "Readable" }),
      status: () => ({ id: "n1", membership: { members: [{ id: "n1", role: "Voter" }] } })
    } as never, () => true),
    Effect.map(Option.getOrElse(() => "ready"))
  )

describe("a node that has started", () => {
  it.effect("waits for a missing voter for 40 s, and says so", () =>
    Effect.gen(function*() {
      const check = yield* started(["n3"])
      yield* TestClock.adjust(39_000)
      expect(yield* check).toMatch(/waits for a connection to n3, .* at most 1 s/)
      yield* TestClock.adjust(1_000)
      expect(yield* check).toBe("ready")
    }))

  it.effect("stays ready when it loses a voter later", () =>
    Effect.gen(function*() {
      const missing: Array<string> = []
      const check = yield* started(missing)
      expect(yield* check).toBe("ready")
      missing.push("n3")
      expect(yield* check).toBe("ready")
    }))
})
