import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger, TestClock } from "effect"
import * as Alarms from "../../src/live/Alarms.js"
import { Node } from "../../src/node/Node.js"

describe("a follower that cannot catch up", () => {
  it.scoped("is logged once although its rates change, and again when that has ended", () =>
    Effect.gen(function*() {
      const rates = [2.5e6, 2.4e6, 2.6e6]
      const status = () => ({
        slowFollowers: rates.splice(0, 1).map((taken) => ({ id: "n3", taken, written: 9e6 }))
      })
      const lines: Array<string> = []
      const logger = Logger.make(({ logLevel, message }) =>
        lines.push(`${logLevel.label} ${message}`)
      )
      yield* Layer.build(Alarms.layerOf()).pipe(
        Effect.provideService(Node, { status, stopped: Effect.never } as never),
        Effect.provide(Logger.replace(Logger.defaultLogger, logger))
      )
      yield* TestClock.adjust("3 seconds")
      assert.deepStrictEqual(lines.map((line) => line.split(". ")[0]), [
        "WARN n3 cannot catch up: it takes 2.5 MB/s, and clients write 9 MB/s",
        "INFO no longer has a follower that is too slow for the writes"
      ])
    }))
})
