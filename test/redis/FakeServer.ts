/** A Redis server over a fake node, for as long as the scope is open. */
import { Effect, Layer } from "effect"
import * as EventLoopLive from "../../src/live/EventLoopLive.ts"
import * as RedisClient from "../../src/live/RedisClient.ts"
import * as Transport from "../../src/live/Transport.ts"
import * as RedisServer from "../../src/redis/server/Server.ts"
import * as Serving from "../../src/redis/server/Serving.ts"
import { EventLoop } from "../../src/service/EventLoop.ts"
import { Listener } from "../../src/service/Socket.ts"
import { OPTIONS } from "../../src/sim/redis/RedisClients.ts"
import { FakeNode } from "./FakeNode.ts"
import { RawClient } from "./RawClient.ts"

export const HOST = "127.0.0.1"

const listen: Listener["Service"]["listen"] = ({ accept }) =>
  Effect.orDie(Transport.listen({ host: HOST, port: 0, allowHalfOpen: true }, accept, () => {}))

/** Unlike the server of `serve`, this one sleeps on the clock of the test. */
export const serveOnTestClock = (
  node: FakeNode,
  options: Partial<Serving.Options> = {},
  loop = EventLoopLive.service
) =>
  Serving.make({ ...OPTIONS, ...options }).pipe(
    Effect.provideService(EventLoop, loop),
    Effect.provideService(Listener, { listen }),
    Effect.provide(node.layer)
  )

export const serve = (options: Partial<RedisServer.Options> = {}, node = new FakeNode()) =>
  Effect.gen(function*() {
    const layer = RedisServer.layer({ host: HOST, port: 0, ...options })
    const services = yield* Layer.build(Layer.provide(layer, node.layer))
    const { port } = yield* Effect.provide(RedisServer.RedisServer, services)
    const where = { host: HOST, port }
    return {
      node,
      where,
      ask: (...words: ReadonlyArray<string>) => RedisClient.ask(where, words),
      connect: RawClient.scoped(where),
      converse: (...parts: ReadonlyArray<string>) =>
        Effect.promise(() => RawClient.converse(where, parts.join("")))
    }
  })
