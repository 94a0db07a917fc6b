/**
 * Simulates a timer that a process has started with a function from before the simulation, as
 * `const sleep = promisify(setTimeout)` at the top of a module is. Node.js has made a real timer by
 * then. This module disarms it, and calls its callback itself.
 */
import type { SimProcess } from "../SimProcess.ts"
import * as Assumptions from "./Assumptions.ts"
import * as NodeInternals from "./NodeInternals.ts"
import { Timeout } from "./Timers.ts"

const takeTimeout = (process: SimProcess, real: NodeJS.Timeout): void => {
  const { call, isCleared, isOfServer, millis, repeats, unlist } = NodeInternals.disarmTimeout(real)
  process.resources.add(unlist)
  if (isOfServer) return
  const simulated = new Timeout(process, millis, () => {
    if (process.resources.delete(unlist)) unlist()
    if (isCleared()) simulated.close()
    call()
  }, repeats)
  simulated.hasRef = () => real.hasRef() && !isCleared()
  real.refresh = () => {
    simulated.refresh()
    return real
  }
}

/** Call this while Node.js makes the timer, which is the resource of `node:async_hooks`. */
export const takeOver = (
  process: SimProcess,
  type: "Timeout" | "Immediate",
  real: object
): void => {
  Assumptions.relyOn(type === "Timeout" ? "timeouts" : "immediates")
  if (type === "Timeout") takeTimeout(process, real as NodeJS.Timeout)
  else process.afterIo(NodeInternals.disarmImmediate(real as NodeJS.Immediate))
}
