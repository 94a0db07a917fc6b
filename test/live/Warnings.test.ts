import { assert, it } from "@effect/vitest"
import { Effect, Logger, References } from "effect"
import { TestClock } from "effect/testing"
import * as Warnings from "../../src/live/Warnings.ts"

it.effect("a warning is repeated at most once per interval, with a count of the others", () => {
  const lines: Array<string> = []
  const logger = Logger.make(({ fiber, message }) => {
    const annotations = fiber.getRef(References.CurrentLogAnnotations)
    const suppressed = annotations["suppressed"] ?? "no count"
    const peer = annotations["peer"]
    lines.push(`${peer}: ${message} (${suppressed})`)
  })
  return Effect.gen(function*() {
    const warn = Warnings.make(1000)
    const silent = warn({ reason: "Silent", peer: "n2", message: "silent" })
    yield* silent
    yield* silent
    yield* TestClock.adjust(999)
    yield* silent
    yield* warn({ reason: "Silent", peer: "n3", message: "silent" })
    yield* warn({ reason: "Lost", peer: "n2", message: "lost" })
    yield* TestClock.adjust(1)
    yield* silent
    yield* silent
    assert.deepStrictEqual(lines, [
      "n2: silent (no count)",
      "n3: silent (no count)",
      "n2: lost (no count)",
      "n2: silent (2)"
    ])
  }).pipe(Effect.provide(Logger.layer([logger])))
})

it.effect("a problem that an operator must solve is logged as an error", () => {
  const levels: Array<string> = []
  const logger = Logger.make(({ logLevel }) => void levels.push(logLevel.toUpperCase()))
  return Effect.gen(function*() {
    const warn = Warnings.make()
    for (const reason of ["Silent", "WrongIncarnation", "RefusedByPeer", "WrongCluster"]) {
      yield* warn({ reason, peer: "n2", message: "" })
    }
    assert.deepStrictEqual(levels, ["WARN", "ERROR", "ERROR", "ERROR"])
  }).pipe(Effect.provide(Logger.layer([logger])))
})
