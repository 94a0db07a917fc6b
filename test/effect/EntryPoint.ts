/** Makes the calls of ../entrypoints/Calls.ts through `raftcache`. */
import { Layer } from "effect"
import { Duration, Effect, Result, Stream } from "effect"
import { TestClock } from "effect/testing"
import { Keys, Lease, RaftCache } from "../../src/index.ts"
import * as Calls from "../entrypoints/Calls.ts"

type Functions = Readonly<Record<string, unknown>>

const makeEntryPoint = Effect.gen(function*() {
  yield* TestClock.setTime(Calls.START)
  const run = Effect.runPromiseWith(yield* Effect.context<RaftCache.RaftCache>())
  const cache = (yield* RaftCache.RaftCache) as unknown as Functions
  const functions: Functions = { ...RaftCache, ...cache }
  const entryPoint: Calls.EntryPoint = {
    computation: (value, name) =>
      name === "getOrSet" ? Effect.succeed(value) : () => Effect.succeed(value),
    call: async (name, parameters) => {
      const found = Calls.find(name, functions, { keys: Keys, lease: Lease })
      const result = typeof found === "function" ? found(...parameters) : found
      const effect = Stream.isStream(result) ? Stream.runCollect(result) : result
      const exit = await run(Effect.result(effect as Effect.Effect<unknown, unknown>))
      if (Result.isFailure(exit)) throw exit.failure
      return Calls.simplify(exit.success, Duration)
    },
    transact: (body) =>
      run(RaftCache.transaction((tx) => Result.succeed(body(tx as never)))).then((result) =>
        Calls.simplify(result, Duration)
      ),
    wait: (millis) => run(TestClock.adjust(millis))
  }
  return entryPoint
})

export const withEntryPoint = <A>(
  use: (entryPoint: Calls.EntryPoint) => Promise<A>,
  layer: Layer.Layer<RaftCache.RaftCache> = RaftCache.layerMemory
): Promise<A> =>
  Effect.runPromise(makeEntryPoint.pipe(
    Effect.flatMap((entryPoint) => Effect.promise(() => use(entryPoint))),
    Effect.provide(Layer.provideMerge(layer, TestClock.layer()))
  ))
