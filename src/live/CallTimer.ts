/**
 * The timer for the option `timeout` of a call. Unlike the timers of a node, it goes by the clock
 * of the application, and so follows `TestClock` and fake timers.
 *
 * The synchronous work that follows a call does not count, because the request leaves only after
 * it. And a timer that fires late shows that the process was frozen, so the reply may be waiting in
 * the socket. In both cases the call gets that time back, once, and at most as much as its timeout.
 */
import { Clock, Context, Duration, Effect, type Fiber } from "effect"
import * as Simulation from "../api/Simulation.ts"
import { monotonicMillis } from "../service/MonotonicTime.ts"
import * as SystemTime from "./SystemTime.ts"

/** Calls `work` after `millis`, but never at once, unless the result is called before. */
export type Timer = (millis: number, work: () => void) => SystemTime.Cancel

/** Calls `work` when the call has got the lost time back. */
const makeUp = (
  after: Timer,
  lostMillis: number,
  millis: number,
  work: () => void
): SystemTime.Cancel | void =>
  lostMillis > 0 ? after(Math.min(lostMillis, millis), work) : void work()

const onOwnClock = (clock: Clock.Clock, after: Timer): Timer => (millis, work) => {
  const dueMillis = monotonicMillis(clock) + millis
  let cancel: SystemTime.Cancel | void = after(millis, () => {
    cancel = makeUp(after, monotonicMillis(clock) - dueMillis, millis, work)
  })
  return () => cancel?.()
}

interface Turn {
  endMillis: number
}

let turn: Turn = { endMillis: 0 }

/** The current turn of the event loop. Its end is infinite until it has come. */
const currentTurn = (): Turn => {
  if (turn.endMillis === Infinity) return turn
  SystemTime.afterIo(() => turn.endMillis = SystemTime.monotonicMillis())
  return turn = { endMillis: Infinity }
}

/** Maximum time by which a real timer fires early. It counts only whole milliseconds. */
const EARLY_MILLIS = 2

/** Waits as the default clock of Effect does, without a fiber, which costs more than a request. */
const onGlobalTimers: Timer = (millis, work) => {
  if (millis > SystemTime.DELAY_LIMIT_MILLIS) return () => {}
  const [set, clear] = [globalThis.setTimeout, globalThis.clearTimeout]
  const [startMillis, own] = [SystemTime.monotonicMillis(), currentTurn()]
  let cancel: SystemTime.Cancel | void
  const timer = set(() => {
    const lateMillis = SystemTime.monotonicMillis() - startMillis - millis
    // Real time means nothing under fake timers. Those of Jest, Vitest and Sinon have a `clock`.
    if ("clock" in set || lateMillis < -EARLY_MILLIS) return work()
    const lostMillis = Math.max(lateMillis, own.endMillis - startMillis)
    cancel = makeUp(SystemTime.after, lostMillis, millis, work)
  }, millis)
  return () => cancel === undefined ? clear(timer) : cancel()
}

const { sleep: defaultSleep } = Context.get(Context.empty(), Clock.Clock)

/** `onClock` must wait on `clock`. It is not used if the clock has the global timers. */
export const of = (clock: Clock.Clock, onClock: Timer): Timer =>
  clock.sleep === defaultSleep && Simulation.currentProcess() === undefined
    ? onGlobalTimers
    : onOwnClock(clock, onClock)

/** The timer for the clock in `context`. */
export const ofContext = (context: Context.Context<never>): Timer => {
  const clock = Context.get(context, Clock.Clock)
  return of(clock, (millis, work) => {
    // The clock of a test does not wait for 0 ms at all.
    const waited = Effect.andThen(clock.sleep(Duration.millis(millis)), Effect.yieldNow)
    const fiber = Effect.runForkWith(context)(Effect.map(waited, work))
    return () => fiber.interruptUnsafe()
  })
}

/** The timer for the clock of a running fiber. The context of one that has ended is empty. */
export const ofFiber = ({ context }: Fiber.Fiber<unknown, unknown>): Timer => ofContext(context)
