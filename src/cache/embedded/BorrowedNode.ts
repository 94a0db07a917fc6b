/**
 * The service `RaftCache` on a simulated node of another copy of this package (Simulated.ts). The
 * two copies share no classes and no Effect, so this uses the node as a client would: by `Access`.
 */
import { Clock, Effect, Layer } from "effect"
import type * as NodeOptions from "../../live/NodeOptions.ts"
import type { Node } from "../../node/Node.ts"
import * as CacheService from "../CacheService.ts"
import { RaftCache } from "../CacheService.ts"
import * as KeyRequests from "../keys/KeyRequests.ts"
import type * as Backend from "../requests/Backend.ts"
import * as Lifetime from "../requests/Lifetime.ts"
import * as Requests from "../requests/Requests.ts"
import * as NodeService from "./NodeService.ts"

export interface Dependencies extends Pick<Backend.Backend, "access" | "hasLeader"> {
  readonly node: Pick<Node["Service"], "changeMembers" | "status">
}

export const layer = (
  { access, hasLeader, node }: Dependencies,
  valid: NodeOptions.Valid
): Layer.Layer<RaftCache> =>
  Layer.effect(
    RaftCache,
    Effect.gen(function*() {
      const backend = { access, hasLeader, local: undefined, awaitsStart: true }
      const requests = yield* Requests.make(backend, Effect.never, valid, yield* Clock.Clock)
      return RaftCache.of({
        ...KeyRequests.make(requests),
        ...NodeService.membersOf(node),
        metrics: Effect.sync(() => requests.loading.figures.metrics()),
        stopped: yield* Lifetime.untilClosed(Effect.never),
        [CacheService.node]: requests
      })
    })
  )
