/** The graceful shutdown of the Redis server (docs/operations.md#graceful-shutdown-and-restart). */
import { Clock, Deferred, Effect, Exit, Option } from "effect"
import { monotonicMillis } from "../../service/MonotonicTime.ts"
import { CLOSE_GRACE_MILLIS, LINGER_MILLIS } from "../../service/RedisServer.ts"
import type { Bound } from "../../service/Socket.ts"
import type { Connection } from "./Connection.ts"
import type { Shared } from "./ServerContext.ts"

/**
 * How long a closing server serves on after a blocking command has taken an item. Celery and RQ
 * record the item with further commands, and lose it if those get no reply.
 */
export const WORKERS_MILLIS = 200

/** How long a closing server serves on at most, for all these reasons together. */
export const SERVING_MILLIS = 2_500

/** All waits end by this time, so that the process exits within 5 s, after a last sync. */
export const CLOSING_MILLIS = 4_000

export const POLL_MILLIS = 10

/**
 * Closes the server. It first serves on for workers, then for the open writes of go-redis
 * (Handover.ts), and then until the pipelines that it has begun are finished.
 *
 * Connections stay open while the node hands over its leadership, and for
 * `LINGER_MILLIS` more, but new requests are left unanswered. The remaining connections then have
 * `CLOSE_GRACE_MILLIS` to receive pending replies. After that, each pending write is answered with
 * what is known of its outcome, and the connection is closed.
 */
export const close = (
  shared: Shared,
  listener: Bound,
  connections: ReadonlySet<Connection>
): Effect.Effect<void> =>
  Effect.gen(function*() {
    const { handover, node, server: { waiters }, writes } = shared
    const clock = yield* Clock.Clock
    const beganMillis = monotonicMillis(clock)
    const leftOf = (millis: number): number => beganMillis + millis - monotonicMillis(clock)
    const serveWhile = function*(isNeeded: () => boolean) {
      while (isNeeded() && leftOf(SERVING_MILLIS) > 0) yield* Effect.sleep(POLL_MILLIS)
    }
    const within = (millis: number, wait: Effect.Effect<void>) =>
      Effect.timeoutOption(wait, Math.min(millis, leftOf(CLOSING_MILLIS)))

    waiters.stopPops()
    yield* serveWhile(() => connections.size > 0 && waiters.hasPopped(WORKERS_MILLIS))
    yield* serveWhile(() => !handover.mayBegin())
    shared.isClosing = true
    handover.close()
    yield* serveWhile(() => [...connections].filter((each) => each.finishPipeline()).length > 0)

    const closed = yield* Deferred.make<void>()
    listener.close(() => Deferred.doneUnsafe(closed, Exit.void))
    for (const connection of connections) connection.dismiss()
    waiters.close()
    // A node that drains takes no more writes.
    writes.logAll()
    yield* within(leftOf(CLOSING_MILLIS - LINGER_MILLIS), node.drain)
    yield* within(LINGER_MILLIS, Deferred.await(closed))
    for (const connection of connections) connection.drain()
    if (Option.isSome(yield* within(CLOSE_GRACE_MILLIS, Deferred.await(closed)))) return
    for (const connection of connections) connection.abort()
  })
