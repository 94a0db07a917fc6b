/** Makes the calls of Calls.ts through `raftcache`. */
import { Duration, Effect, Either, Layer, ManagedRuntime, Stream } from "effect"
import * as MemoryNode from "../../src/cache/node/MemoryNode.js"
import { Keys, Lease, RaftCache } from "../../src/index.js"
import * as Calls from "./Calls.js"

type Functions = Readonly<Record<string, unknown>>

export const withEntrance = async <A>(
  use: (entrance: Calls.Entrance) => Promise<A>,
  layer: Layer.Layer<RaftCache.RaftCache> = RaftCache.layerMemory
): Promise<A> => {
  let time = Calls.START
  const clock = Layer.setClock(MemoryNode.clockOf(() => time))
  const runtime = ManagedRuntime.make(Layer.provideMerge(layer, clock))
  const cache = (await runtime.runPromise(RaftCache.RaftCache)) as unknown as Functions
  const functions: Functions = { ...RaftCache, ...cache }
  const run = async (effect: Effect.Effect<unknown, unknown, RaftCache.RaftCache>) => {
    const result = await runtime.runPromise(Effect.either(effect))
    if (Either.isLeft(result)) throw result.left
    return Calls.simplify(result.right, Duration)
  }
  const result = await use({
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
  return result
}
