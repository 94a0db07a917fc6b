import { Clock, Effect, Exit, Fiber, FiberSet, Logger, Scope } from "effect"
import * as Latin1 from "../../src/base/bytes/Latin1.ts"
import * as Serving from "../../src/redis/server/Serving.ts"
import { Endpoints } from "../../src/service/Endpoints.ts"
import { EventLoop } from "../../src/service/EventLoop.ts"
import type { Acceptor, Handlers } from "../../src/service/Socket.ts"
import { Listener } from "../../src/service/Socket.ts"
import { OPTIONS } from "../../src/sim/redis/RedisClients.ts"
import type * as TestCluster from "../node/TestCluster.ts"
import { FakeNode } from "./FakeNode.ts"

/** A Redis server on `id` that has no real socket or timer. */
export const serve = (
  cluster: Effect.Success<ReturnType<typeof TestCluster.make>>,
  id: string,
  leaderlessTimeout: number
) =>
  Effect.gen(function*() {
    const [fork, clock, scope] = yield* Effect.all([
      FiberSet.makeRuntime(),
      Clock.Clock,
      Scope.make()
    ])
    const nowMillis = () => clock.currentTimeMillisUnsafe()
    const soon = (work: () => void) => void fork(Effect.map(Effect.yieldNow, work))
    const after = (millis: number, work: () => void) => {
      const fiber = fork(Effect.delay(Effect.sync(work), millis))
      return () => void fork(Fiber.interrupt(fiber))
    }
    const loop = {
      nowMillis,
      monotonicMillis: nowMillis,
      soon,
      afterIo: soon,
      background: soon,
      after
    }
    let acceptor: Acceptor
    const listen = (given: Acceptor) => {
      acceptor = given
      return Effect.succeed({ port: 6379, close: () => {} })
    }
    yield* Serving.make({ ...OPTIONS, leaderlessTimeout }).pipe(
      Effect.provideService(EventLoop, loop),
      Effect.provideService(Listener, { listen }),
      Effect.provideService(Endpoints, new FakeNode().endpoints),
      Effect.provide(cluster.services(id)),
      Effect.provide(Logger.layer([])),
      Scope.provide(scope)
    )
    const connect = () => {
      let handlers: Handlers
      const client = {
        received: "",
        isClosed: false,
        send: (commands: ReadonlyArray<string>) =>
          handlers.received(Latin1.encode(commands.map((each) => `${each}\r\n`).join("")))
      }
      const destroy = () => {
        if (!client.isClosed) soon(handlers.closed)
        client.isClosed = true
      }
      acceptor.accept({
        waitingBytes: 0,
        hasEnded: false,
        isClosed: false,
        descriptor: -1,
        remoteAddress: "client:1",
        localAddress: "node:6379",
        read: (given) => void (handlers = given),
        setPaused: () => {},
        writeAll: (parts) => void (client.received += Buffer.concat(parts).toString("latin1")),
        end: destroy,
        destroySoon: destroy,
        destroy
      })
      return client
    }
    return { close: Scope.close(scope, Exit.void), connect }
  })
