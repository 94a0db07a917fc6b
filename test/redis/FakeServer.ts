/** A Redis server over a fake node, for as long as the scope is open. */
import { Effect, Layer } from "effect"
import * as EventLoopLive from "../../src/live/EventLoopLive.js"
import * as RedisClient from "../../src/live/RedisClient.js"
import * as Transport from "../../src/live/Transport.js"
import * as RedisServer from "../../src/redis/server/Server.js"
import * as Serving from "../../src/redis/server/Serving.js"
import { EventLoop } from "../../src/service/EventLoop.js"
import { Listener } from "../../src/service/Socket.js"
import { OPTIONS } from "../../src/sim/redis/RedisClients.js"
import { FakeNode } from "./FakeNode.js"
import { RawClient } from "./RawClient.js"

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
