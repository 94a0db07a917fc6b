/** Connects the notes of a database transaction (loader/Transaction.ts) to a node or a client. */
import { Effect } from "effect"
import * as CacheError from "../CacheError.ts"
import * as FailFast from "../requests/FailFast.ts"
import type { Requests } from "../requests/Requests.ts"
import type { Fork } from "./Binding.ts"
import { reportOf } from "./Binding.ts"
import * as Invalidating from "./loader/Invalidating.ts"
import { DOWN } from "./loader/Outages.ts"
import type { Note, Target } from "./loader/Transaction.ts"
import type { Invalidation } from "./loader/Unsent.ts"
import type { Settings } from "./Settings.ts"

/**
 * Ticks are counted, and not time, so that a pause of this process is not held against the cluster.
 */
const TICK_MILLIS = 200
const SILENT_TICKS = 5

/** Fails when `answers` has not changed for about a second. */
const silence = (
  answers: () => number
): Effect.Effect<never, CacheError.Unavailable | CacheError.Invalid> =>
  Effect.gen(function*() {
    for (let [ticks, before] = [0, answers()]; ticks < SILENT_TICKS; before = answers()) {
      yield* Effect.sleep(TICK_MILLIS)
      ticks = answers() === before ? ticks + 1 : 0
    }
    return yield* CacheError.ofFailure(DOWN)
  })

/** In a burst, it waits behind the other writes of the process for as long as these succeed. */
const sendOf = (requests: Requests): Target["send"] => (invalidation) => {
  let reads = 0
  const read: Requests["read"] = (...given) =>
    Effect.tap(requests.read(...given), () => Effect.sync(() => reads++))
  return Effect.raceFirst(
    Invalidating.send({ namespace: requests.namespace, read, write: requests.write }, invalidation),
    silence(() => reads + requests.ownWrites.applied)
  )
}

/** `settings` and `fork` are as for `reportOf`. */
export const noteOf = (
  requests: Requests,
  invalidation: Invalidation,
  settings: Settings | undefined,
  fork: Fork
): Note => ({
  target: { process: requests.loading, send: sendOf(FailFast.withoutFailFast(requests)) },
  invalidation,
  prefix: settings?.prefix,
  report: reportOf(requests, settings, fork)
})
