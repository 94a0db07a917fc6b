/** The timers and the background work of the typed API, as long as its node or client lives. */
import type { Clock, Scope } from "effect"
import { Duration, Effect, FiberSet } from "effect"
import type { Cancel } from "../../access/Access.ts"
import * as Wakeups from "../../access/Wakeups.ts"
import type { AfterIo } from "../../base/ReadSlices.ts"
import { monotonicMillis } from "../../service/MonotonicTime.ts"
import { Alarms } from "./Alarms.ts"
import { Turns } from "./Turns.ts"

export interface Scheduler {
  readonly afterIo: AfterIo
  readonly turns: Turns
  /** Monotonic, on the clock of the node or the client. */
  readonly nowMillis: () => number
  /** On the clock of the node or the client. */
  readonly alarms: Alarms
  /** For the timeouts of a loading cache, which go by the application's clock. */
  readonly alarmsOn: (clock: Clock.Clock) => Alarms
  /** Closing interrupts these fibers, and waits for them. */
  readonly fibers: FiberSet.FiberSet
  /** Runs `work` in a new fiber of `fibers`. */
  readonly fork: (work: Effect.Effect<void>) => Cancel
}

/** `clock` is that of the node or the client. */
export const make = (
  clock: Clock.Clock,
  afterIo: AfterIo
): Effect.Effect<Scheduler, never, Scope.Scope> =>
  Effect.gen(function*() {
    const fibers = yield* FiberSet.make()
    const run = Wakeups.detach(yield* FiberSet.runtime(fibers)<never>())
    const fork = (work: Effect.Effect<void>): Cancel => {
      const fiber = run(work)
      return () => fiber.interruptUnsafe()
    }
    const timerOf = (clock: Clock.Clock) => ({
      nowMillis: (): number => monotonicMillis(clock),
      sleep: (millis: number, work: () => void): Cancel =>
        fork(Effect.map(clock.sleep(Duration.millis(millis)), work))
    })
    const timer = timerOf(clock)
    return {
      afterIo,
      turns: new Turns({ afterIo, ...timer }),
      nowMillis: timer.nowMillis,
      alarms: new Alarms(timer),
      alarmsOn: (own) => new Alarms(timerOf(own)),
      fibers,
      fork
    }
  })
