import { describe, expect, it } from "@effect/vitest"
import { Effect, Fiber, Option } from "effect"
import { TestClock } from "effect/testing"
import * as Readiness from "../../../src/cli/http/Readiness.ts"
import { QUIET } from "../../node/Fakes.ts"

const STATUS = { ...QUIET, id: "n1", membership: { members: [{ id: "n1", role: "Voter" }] } }

const started = (missing: Array<string>, state = { applying: 0, stable: 0 }, changes = {}) =>
  Effect.map(
    Readiness.make({
      missingVoters: () => missing,
      read: (answer: (it: object) => void) => answer({ _tag: "Readable" }),
      state: () => ({ ...state, commit: state.applying }),
      status: () => STATUS,
      ...changes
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

describe("a node that serves reads ahead of its disk", () => {
  it.effect.each(
    [
      ["", {}],
      ["in a long script", {
        read: () => {},
        status: () => ({ ...STATUS, suspendsTimeouts: true })
      }]
    ] as const
  )("is not ready after a second, and names the disk %s", ([, changes]) =>
    Effect.gen(function*() {
      const check = yield* Effect.forkChild(yield* started([], { applying: 9, stable: 8 }, changes))
      yield* TestClock.adjust(Readiness.READ_MILLIS)
      expect(yield* Fiber.join(check)).toMatch(/the disk of this node/)
    }))

  it.effect("is ready once it has written what the read has seen, even if it is ahead again", () =>
    Effect.gen(function*() {
      const state = { applying: 9, stable: 8 }
      const check = yield* Effect.forkChild(yield* started([], state))
      yield* TestClock.adjust(300)
      Object.assign(state, { applying: 20, stable: 9 })
      yield* TestClock.adjust(100)
      expect(yield* Fiber.join(check)).toBe("ready")
    }))
})
