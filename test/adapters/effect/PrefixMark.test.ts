import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Stream } from "effect"
import { vi } from "vitest"
import { layerMessageStorage } from "../../../src/adapters/effect/Cluster.ts"
import * as Keys from "../../../src/cache/keys/Keys.ts"
import * as PrefixKeys from "../../../src/cache/keys/PrefixKeys.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import { layerCache } from "../../entrypoints/Connected.ts"

const start = Effect.scoped(Layer.build(Layer.fresh(layerMessageStorage({ prefix: "c:" }))))

const RUN = "c:key:Workflow/Order/3c3592c2f37a558107e6955feeb21a70/run/"

const set = (key: string) => RaftCache.command(["SET", key, "267329606871154688"])

const keys = Stream.runCollect(Keys.withPrefix("c:"))

describe("layerMessageStorage", () => {
  it.effect("refuses workflows of Effect 3 until the command in its error accepts them", () =>
    Effect.gen(function*() {
      yield* RaftCache.setMany(Array.from({ length: 2_000 }, (_, at) => [`other:${at}`, ""]))
      yield* set(RUN)
      const { _tag, message } = yield* Effect.flip(start)
      assert.strictEqual(_tag, "Invalid")
      assert.include(message, `workflows of Effect 3, such as ${RUN}.`)
      assert.deepStrictEqual(yield* keys, [RUN])
      const [, key, value] = /SET "(.*)" (\S+)/.exec(message)!
      yield* RaftCache.command(["SET", key!, value!])
      yield* start
    }).pipe(Effect.provide(layerCache)))

  it.effect("marks a prefix that has only entities, and does not scan it again", () =>
    Effect.gen(function*() {
      yield* Effect.all([set("c:key:Counter/a/Add/1"), set(`other${RUN}`), start])
      assert.sameMembers(yield* keys, ["c:key:Counter/a/Add/1", "c:effect"])
      assert.deepStrictEqual(yield* RaftCache.command(["TTL", "c:effect"]), -1)
      yield* set(RUN)
      using pages = vi.spyOn(PrefixKeys, "pageFrom")
      yield* start
      assert.isEmpty(pages.mock.calls)
    }).pipe(Effect.provide(layerCache)))

  it.effect("accepts a workflow that another runner starts while it scans", () =>
    Effect.gen(function*() {
      const other = Effect.provideContext(
        Effect.orDie(Effect.andThen(start, set(RUN))),
        yield* Effect.context<RaftCache.RaftCache>()
      )
      const { pageFrom } = PrefixKeys
      using _ = vi.spyOn(PrefixKeys, "pageFrom").mockImplementationOnce((...given) =>
        Effect.andThen(other, pageFrom(...given))
      )
      yield* start
      assert.isTrue(Option.isSome(yield* RaftCache.ttl(RUN)))
    }).pipe(Effect.provide(layerCache)))
})
