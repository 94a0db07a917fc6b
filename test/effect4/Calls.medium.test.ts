import { Clock, Duration, Effect, Layer, Result, Stream } from "effect-4"
import { TestClock } from "effect-4/testing"
import { it } from "vitest"
import { Keys, Lease, RaftCache } from "../../src/effect4/index.js"
import * as Calls from "../entrances/Calls.js"
import { connects, serve } from "../entrances/Connected.js"

type Functions = Readonly<Record<string, unknown>>

const test = Effect.gen(function*() {
  yield* TestClock.setTime(Calls.START)
  const run = Effect.runPromiseWith(yield* Effect.context<RaftCache.RaftCache>())
  const cache = (yield* RaftCache.RaftCache) as unknown as Functions
  const functions: Functions = { ...RaftCache, ...cache }
  const entrance: Calls.Entrance = {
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
  yield* Effect.promise(() => Calls.check(entrance))
})

const layerClient = Layer.unwrap(Clock.clockWith((clock) =>
  Effect.map(
    Effect.promise(() => serve(() => clock.currentTimeMillisUnsafe())),
    (at) => Layer.orDie(RaftCache.layerClient({ at }))
  )
))

it("the entrance for Effect 4 returns what all entrances return", () =>
  Effect.runPromise(test.pipe(
    Effect.provide(connects() ? layerClient : RaftCache.layerMemory),
    Effect.provide(TestClock.layer())
  )))
