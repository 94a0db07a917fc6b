/**
 * Makes the service `RaftCache` from the services of a node. The node may run in production or in a
 * test.
 */
import { Clock, Context, Effect, Layer, Option, Result } from "effect"
import * as LocalStore from "../../access/replica/LocalStore.ts"
import * as Wakeups from "../../access/Wakeups.ts"
import * as Monitor from "../../live/metrics/Monitor.ts"
import { Node } from "../../node/Node.ts"
import * as MembershipRefusals from "../../node/requests/MembershipRefusals.ts"
import type { Change } from "../../node/requests/Memberships.ts"
import type { NewMember } from "../../raft/Event.ts"
import { Endpoints } from "../../service/Endpoints.ts"
import * as Members from "../../service/Members.ts"
import * as CacheError from "../CacheError.ts"
import { Invalid, UnknownOutcome } from "../CacheError.ts"
import type { MembersChange, WriteError } from "../CacheService.ts"
import * as CacheService from "../CacheService.ts"
import { RaftCache } from "../CacheService.ts"
import * as KeyRequests from "../keys/KeyRequests.ts"
import * as Arguments from "../requests/Arguments.ts"
import * as CallOptions from "../requests/CallOptions.ts"
import * as Closing from "../requests/Closing.ts"
import * as Lifetime from "../requests/Lifetime.ts"
import * as Traces from "../requests/Traces.ts"
import * as NodeRequests from "./NodeRequests.ts"

const LATE = "the membership change timed out, and may or may not take effect. Check `members`"

const newMember = (given: Members.Member | null): Result.Result<NewMember, Invalid> =>
  typeof given?.id === "string" && typeof given.host === "string"
    ? Result.mapBoth(Members.parseMember(Members.format([given])), {
      onFailure: (message) => new Invalid({ message }),
      onSuccess: Members.toNew
    })
    : Arguments.invalid(`a member lacks its id or host. Pass ${MEMBER}`)

const MEMBER = `{ id: "n4", host: "10.0.0.4", port: 7001 }`

/** Checks a change, and copies its lists, which the node keeps. */
const check = (change: MembersChange): Result.Result<Change, Invalid> =>
  Result.gen(function*() {
    const { add, expected, remove } = yield* CallOptions.check(change, CallOptions.members)
    return {
      add: yield* Arguments.list("members to add", `[${MEMBER}]`, add ?? [], newMember),
      remove: yield* Arguments.list(
        "members to remove",
        `["n1"]`,
        remove ?? [],
        (id) => Arguments.text("the id of a member to remove", id)
      ),
      expected: expected === undefined ? undefined : yield* Arguments.revision(expected)
    }
  })

const send =
  (node: Pick<Node["Service"], "changeMembers" | "status">) =>
  (change: Change): Effect.Effect<number, WriteError> =>
    Wakeups.callback((resume) => {
      const mistake = MembershipRefusals.mistakeIn(change, node.status().membership)
      if (mistake !== undefined) return resume(new Invalid({ message: mistake }))
      node.changeMembers(change, (outcome) => {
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
            return resume(new UnknownOutcome({ message: LATE }))
        }
      })
    })

/** The part of the service `RaftCache` that concerns the node itself. */
export const membersOf = (
  node: Pick<Node["Service"], "changeMembers" | "status">
): Pick<CacheService.Service, "changeMembers" | "members" | "status"> => ({
  status: Effect.sync(node.status),
  members: Effect.sync(() => node.status().membership),
  changeMembers: (change) =>
    Traces.traced(
      () => "RAFT MEMBERS",
      Effect.flatMap(Effect.fromResult(check(change)), send(node))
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
  settings: NodeRequests.Settings,
  clock: Effect.Effect<Clock.Clock> = Clock.Clock
): Layer.Layer<RaftCache | Node, never, Node | LocalStore.LocalStore> =>
  Layer.effectContext(
    Effect.gen(function*() {
      const node = yield* Node
      const store = yield* LocalStore.LocalStore
      // A simulated node has no endpoints.
      const endpoints = yield* Effect.serviceOption(Endpoints)
      if (Option.isSome(endpoints)) store.subscriberCounts.join(endpoints.value.subscriptions)
      const requests = yield* NodeRequests.make(node, store, settings, yield* clock)
      const monitor = yield* Monitor.current
      const cache = RaftCache.of({
        ...KeyRequests.make(requests),
        ...membersOf(node),
        metrics: Effect.sync(() => monitor.metrics() + requests.loading.figures.metrics()),
        stopped: yield* Lifetime.untilClosed(node.stopped),
        [CacheService.node]: requests
      })
      const drain = Closing.endWork(requests).pipe(
        Effect.andThen(requests.lifetime.close),
        Effect.andThen(node.drain)
      )
      return Context.make(RaftCache, cache).pipe(Context.add(Node, { ...node, drain }))
    })
  )
