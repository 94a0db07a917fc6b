/** Treats the messages that a schema refuses as a gap (`SubscribeOptions.onGap`). */
import { Effect, Result, Stream } from "effect"
import type { Cancel } from "../access/Access.ts"
import { Mailbox } from "../cache/messages/Mailbox.ts"
import type { Alarms } from "../cache/scheduler/Alarms.ts"

/** A run of refused messages ends with a valid message, after a pause, or at its longest. */
const RUN = { pauseMillis: 100, longestMillis: 1_000 }

const RUN_ENDS = Result.fail(undefined)

/**
 * Runs `gap` at the end of each run of refused messages. At its beginning would be too early: the
 * application rereads its data then, and would miss what the rest of the run is about.
 */
export const withGaps = <A, E, R, E2>(
  messages: Stream.Stream<Result.Result<A, string>, E, R>,
  gap: Effect.Effect<void, E2>,
  alarms: Alarms
): Stream.Stream<A, E | E2, R> =>
  Stream.suspend(() => {
    const ends = new Mailbox<typeof RUN_ENDS, never>()
    const end = (): void => ends.offer(RUN_ENDS)
    let run: { readonly cancel: Cancel; cancelPause?: Cancel } | undefined
    const forget = (): void => {
      run?.cancel()
      run?.cancelPause?.()
      run = undefined
    }
    const note = (message: Result.Result<A, string | undefined>): Effect.Effect<void, E2> => {
      if (Result.isFailure(message) && message !== RUN_ENDS) {
        run ??= { cancel: alarms.after(RUN.longestMillis, end) }
        run.cancelPause?.()
        run.cancelPause = alarms.after(RUN.pauseMillis, end)
        return Effect.void
      }
      if (run === undefined) return Effect.void
      forget()
      return gap
    }
    return Stream.merge(messages, Stream.fromPull(Effect.succeed(ends.takeAll)), {
      haltStrategy: "left"
    }).pipe(
      // One by one, so that the application has taken the earlier messages before a gap.
      Stream.mapEffect((message) => Effect.as(note(message), message)),
      Stream.filterMap((message): Result.Result<A, unknown> => message),
      Stream.ensuring(Effect.sync(forget))
    )
  })
