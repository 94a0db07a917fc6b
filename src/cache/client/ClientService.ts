/**
 * Makes the service `RaftCache` from a client (connect/client/), for a process that is not a
 * member. The client may run in production or in a test.
 */
import { Clock, Effect, Layer } from "effect"
import * as Client from "../../connect/client/Client.ts"
import * as NearMetrics from "../../live/metrics/NearMetrics.ts"
import { RedisClientError } from "../../live/RedisClient.ts"
import type { ClientNetwork } from "../../service/ClientNetwork.ts"
import { Invalid } from "../CacheError.ts"
import * as CacheService from "../CacheService.ts"
import { RaftCache } from "../CacheService.ts"
import * as KeyRequests from "../keys/KeyRequests.ts"
import type * as Backend from "../requests/Backend.ts"
import * as FailFast from "../requests/FailFast.ts"
import * as Lifetime from "../requests/Lifetime.ts"
import * as Requests from "../requests/Requests.ts"
import { ProcessHold } from "./ProcessHold.ts"

const NO_MEMBER = "a client cannot change the members. Use the command `raftcache members`"

/** A client never stops by itself: it keeps looking for a node. */
const stopped: Effect.Effect<never> = Effect.never

export interface Settings extends Requests.Settings, Client.Settings {
  readonly wait?: boolean | undefined
  /** Keeps the process alive until the result is called. */
  readonly hold?: () => () => void
}

/** Is built when the client is connected, unless `wait` is false. */
export const layer = (
  settings: Settings
): Layer.Layer<RaftCache, RedisClientError, ClientNetwork> =>
  Layer.effect(
    RaftCache,
    Effect.gen(function*() {
      const hold = new ProcessHold(settings.hold ?? (() => () => {}))
      yield* Effect.addFinalizer(() => Effect.sync(() => hold.end()))
      let hasWork = (): boolean => false
      const { access, connected, hasLeader, near, outage, pending } = yield* Client.make({
        ...settings,
        used: hold.renew,
        keepsRow: () => hasWork()
      })
      const awaitsStart = settings.wait !== false
      if (awaitsStart) {
        yield* Effect.mapError(connected, (failure) => new RedisClientError(failure))
      }
      const backend: Backend.Backend = {
        access,
        local: undefined,
        near,
        hasLeader,
        awaitsStart,
        unref: () => hold.unref({ ...requests, pending })
      }
      const requests: Requests.Requests = yield* Requests.make(
        backend,
        stopped,
        settings,
        yield* Clock.Clock
      )
      hasWork = () => requests.leaseWork.isRunning
      const status = Effect.orDie(requests.read({ _tag: "Status" }, "stale"))
      const offered = settings.failFast === true ? FailFast.wrap(requests, outage) : requests
      return RaftCache.of({
        ...KeyRequests.make(offered),
        status,
        metrics: Effect.sync(() =>
          (near === undefined ? "" : NearMetrics.metrics(near)) + requests.loading.figures.metrics()
        ),
        members: Effect.map(status, ({ membership }) => membership),
        changeMembers: () => new Invalid({ message: NO_MEMBER }),
        stopped: yield* Lifetime.untilClosed(stopped),
        [CacheService.node]: offered
      })
    })
  )
