/** Computes the digest of a replica in the background, one at a time. */
import { Cause, Clock, Effect, FiberHandle, type Scope } from "effect"
import * as Background from "../../service/Background.ts"
import type { SnapshotPace } from "../SnapshotPace.ts"
import * as Ticker from "../Ticker.ts"

/** Length of a slice: the time for which a digest works without a rest. */
const SLICE_MICROS = 1_000

/**
 * Length of the rest after a slice, as a multiple of the slice's duration. A digest does not rest
 * if the values that its view holds take much memory.
 */
const REST_FACTOR = 29

/** A slice seems longer if the process was paused in it. */
const REST_LIMIT_MILLIS = 200

export interface Digester {
  /** Replaces the digest that is under way. `done` gets undefined if this one has failed. */
  readonly begin: (steps: Iterator<number, string>, done: (digest?: string) => void) => void
  readonly cancel: () => void
}

/** `isBehind` tells whether entries wait for any frozen view, also for that of a snapshot. */
export const make = (
  pace: SnapshotPace,
  isBehind: () => boolean
): Effect.Effect<Digester, never, Scope.Scope> =>
  Effect.gen(function*() {
    const clock = yield* Clock.Clock
    const fork = yield* FiberHandle.makeRuntime<never>()
    let current: Iterator<number, string> | undefined
    const cancel = (): void => {
      current?.return?.()
      current = undefined
      pace.advance(Infinity)
    }
    const run = (steps: Iterator<number, string>): Effect.Effect<string | undefined> =>
      Effect.gen(function*() {
        for (let [micros, mustHurry] = [0, false];;) {
          yield* Background.yieldNow
          if (steps !== current) return undefined
          const elapsedMicros = Ticker.stopwatch(clock)
          const step = steps.next()
          if (step.done === true) return step.value
          micros += elapsedMicros()
          mustHurry ||= isBehind()
          pace.advance(step.value)
          if (mustHurry || micros < SLICE_MICROS) continue
          yield* Effect.sleep(Math.min(REST_FACTOR * micros / 1_000, REST_LIMIT_MILLIS))
          micros = 0
        }
      }).pipe(Effect.catchDefect((defect) =>
        Effect.as(
          Effect.logError(
            "this node cannot hash its data to compare the replicas, please report this bug",
            Cause.die(defect)
          ),
          undefined
        )
      ))
    return {
      begin: (steps, done) => {
        cancel()
        current = steps
        pace.begin()
        fork(Effect.map(run(steps), (digest) => {
          if (steps !== current) return
          cancel()
          done(digest)
        }))
      },
      cancel
    }
  })
