/** The timers of Node.js, for a simulated process. */
import timers from "node:timers"
import timersPromises from "node:timers/promises"
import * as AsyncContext from "../../../live/AsyncContext.ts"
import type { Replace } from "../../Globals.ts"
import { NEVER_MILLIS } from "../../RealWaits.ts"
import type { Cancel, SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"
import * as Assumptions from "./Assumptions.ts"
import type { Callback } from "./NodeInternals.ts"
import * as NodeInternals from "./NodeInternals.ts"
import type { Route } from "./Routing.ts"

type Start = (work: () => void, hasRef: () => boolean) => Cancel

interface Abortable {
  readonly signal?: AbortSignal
  readonly ref?: boolean
}

/** As in Node.js, a delay that is out of range counts as 1 ms. */
const after = (process: SimProcess, millis: unknown): Start => (work, hasRef) => {
  const isInRange = Number(millis) >= 1 && Number(millis) <= NEVER_MILLIS
  return process.after(isInRange ? Math.trunc(Number(millis)) : 1, work, false, hasRef)
}

const afterIo = (process: SimProcess): Start => (work) => process.afterIo(work)

/** The timers that a program has converted to a number. They count down, unlike the real ones. */
const numbered = new Map<string, Timer>()

abstract class Timer {
  protected cancel: Cancel | undefined
  #hasRef = true

  close(): this {
    this.cancel?.()
    this.cancel = undefined
    return this
  }

  ref(): this {
    this.#hasRef = true
    return this
  }

  unref(): this {
    this.#hasRef = false
    return this
  }

  hasRef(): boolean {
    return this.#hasRef
  }

  [Symbol.dispose](): void {
    this.close()
  }
}

/** What `setTimeout` and `setInterval` return. */
export class Timeout extends Timer {
  readonly #start: () => Cancel
  #number: number | undefined

  constructor(
    process: SimProcess,
    millis: unknown,
    work: Callback,
    repeats = false,
    given: Array<unknown> = []
  ) {
    super()
    // Whoever refreshes it, it keeps its contexts of `AsyncLocalStorage`.
    const run = AsyncContext.bind<void>(() => {
      if (repeats) this.refresh()
      work.apply(this, given)
    })
    this.#start = () => after(process, millis)(run, () => this.hasRef())
    this.cancel = this.#start()
  }

  refresh(): this {
    this.cancel?.()
    this.cancel &&= this.#start()
    return this
  }

  [Symbol.toPrimitive](): number {
    numbered.set(String(this.#number ??= Number.MAX_SAFE_INTEGER - numbered.size), this)
    return this.#number
  }
}

class Immediate extends Timer {
  constructor(process: SimProcess, work: Callback, given: Array<unknown>) {
    super()
    Assumptions.relyOn("clearImmediate")
    this.cancel = process.afterIo(() => work.apply(this.close(), given))
  }

  override hasRef(): boolean {
    return this.cancel !== undefined && super.hasRef()
  }
}

// A module may have taken the functions that clear timers before the run.
NodeInternals.onClearTimeout(Timeout.prototype, (timer) => timer.close())
NodeInternals.onClearImmediate(Immediate.prototype, (timer) => timer.close())

const promised = <A>(
  start: Start,
  value?: A,
  { ref = true, signal }: Abortable = {}
): Promise<A | undefined> =>
  new Promise((resolve, reject) => {
    const abort = (): void => {
      cancel()
      const error = new Error("The operation was aborted", { cause: signal?.reason })
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }))
    }
    const cancel = start(() => {
      signal?.removeEventListener("abort", abort)
      resolve(value)
    }, () => ref)
    if (signal?.aborted === true) abort()
    else signal?.addEventListener("abort", abort)
  })

/** Like `setInterval` of `node:timers/promises`: a slow loop gets the ticks that it has missed. */
async function* ticks(
  process: SimProcess,
  [millis, value, options]: [number, unknown, Abortable?]
) {
  let due = 0
  let wake = (): void => {}
  const tick = (): void => {
    due += 1
    wake()
  }
  const next: Start = (work) => {
    wake = work
    return () => {}
  }
  const timer = new Timeout(process, millis, tick, true)
  if (options?.ref === false) timer.unref()
  try {
    while (true) {
      if (due === 0 || options?.signal?.aborted === true) await promised(next, undefined, options)
      due -= 1
      yield value
    }
  } finally {
    timer.close()
  }
}

const replaceCallbacks = (target: object, route: Route, replaceAlways: Replace): void => {
  type Given = [work: Callback, ...rest: Array<unknown>]
  // Without a callback, the originals throw.
  for (const [name, repeats] of [["setTimeout", false], ["setInterval", true]] as const) {
    route(
      target,
      name,
      (process, [work, millis, ...rest]: Given, original) => {
        Assumptions.relyOn("clearTimeout")
        return typeof work === "function"
          ? new Timeout(process, millis, work, repeats, rest)
          : original()
      }
    )
  }
  route(
    target,
    "setImmediate",
    (process, [work, ...rest]: Given, original) =>
      typeof work === "function" ? new Immediate(process, work, rest) : original()
  )
  for (const name of ["clearTimeout", "clearInterval", "clearImmediate"]) {
    replaceAlways(target, name, (original) => (given: unknown) => {
      const timer = given instanceof Timer
        ? given
        : typeof given === "object"
        ? undefined
        : numbered.get(String(given))
      return timer === undefined ? original(given) : void timer.close()
    })
  }
}

const replacePromises = (route: Route): void => {
  const { scheduler } = timersPromises
  route(
    timersPromises,
    "setTimeout",
    (process, [millis, ...rest]: [number, unknown, Abortable?]) =>
      promised(after(process, millis), ...rest)
  )
  route(
    timersPromises,
    "setImmediate",
    (process, given: [unknown, Abortable?]) => promised(afterIo(process), ...given)
  )
  route(timersPromises, "setInterval", ticks)
  route(
    scheduler,
    "wait",
    (process, [millis, options]: [number, Abortable?]) =>
      promised(after(process, millis), undefined, options)
  )
  route(scheduler, "yield", (process) => promised(afterIo(process)))
}

/** Returns a function that forgets the timers. */
export const replace = (route: Route, replaceAlways: Replace): () => void => {
  for (const target of [globalThis, timers]) replaceCallbacks(target, route, replaceAlways)
  replacePromises(route)
  route(AbortSignal, "timeout", (process, [millis]: [number], original) => {
    if (!Number.isInteger(millis) || millis < 0) return original()
    const aborting = new AbortController()
    const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError")
    new Timeout(process, millis, () => aborting.abort(reason)).unref()
    return aborting.signal
  })
  // Fake timers, such as those of Jest, hold these two back.
  if (process.nextTick !== Turns.realNextTick) {
    route(process, "nextTick", (_, given: [Callback]) => Turns.realNextTick(...given))
    route(
      globalThis,
      "queueMicrotask",
      (_, [work]: [Callback]) => void Promise.resolve().then(work)
    )
  }
  return () => numbered.clear()
}
