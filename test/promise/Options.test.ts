/** Each function that starts a node checks its options (test/live/options has the rules). */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger, LogLevel, Schema } from "effect"
import * as RaftCache from "../../src/cache/RaftCache.js"
import * as StateMachine from "../../src/machine/StateMachine.js"
import { open } from "../../src/promise/index.js"
import type { Options } from "../../src/promise/index.js"
import { temporaryFolder } from "../live/TemporaryFolder.js"

const alone = (data: string, more: object) => ({ id: "n1", peers: "n1=127.0.0.1:0", data, ...more })

/** Opens a node, and closes it when its log has the sync mode `until`. Returns its warnings. */
const run = (options: Options, until: string) =>
  Effect.promise(async () => {
    const warnings: Array<string> = []
    const cache = await open({
      ...options,
      log: (level, text) => void (level === "warn" && warnings.push(text))
    })
    do await cache.set("key", "value")
    while ((await cache.status() as RaftCache.Status).sync !== until)
    await cache.close()
    return warnings
  })

const warningsOf = <A, E>(layer: Layer.Layer<A, E>) =>
  Effect.gen(function*() {
    const warnings: Array<string> = []
    const logger = Logger.make(({ logLevel, message }) => {
      if (logLevel === LogLevel.Warning) warnings.push(String(message))
    })
    yield* Effect.provide(
      Effect.scoped(Layer.build(layer)),
      Logger.replace(Logger.defaultLogger, logger)
    )
    return warnings
  })

const Counter = StateMachine.make({
  name: "counter",
  command: Schema.Int,
  initial: 0,
  apply: (count, add) => [count + add, count + add],
  part: Schema.Int,
  snapshot: (count) => [count],
  restore: ([count = 0]) => count
})

describe("a misspelt option", () => {
  const misspelt = { Reads: "STALE", heartbeet: 20 }
  const warning =
    `the option "heartbeet" is ignored, because there is no such option. Did you mean "heartbeat"?`

  it.scopedLive("is reported once by open", () =>
    Effect.gen(function*() {
      assert.deepStrictEqual(yield* run(alone(yield* temporaryFolder, misspelt), "always"), [
        warning
      ])
    }))

  it.scopedLive("is reported once by the layers of Effect 3", () =>
    Effect.gen(function*() {
      const cache = RaftCache.layer(alone(yield* temporaryFolder, misspelt))
      assert.deepStrictEqual(yield* warningsOf(cache), [warning])
      const counter = StateMachine.layer(Counter, alone(yield* temporaryFolder, misspelt))
      assert.deepStrictEqual(yield* warningsOf(counter), [warning])
    }))
})

describe("a cluster whose log has the sync mode everysec", () => {
  it.scopedLive("warns if no option asks for it, and leaves it if the option is wrong", () =>
    Effect.gen(function*() {
      const data = yield* temporaryFolder
      assert.deepStrictEqual(yield* run(alone(data, { sync: "everysec" }), "everysec"), [])
      const unset = yield* run(alone(data, {}), "everysec")
      assert.match(unset.join("\n"), /^the cluster fsyncs its logs only once a second.*always$/)
      const wrong = yield* run(alone(data, { sync: "alwys" }), "always")
      assert.match(wrong.join("\n"), /^sync: "alwys" .* The node uses "always"$/)
      assert.deepStrictEqual(yield* run(alone(data, {}), "always"), [])
    }))
})
