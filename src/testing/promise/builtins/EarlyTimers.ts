/**
 * Simulates a timer that a process has started with a function from before the simulation, as
 * `const sleep = promisify(setTimeout)` at the top of a module is. Node.js has made a real timer by
 * then. This module disarms it through its private fields, and calls its callback itself.
 */
import { clearTimeout } from "node:timers"
import { NEVER_MILLIS } from "../../RealWaits.js"
import type { SimProcess } from "../SimProcess.js"
import * as Timers from "./Timers.js"

type Callback = (...given: Array<unknown>) => void

interface RealTimeout extends NodeJS.Timeout {
  _idleTimeout: number
  readonly _repeat: number | null
  readonly _timerArgs: Array<unknown> | undefined
  /** Null once the timer is cleared. */
  _onTimeout: Callback
}

interface RealImmediate {
  _onImmediate: Callback
  readonly _argv: Array<unknown> | undefined
  /** Whether it is cleared, or has run. */
  readonly _destroyed: boolean
}

const takeTimeout = (process: SimProcess, real: RealTimeout): void => {
  const repeats = real._repeat !== null
  const clear = (): void => {
    process.resources.delete(clear)
    simulated.close()
    clearTimeout(real)
  }
  const simulated = Timers.timeout(process, real._idleTimeout, () => {
    const work: Callback | null = real._onTimeout
    if (!repeats || work === null) clear()
    work?.apply(real, real._timerArgs ?? [])
  }, repeats)
  process.resources.add(clear)
  real._idleTimeout = NEVER_MILLIS
  real.refresh = () => {
    simulated.refresh()
    return real
  }
}

const takeImmediate = (process: SimProcess, real: RealImmediate): void => {
  const work = real._onImmediate
  let hasRun = false
  real._onImmediate = () => void (hasRun = true)
  process.afterIo(() => {
    if (hasRun || !real._destroyed) work.apply(real, real._argv ?? [])
  })
}

/** Call this while Node.js makes the timer, which is the resource of `node:async_hooks`. */
export const takeOver = (process: SimProcess, type: "Timeout" | "Immediate", real: object): void =>
  type === "Timeout"
    ? takeTimeout(process, real as RealTimeout)
    : takeImmediate(process, real as RealImmediate)
