/** A subscription that goes on after it has missed messages (`SubscribeOptions.onGap`). */
import { Effect, Exit, Schedule, Scope, Stream } from "effect"
import * as Wakeups from "../access/Wakeups.js"
import type { RaftCache } from "../cache/CacheService.js"
import * as FailFast from "../cache/FailFast.js"
import type { Channel } from "../cache/Messages.js"
import * as Requests from "../cache/Requests.js"

/** Precedes each attempt, because a node may refuse at once. */
const PAUSE_MILLIS = 100

/** Ends when a node answers, even if only to say that the user may not read. */
const whenServed = ({ alarms, read }: Requests.Requests): Effect.Effect<void> =>
  Wakeups.callback<void>((resume) =>
    Effect.sync(alarms.after(PAUSE_MILLIS, () => resume(Effect.void)))
  )
    .pipe(
      Effect.andThen(read({ _tag: "Fetch", keys: [], purpose: "Peek" }, "linearizable")),
      Effect.retry({ while: ({ _tag }) => _tag === "Unavailable" }),
      Effect.ignore
    )

export const subscribe = <A>(channel: Channel<A>, onGap: () => unknown): Channel<A>["subscribe"] =>
  Effect.gen(function*() {
    const requests = yield* Requests.ofService
    const { intake } = requests
    const scope = yield* Effect.scope
    const open = Effect.gen(function*() {
      const own = yield* Scope.fork(scope, "sequential")
      const messages = yield* Scope.provide(channel.subscribe, own)
      return Stream.ensuring(messages, Scope.close(own, Exit.void))
    })
    // `onGap` follows the new subscription, so that no message is lost after it has begun.
    const reopen = whenServed(FailFast.patient(requests)).pipe(
      Effect.andThen(open),
      Effect.tap(Effect.promise(async () => onGap()))
    )
    const resumed = intake.bound(reopen).pipe(
      Effect.catchCause((cause) =>
        intake.end ? Effect.as(intake.end, Stream.empty) : Effect.failCause(cause)
      ),
      Stream.unwrap,
      Stream.retry(($) =>
        $(Schedule.forever).pipe(Schedule.while(({ input }) => input._tag === "MessagesLost"))
      ),
      Stream.provideContext(yield* Effect.context<RaftCache>())
    )
    return Stream.catchTag(yield* open, "MessagesLost", () => resumed)
  })
