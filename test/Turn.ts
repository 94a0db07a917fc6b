import { Effect } from "effect"

/**
 * Lets the event loop run. Call this between the steps of a long computation: vitest reports an
 * error if a worker does not respond for a minute, even if all tests pass. On a slow machine, a
 * computation of a few seconds can take that long.
 */
export const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** Lets the event loop run until the condition holds. */
export const until = (holds: () => boolean): Effect.Effect<void> =>
  Effect.repeat(Effect.promise(turn), { until: holds })
