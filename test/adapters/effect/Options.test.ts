import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Layer } from "effect"
import * as Cluster from "../../../src/adapters/effect/Cluster.ts"
import type * as RaftCache from "../../../src/cache/RaftCache.ts"
import { layerCache } from "../../entrypoints/Connected.ts"

const refusalOf = (layer: Layer.Layer<never, unknown, RaftCache.RaftCache>) =>
  Effect.matchCause(Effect.provide(Effect.scoped(Layer.build(layer)), layerCache), {
    onFailure: (cause) => String(Cause.squash(cause)),
    onSuccess: () => ""
  })

type MakeLayer = (options: never) => Layer.Layer<never, unknown, RaftCache.RaftCache>

describe("the options of an adapter", () => {
  const layers: Record<string, MakeLayer> = { ...Cluster }

  it.effect.each(Object.keys(layers))(
    "are refused if they are wrong: %s",
    (name) =>
      Effect.gen(function*() {
        const build = (options: unknown) => refusalOf(layers[name]!(options as never))
        assert.isEmpty(yield* build({ prefix: "a:", ttl: undefined }))
        assert.match(yield* build("a:"), /must be an object, with any of: prefix/)
        assert.match(yield* build({}), /prefix .* is undefined, not a string/)
        assert.match(yield* build({ prefx: "a:" }), /no option prefx. Did you mean "prefix"/)
      })
  )

  it.effect("are refused if a duration is invalid", () =>
    Effect.map(
      refusalOf(
        Cluster.layerMessageStorage({ prefix: "q:", keepFinished: "an hour" as never })
      ),
      (message) => assert.include(message, `keepFinished: "an hour" is not a duration`)
    ))
})
