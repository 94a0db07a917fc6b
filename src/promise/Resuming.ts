/** A subscription that goes on after it has missed messages (`SubscribeOptions.onGap`). */
import { Effect, Exit, Schedule, Scope, Stream } from "effect"
import * as Wakeups from "../access/Wakeups.ts"
import type { Unavailable } from "../cache/CacheError.ts"
import type { RaftCache } from "../cache/CacheService.ts"
import type { Channel } from "../cache/messages/Messages.ts"
import * as FailFast from "../cache/requests/FailFast.ts"
import * as Requests from "../cache/requests/Requests.ts"
import type { Alarms } from "../cache/scheduler/Alarms.ts"

/** Precedes each attempt, because a node may refuse at once. */
const PAUSE_MILLIS = 100

/** Ends when a node answers, even if only to say that the user may not read. */
const whenServed = ({ read, scheduler: { alarms } }: Requests.Requests): Effect.Effect<void> =>
  Wakeups.callback<void>((resume) =>
    Effect.sync(alarms.after(PAUSE_MILLIS, () => resume(Effect.void)))
  )
    .pipe(
      Effect.andThen(read({ _tag: "Fetch", keys: [], purpose: "Peek" }, "linearizable")),
      Effect.retry({ while: ({ _tag }) => _tag === "Unavailable" }),
      Effect.ignore
    )

type Subscribe<A> = Channel<A>["subscribe"]

/** Subscribes, and runs `gap` in the place of the messages that it skips. */
export type Source<A> = (gap: Effect.Effect<void, Unavailable>, alarms: Alarms) => Subscribe<A>

export const subscribe = <A>(source: Source<A>, onGap: () => unknown): Subscribe<A> =>
  Effect.gen(function*() {
    const requests = yield* Requests.ofService
    const { intake, scheduler: { alarms } } = requests
    const scope = yield* Effect.scope
    const gap = intake.bound(Effect.promise(async () => void await onGap()))
    const open = Effect.gen(function*() {
      const own = yield* Scope.fork(scope, "sequential")
      const messages = yield* Scope.provide(source(gap, alarms), own)
      return Stream.ensuring(messages, Scope.close(own, Exit.void))
    })
    // `onGap` follows the new subscription, so that no message is lost after it has begun.
    const reopen = whenServed(FailFast.withoutFailFast(requests)).pipe(
      Effect.andThen(open),
      Effect.tap(gap)
    )
    const resumed = intake.bound(reopen).pipe(
      Stream.unwrap,
      Stream.retry(($) =>
        $(Schedule.forever).pipe(Schedule.while(({ input }) => input._tag === "MessagesLost"))
      ),
      Stream.provideContext(yield* Effect.context<RaftCache>())
    )
    return Stream.catchTag(yield* open, "MessagesLost", () => resumed).pipe(
      Stream.catchCause((cause) =>
        intake.end ? Stream.fromEffectDrain(intake.end) : Stream.failCause(cause)
      )
    )
  })
