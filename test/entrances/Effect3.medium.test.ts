import { it } from "@effect/vitest"
import { Duration, Effect, Either, Layer, ManagedRuntime, Stream } from "effect"
import * as MemoryNode from "../../src/cache/node/MemoryNode.js"
import { Keys, Lease, RaftCache } from "../../src/index.js"
import * as Calls from "./Calls.js"
import { layerCache } from "./Connected.js"

type Functions = Readonly<Record<string, unknown>>

it("the entrance for Effect 3 returns what all entrances return", async () => {
  let time = Calls.START
  const clock = Layer.setClock(MemoryNode.clockOf(() => time))
  const runtime = ManagedRuntime.make(Layer.provideMerge(layerCache, clock))
  const cache = (await runtime.runPromise(RaftCache.RaftCache)) as unknown as Functions
  const functions: Functions = { ...RaftCache, ...cache }
  const run = async (effect: Effect.Effect<unknown, unknown, RaftCache.RaftCache>) => {
    const result = await runtime.runPromise(Effect.either(effect))
    if (Either.isLeft(result)) throw result.left
    return Calls.simplify(result.right, Duration)
  }
  await Calls.check({
    computation: (value, name) =>
      name === "getOrSet" ? Effect.succeed(value) : () => Effect.succeed(value),
    call: (name, parameters) => {
      const found = Calls.find(name, functions, { keys: Keys, lease: Lease })
      const result = typeof found === "function" ? found(...parameters) : found
      return run(
        Effect.isEffect(result)
          ? result as Effect.Effect<unknown, unknown>
          : Effect.map(Stream.runCollect(result), (chunk) => [...chunk])
      )
    },
    transact: (body) => run(RaftCache.transaction((tx) => Either.right(body(tx as never)))),
    wait: async (millis) => void (time += millis)
  })
  await runtime.dispose()
})
