/**
 * Limits the rate of warnings about peers, because a faulty peer can cause them endlessly. Each
 * warning is logged once, and then at most once per interval, with the number of suppressed
 * repeats. A small record is kept for each pair of reason and peer, and never removed. So there
 * must be a limited number of different reasons and peers.
 */
import { Effect } from "effect"
import { monotonicNow } from "../service/MonotonicTime.ts"

export const INTERVAL_MILLIS = 60_000

export interface Warning {
  readonly reason: string
  readonly peer: string
  readonly message: string
}

/**
 * The reasons that stand for a problem which lasts until an operator solves it. These warnings are
 * logged as errors.
 */
const ERRORS: ReadonlyArray<string> = [
  "NoSecret",
  "WrongSecret",
  "NotEncrypted",
  "UnsupportedVersion",
  "WrongCluster",
  "WrongNode",
  "WrongIncarnation",
  "WentBack",
  "RefusedByPeer",
  "connections"
]

export type Warnings = (warning: Warning) => Effect.Effect<void>

export const make = (intervalMillis: number = INTERVAL_MILLIS): Warnings => {
  const logged = new Map<string, { nextMillis: number; suppressed: number }>()
  return ({ message, peer, reason }) =>
    Effect.flatMap(monotonicNow, (now) => {
      const key = `${reason} ${peer}`
      const previous = logged.get(key)
      if (previous !== undefined && now < previous.nextMillis) {
        previous.suppressed += 1
        return Effect.void
      }
      logged.set(key, { nextMillis: now + intervalMillis, suppressed: 0 })
      const suppressed = previous?.suppressed ?? 0
      const count = suppressed === 0 ? {} : { suppressed }
      const log = ERRORS.includes(reason) ? Effect.logError(message) : Effect.logWarning(message)
      return Effect.annotateLogs(log, { reason, peer, ...count })
    })
}
