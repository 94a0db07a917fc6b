/**
 * Wakes a node with a timer of Node.js. The default alarm starts a fiber for each wake-up, which
 * takes about a third of the processor time of an idle leader.
 */
import { Clock, Context, DefaultServices, Effect } from "effect"
import * as Ticker from "../node/Ticker.js"

const systemClock = Context.get(DefaultServices.liveServices, Clock.Clock)

/** The longest delay of `setTimeout`. With a longer one, it calls back at once. */
const DELAY_LIMIT_MILLIS = 2 ** 31 - 1

const timerAlarm: Ticker.Alarm = (ring) =>
  Effect.gen(function*() {
    let timer: NodeJS.Timeout | undefined
    let isClosed = false
    yield* Effect.addFinalizer(() =>
      Effect.sync(() => {
        isClosed = true
        clearTimeout(timer)
      })
    )
    return (millis) => {
      clearTimeout(timer)
      if (!isClosed) timer = setTimeout(ring, Math.min(Math.max(0, millis), DELAY_LIMIT_MILLIS))
    }
  })

/** Uses `setTimeout`, unless the application has replaced the clock, as with `TestClock`. */
export const alarm: Ticker.Alarm = (ring) =>
  Effect.clockWith((clock) => (clock === systemClock ? timerAlarm : Ticker.clockAlarm)(ring))
