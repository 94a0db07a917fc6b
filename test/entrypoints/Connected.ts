/**
 * The project `client` of vitest runs tests of the embedded API a second time, through a client.
 * Its server is a node in memory in the same process, reached by TCP, so that a test can set its
 * time.
 */
import { Clock, Context, Effect, Layer, ManagedRuntime, Option, References } from "effect"
import { inject, onTestFinished } from "vitest"
import * as MemoryNode from "../../src/cache/embedded/MemoryNode.ts"
import { RaftCache, RedisServer } from "../../src/index.ts"

declare module "vitest" {
  interface ProvidedContext {
    readonly connects?: boolean
  }
}

export const connects = (): boolean => inject("connects") === true

const layerServer = RedisServer.layer({ host: "127.0.0.1", port: 0 }).pipe(
  Layer.provideMerge(RaftCache.layerMemory),
  Layer.provide(Layer.succeed(References.MinimumLogLevel, "Warn")),
  Layer.orDie
)

const address = Effect.map(RedisServer.RedisServer, ({ host, port }) => `${host}:${port}`)

class Node extends Context.Service<Node, RaftCache.RaftCache["Service"]>()("test/Node") {}

const layerClient = Effect.map(address, (at) => RaftCache.layerClient({ at })).pipe(
  Layer.unwrap,
  Layer.merge(Layer.effect(Node, RaftCache.RaftCache)),
  Layer.provide(layerServer),
  Layer.orDie
)

/** Runs an effect on the node of `layerCache`, also if the test uses a client. */
export const onNode = <A, E>(effect: Effect.Effect<A, E, RaftCache.RaftCache>) =>
  Effect.flatMap(
    Effect.serviceOption(Node),
    Option.match({
      onNone: () => effect,
      onSome: (node) => Effect.provideService(effect, RaftCache.RaftCache, node)
    })
  )

/** A node in memory, or a client of one. */
export const layerCache: Layer.Layer<RaftCache.RaftCache> = Layer.suspend(
  (): Layer.Layer<RaftCache.RaftCache> => connects() ? layerClient : RaftCache.layerMemory
)

/** Starts a server, which stops after the test. Returns its address. */
export const serve = (nowMillis: () => number = Date.now): Promise<string> => {
  const clock = Layer.succeed(Clock.Clock, MemoryNode.clockOf(nowMillis))
  const runtime = ManagedRuntime.make(Layer.provide(layerServer, clock))
  onTestFinished(() => runtime.dispose())
  return runtime.runPromise(address)
}
