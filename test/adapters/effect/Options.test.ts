import { PersistedQueue } from "@effect/experimental"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger, Schema } from "effect"
import * as Cluster from "../../../src/adapters/effect/Cluster.js"
import * as Experimental from "../../../src/adapters/effect/Experimental.js"
import * as Platform from "../../../src/adapters/effect/Platform.js"
import type * as RaftCache from "../../../src/cache/RaftCache.js"
import { layerCache } from "../../entrances/Connected.js"

const warningsOf = <A, E>(program: Effect.Effect<A, E, RaftCache.RaftCache>) =>
  Effect.gen(function*() {
    const warnings: Array<string> = []
    const logger = Logger.make(({ message }) => void warnings.push(String(message)))
    yield* Effect.provide(program, Logger.replace(Logger.defaultLogger, logger))
    return warnings
  }).pipe(Effect.provide(layerCache))

type MakeLayer = (options: never) => Layer.Layer<never, never, RaftCache.RaftCache>

describe("the options of an adapter", () => {
  const layers: Record<string, MakeLayer> = { ...Cluster, ...Experimental, ...Platform }

  it.effect.each(Object.keys(layers))(
    "give a warning if they are wrong: %s",
    (name) =>
      Effect.gen(function*() {
        const build = (options: unknown) =>
          warningsOf(Effect.scoped(Layer.build(layers[name]!(options as never))))
        assert.deepStrictEqual(yield* build({ prefix: "a:" }), [])
        assert.match(String(yield* build("a:")), /keys begin with "undefined"\. Write .*prefix/)
        assert.match(String(yield* build({ prefix: "a:", ttl: 1 })), /option ttl is unknown/)
      })
  )

  it.effect("have their default in place of an invalid duration", () =>
    Effect.gen(function*() {
      const store = Experimental.layerPersistedQueueStore({
        prefix: "q:",
        rememberIds: "an hour" as never
      })
      const work = Effect.gen(function*() {
        const queue = yield* PersistedQueue.make({ name: "mails", schema: Schema.String })
        for (const id of ["a", "b"]) {
          yield* queue.offer(id, { id })
          assert.strictEqual(yield* queue.take(Effect.succeed), id)
        }
      })
      const warnings = yield* warningsOf(
        Effect.provide(work, Layer.provide(PersistedQueue.layer, store))
      )
      assert.deepStrictEqual(warnings, [
        `layerPersistedQueueStore: rememberIds is not a duration such as "1 hour", ` +
        "so its default is used"
      ])
    }))
})
