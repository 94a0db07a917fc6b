/** The failure of an operator's command, such as `backup` or `import`. */
import { Cause, Data, Effect } from "effect"

/** `message` says what happened, why and what to do. */
export class CommandError extends Data.TaggedError("CommandError")<{ readonly message: string }> {}

/**
 * Lets SIGINT and SIGTERM interrupt `work`, and runs `then` if one does. Must be used where the
 * fiber is not interruptible, as Program.ts runs a command.
 */
export const onSignal = <A, E, R, E2>(
  work: Effect.Effect<A, E, R>,
  then: Effect.Effect<A, E2>
): Effect.Effect<A, E | E2, R> =>
  Effect.catchCause(
    Effect.interruptible(work),
    (cause): Effect.Effect<A, E | E2> =>
      Cause.hasInterruptsOnly(cause) ? then : Effect.failCause(cause)
  )

/** Fails on a signal, so that no script takes unfinished work for a success. */
export const failOnSignal =
  (consequence: string) =>
  <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E | CommandError, R> =>
    onSignal(work, Effect.fail(new CommandError({ message: `interrupted. ${consequence}` })))
