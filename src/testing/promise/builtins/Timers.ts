/** The timers of Node.js, for a simulated process. */
import timers from "node:timers"
import timersPromises from "node:timers/promises"
import type { Replace } from "../../Globals.js"
import { NEVER_MILLIS } from "../../RealWaits.js"
import type { Cancel, SimProcess } from "../SimProcess.js"
import * as Turns from "../Turns.js"
import type { Route } from "./Routing.js"

type Callback = (...given: Array<unknown>) => void

type Start = (work: () => void) => Cancel

interface Abortable {
  readonly signal?: AbortSignal
}

/** As in Node.js, a delay that is out of range counts as 1 ms. */
const after = (process: SimProcess, millis: unknown): Start => (work) => {
  const isInRange = Number(millis) >= 1 && Number(millis) <= NEVER_MILLIS
  return process.after(isInRange ? Math.trunc(Number(millis)) : 1, work)
}

const afterIo = (process: SimProcess): Start => (work) => process.afterIo(work)

/** The timers that a program has converted to a number. They count down, unlike the real ones. */
const numbered = new Map<number, Timer>()

/** What `setTimeout`, `setInterval` and `setImmediate` return. */
export class Timer {
  /** Makes the real `clearImmediate` ignore this object. */
  readonly _destroyed = true
  readonly #start: () => Cancel
  #cancel: Cancel | undefined
  #hasRef = true
  #number: number | undefined

  constructor(start: Start, work: Callback, given: Array<unknown> = [], repeats = false) {
    this.#start = () =>
      start(() => {
        if (repeats) this.refresh()
        work.apply(this, given)
      })
    this.#cancel = this.#start()
  }

  refresh(): this {
    this.#cancel?.()
    this.#cancel &&= this.#start()
    return this
  }

  close(): this {
    this.#cancel?.()
    this.#cancel = undefined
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

  [Symbol.toPrimitive](): number {
    numbered.set(this.#number ??= Number.MAX_SAFE_INTEGER - numbered.size, this)
    return this.#number
  }
}

export const timeout = (process: SimProcess, millis: number, work: Callback, repeats = false) =>
  new Timer(after(process, millis), work, [], repeats)

const promised = <A>(start: Start, value?: A, { signal }: Abortable = {}): Promise<A | undefined> =>
  new Promise((resolve, reject) => {
    const abort = (): void => {
      cancel()
      const error = new Error("The operation was aborted", { cause: signal?.reason })
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }))
    }
    const cancel = start(() => {
      signal?.removeEventListener("abort", abort)
      resolve(value)
    })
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
  const timer = timeout(process, millis, tick, true)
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
  for (const [name, repeats] of [["setTimeout", false], ["setInterval", true]] as const) {
    route(
      target,
      name,
      (process, [work, millis, ...rest]: Given) =>
        new Timer(after(process, millis), work, rest, repeats)
    )
  }
  route(
    target,
    "setImmediate",
    (process, [work, ...rest]: Given) => new Timer(afterIo(process), work, rest)
  )
  for (const name of ["clearTimeout", "clearInterval", "clearImmediate"]) {
    replaceAlways(target, name, (original) => (given: unknown) => {
      const timer = given instanceof Timer ? given : numbered.get(given as number)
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
  route(AbortSignal, "timeout", (process, [millis]: [number]) => {
    const aborting = new AbortController()
    const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError")
    process.after(millis, () => aborting.abort(reason))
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
