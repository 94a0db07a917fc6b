/** What else tells the time, beside the clocks that testing/Globals.ts has replaced. */
import { PerformanceObserver } from "node:perf_hooks"
import type { Define, Replace } from "../../Globals.ts"
import * as Turns from "../Turns.ts"
import * as LoopMeasures from "./LoopMeasures.ts"
import type { Route } from "./Routing.ts"

type Span = { readonly start?: unknown; readonly end?: unknown; readonly duration?: unknown }

const replacePerformance = (route: Route, define: Define): void => {
  const { timeOrigin } = performance
  define(performance, "timeOrigin", { get: () => Turns.current()?.originMillis ?? timeOrigin })
  // An observer would keep the modules of its process for ever.
  route(PerformanceObserver.prototype, "observe", (own, _, original, it: PerformanceObserver) => {
    own.resources.add(() => it.disconnect())
    return original()
  })
  route(performance, "mark", (_, given: [string, { startTime?: number }?], original) => {
    given[1] = { ...given[1], startTime: given[1]?.startTime ?? performance.now() }
    return original()
  })
  route(performance, "measure", (_, given: [string, (Span | string)?, unknown?], original) => {
    const span = typeof given[1] === "object" ? given[1] : { start: given[1] }
    const hasEnd = (given[2] ?? span?.end ?? span?.duration) !== undefined
    if (!hasEnd) given[1] = { ...span, end: performance.now() }
    return original()
  })
}

const replaceFormats = (route: Route, define: Define): void => {
  const { prototype } = Intl.DateTimeFormat
  const { get: formatOf } = Object.getOwnPropertyDescriptor(prototype, "format") ?? {}
  // Fake timers have a class of their own.
  if (formatOf === undefined) return
  define(prototype, "format", {
    get(this: Intl.DateTimeFormat) {
      const format: Intl.DateTimeFormat["format"] = formatOf.call(this)
      return (date = Date.now()) => format(date)
    }
  })
  route(prototype, "formatToParts", (_, given: [unknown?], original) => {
    if (given[0] === undefined) given[0] = Date.now()
    return original()
  })
}

export const replace = (route: Route, replaceAlways: Replace, define: Define): void => {
  // The class itself, which a module may have kept.
  const { constructor } = Date.prototype
  route(constructor, "now", ({ surroundings }) => surroundings.clock.currentTimeMillisUnsafe())
  replaceAlways(Date.prototype, "constructor", () => Date)
  replaceFormats(route, define)
  route(
    process,
    "uptime",
    ({ deps, startedMicros }) => (deps.world.nowMicros - startedMicros) / 1e6
  )
  replacePerformance(route, define)
  LoopMeasures.replace(route, define)
}
