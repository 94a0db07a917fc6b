/**
 * The timer for the option `timeout` of a call. Unlike the timers of a node, it goes by the clock
 * of the application, and so follows `TestClock` and fake timers.
 *
 * A timer that fires late shows that the process was frozen or blocked. The reply may then be
 * waiting in the socket, or the request may not have left yet. So the call gets the lost time back,
 * once, and at most as much as its timeout.
 */
import { Clock, Context, Duration, Effect, FiberId, Runtime } from "effect"
import type { Fiber } from "effect"
import * as Simulation from "../api/Simulation.js"
import { monotonicMillis } from "../service/MonotonicTime.js"
import * as SystemTime from "./SystemTime.js"

/** Calls `work` after `millis`, but never at once, unless the result is called before. */
export type Timer = (millis: number, work: () => void) => SystemTime.Cancel

const forgiving =
  (nowMillis: () => number, first: Timer, second: Timer): Timer => (millis, work) => {
    const dueMillis = nowMillis() + millis
    let cancel = first(millis, () => {
      const lateMillis = nowMillis() - dueMillis
      if (lateMillis > 0) cancel = second(Math.min(lateMillis, millis), work)
      else work()
    })
    return () => cancel()
  }

/** Does what the default clock of Effect does, without a fiber, which costs more than a request. */
const globalTimer: Timer = (millis, work) => {
  if (millis > SystemTime.DELAY_LIMIT_MILLIS) return () => {}
  const clear = globalThis.clearTimeout
  const timer = globalThis.setTimeout(work, millis)
  return () => clear(timer)
}

/** The lost time is real, so a test need not advance its fake timers for it. */
const standard = forgiving(SystemTime.monotonicMillis, globalTimer, SystemTime.after)

const { sleep: defaultSleep } = Clock.make()

/** `onClock` must wait on `clock`. It is not used if the clock has the global timers. */
export const of = (clock: Clock.Clock, onClock: Timer): Timer =>
  clock.sleep === defaultSleep && Simulation.currentProcess() === undefined
    ? standard
    : forgiving(() => monotonicMillis(clock), onClock, onClock)

/** The timer for the clock of a fiber. */
export const ofFiber = (caller: Fiber.RuntimeFiber<unknown, unknown>): Timer => {
  const clock = Context.get(caller.currentDefaultServices, Clock.Clock)
  return of(clock, (millis, work) => {
    const runtime = Runtime.make({ ...Runtime.defaultRuntime, fiberRefs: caller.getFiberRefs() })
    // The clock of a test does not wait for 0 ms at all.
    const waited = Effect.zipRight(clock.sleep(Duration.millis(millis)), Effect.yieldNow())
    const fiber = Runtime.runFork(runtime)(Effect.map(waited, work))
    return () => fiber.unsafeInterruptAsFork(FiberId.none)
  })
}
