/** What a layer lets finish before it closes: work under leases, and a client's refreshes. */
import { Effect, Exit } from "effect"
import * as Wakeups from "../../access/Wakeups.ts"
import type { Requests } from "./Requests.ts"

/** Lets a call fail by its own timeout, which also cancels its request. */
export const MARGIN_MILLIS = 200

/** Tells the work under leases to end, and waits for at most `requestTimeout` until it has. */
export const endWork = (
  { intake, leaseWork }: Pick<Requests, "intake" | "leaseWork">
): Effect.Effect<void> => Effect.andThen(intake.close, leaseWork.wait.ended)

/** Ends the streams and leases of the client, and waits for at most its `requestTimeout`. */
export const drain = (
  { intake, loading, scheduler, timeoutMillis }: Requests
): Effect.Effect<void> =>
  Wakeups.callback<void>((resume) => {
    const { refreshes } = loading
    const { alarms, turns } = scheduler
    const stop = (): void => {
      cancelAlarm()
      resume(Effect.sync(() => refreshes.cutOff()))
    }
    // In a later turn, in which the refresh for the last call may only begin.
    const review = (): void => turns.first(() => refreshes.areAwaited || stop())
    const cancelAlarm = alarms.after(timeoutMillis + MARGIN_MILLIS, stop)
    refreshes.close(review)
    intake.finish(Exit.void)
    review()
  })
