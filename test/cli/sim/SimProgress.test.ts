import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import * as fc from "fast-check"
import * as ProgressBar from "../../../src/cli/ProgressBar.ts"
import * as SimProgress from "../../../src/cli/sim/SimProgress.ts"

const position: SimProgress.Position = {
  seeds: 50,
  failed: 1,
  simulatedMicros: 3_600_000_000,
  elapsedMillis: 10_000,
  fraction: 0.5,
  text: "50/100"
}

const text = "50/100  1 failed  5.0 seeds/s  360x real time"

/** What is written to a terminal during `duration`, and at the end. */
const bar = (at: SimProgress.Position, columns: number): string =>
  ProgressBar.bar({ ...at, text: SimProgress.line(at) }, columns)

const watch = (terminal: Omit<ProgressBar.Terminal, "write">, duration: `${number} millis`) =>
  Effect.gen(function*() {
    const written: Array<string> = []
    const write = (said: string) => written.push(said)
    yield* Effect.scoped(Effect.andThen(
      SimProgress.follow({ ...terminal, write }, Effect.succeed(position)),
      TestClock.adjust(duration)
    ))
    return written
  })

describe("the progress display", () => {
  it("is a bar that fits into the width of the terminal", () => {
    assert.strictEqual(
      bar(position, 80),
      `[${"#".repeat(16)}${"-".repeat(16)}] ${text}`
    )
    assert.strictEqual(bar(position, 500).length, `[${"-".repeat(40)}] ${text}`.length)
    assert.strictEqual(bar(position, text.length + 10), text)
    assert.strictEqual(bar(position, 6), "50/100")
  })

  it("is never wider than the terminal", async () => {
    await fc.assert(fc.property(
      fc.nat(300),
      fc.double({ min: 0, max: 1.5, noNaN: true }),
      fc.nat(100_000),
      (columns, fraction, seeds) => {
        const line = bar({ ...position, fraction, seeds }, columns)
        assert.isAtMost(line.length, columns)
      }
    ))
  })

  it.effect("is redrawn in place on a terminal, and removed at the end", () =>
    Effect.gen(function*() {
      const written = yield* watch({ isTTY: true, columns: 81 }, "250 millis")
      const drawn = `\r\x1b[2K${bar(position, 80)}`
      assert.deepStrictEqual(written, [drawn, drawn, drawn, "\r\x1b[2K"])
    }))

  it.effect("is a line after one second and then every ten seconds without a terminal", () =>
    Effect.gen(function*() {
      const written = yield* watch({}, "25000 millis")
      assert.deepStrictEqual(written, [`${text}\n`, `${text}\n`, `${text}\n`])
    }))
})
