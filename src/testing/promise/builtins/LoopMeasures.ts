/**
 * The measures of the event loop, by which services shed load. The real loop is always busy with
 * the simulation. A simulated one is always idle, and is late only after a pause.
 */
import hooks from "node:perf_hooks"
import type { Define } from "../../Globals.ts"
import type { Cancel, SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"
import type { Route } from "./Routing.ts"

/** The default of `monitorEventLoopDelay`. */
const RESOLUTION_MILLIS = 10

type Use = hooks.EventLoopUtilization

const idleMillisOf = ({ deps, startedMicros }: SimProcess): number =>
  (deps.world.nowMicros - startedMicros) / 1_000

const utilization = (own: SimProcess, [one, earlier]: [Use?, Use?]): Use => ({
  idle: one && earlier ? one.idle - earlier.idle : idleMillisOf(own) - (one?.idle ?? 0),
  active: 0,
  utilization: 0
})

/** When each histogram has last recorded the time. */
const recordedMicros = new WeakMap<object, number>()

const recordDelta = ({ deps }: SimProcess, histogram: hooks.RecordableHistogram): void => {
  const { nowMicros } = deps.world
  const micros = nowMicros - (recordedMicros.get(histogram) ?? nowMicros)
  recordedMicros.set(histogram, nowMicros)
  if (micros > 0) histogram.record(Math.ceil(1_000 * micros))
}

const monitor = (own: SimProcess, millis: number): hooks.Histogram => {
  const histogram = hooks.createHistogram()
  let cancel: Cancel | undefined
  const sample = (): void => {
    recordDelta(own, histogram)
    cancel = own.after(millis, sample, true)
  }
  const enable = (): boolean => cancel === undefined && (sample(), true)
  const disable = (): boolean => {
    cancel?.()
    cancel = undefined
    return recordedMicros.delete(histogram)
  }
  return Object.assign(histogram, { enable, disable, [Symbol.dispose]: disable })
}

export const replace = (route: Route, define: Define): void => {
  for (const target of [hooks, hooks.performance]) {
    route(target, "eventLoopUtilization", utilization)
  }
  route(hooks, "monitorEventLoopDelay", (own, [given]: [{ resolution?: number }?], original) => {
    const { resolution = RESOLUTION_MILLIS } = given ?? {}
    const isValid = (given === undefined || Object(given) === given) &&
      Number.isSafeInteger(resolution) && resolution >= 1
    // The original is called only for its error. Node.js aborts if a program lists the active
    // handles just after an unused real monitor was garbage collected.
    return isValid ? monitor(own, resolution) : original()
  })
  route(
    hooks.createHistogram().constructor.prototype,
    "recordDelta",
    (own, _, __, histogram: hooks.RecordableHistogram) => recordDelta(own, histogram)
  )
  const { nodeTiming } = hooks.performance
  define(hooks.performance, "nodeTiming", {
    get: () => {
      const own = Turns.current()
      if (own === undefined) return nodeTiming
      const [duration, idleTime] = [performance.now(), idleMillisOf(own)]
      const timing = { ...nodeTiming, duration, idleTime, loopStart: duration - idleTime }
      return { ...timing, toJSON: () => timing }
    }
  })
}
