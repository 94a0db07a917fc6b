/**
 * Makes the service `RaftCache` from the services of a node. The node may run in production or in a
 * test.
 */
import { Context, Effect, Layer } from "effect"
import type { Clock } from "effect"
import * as AsyncContext from "../live/AsyncContext.js"
import * as Cache from "../node/Cache.js"
import * as Members from "../node/Members.js"
import { Node } from "../node/Node.js"
import * as MembershipRefusals from "../node/requests/MembershipRefusals.js"
import * as CacheError from "./CacheError.js"
import { Invalid, UnknownOutcome } from "./CacheError.js"
import * as CacheService from "./CacheService.js"
import { RaftCache } from "./CacheService.js"
import type { MembersChange, WriteError } from "./CacheService.js"
import * as KeyRequests from "./KeyRequests.js"
import * as Lifetime from "./Lifetime.js"
import * as Requests from "./Requests.js"

const LATE = "the membership change timed out, and may or may not take effect. Check `members`"

const changeMembers =
  (node: Node["Type"]) => (change: MembersChange): Effect.Effect<number, WriteError> =>
    Effect.async((resume) => {
      const { expected, remove = [] } = change
      const add = (change.add ?? []).map(Members.toNew)
      node.changeMembers(
        { add, remove, expected },
        AsyncContext.bind((outcome) => {
          switch (outcome._tag) {
            case "MembershipChanged":
              return resume(Effect.succeed(outcome.index))
            case "ChangeRefused": {
              const message = MembershipRefusals.describe(outcome.why, node.status().members)
              return resume(new Invalid({ message }))
            }
            case "Refused":
              return resume(CacheError.unavailable(outcome))
            case "UnknownOutcome":
              return resume(
                new UnknownOutcome({ message: LATE })
              )
          }
        })
      )
    })

/**
 * Offers the node's replica of the cache as the service `RaftCache`. `clock` is the clock of the
 * node.
 *
 * Also offers the node itself, for a server on top. A server drains the node before this layer is
 * closed. Leases must be released before that, because a draining node refuses all requests.
 */
export const layer = (
  settings: Requests.Settings,
  clock: Effect.Effect<Clock.Clock> = Effect.clock
): Layer.Layer<RaftCache | Node, never, Node | Cache.Cache> =>
  Layer.scopedContext(
    Effect.gen(function*() {
      const node = yield* Node
      const requests = yield* Requests.make(node, yield* Cache.Cache, settings, yield* clock)
      const cache = RaftCache.of({
        ...KeyRequests.make(requests),
        status: Effect.sync(node.status),
        members: Effect.sync(() => node.status().membership),
        changeMembers: changeMembers(node),
        stopped: yield* Lifetime.untilClosed(node.stopped),
        [CacheService.node]: requests
      })
      const drain = Effect.zipRight(requests.lifetime.close, node.drain)
      return Context.make(RaftCache, cache).pipe(Context.add(Node, { ...node, drain }))
    })
  )
