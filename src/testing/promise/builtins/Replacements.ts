/**
 * While a simulation runs, the timers, clocks, random numbers and TCP connections of Node.js are
 * simulated for the code of its processes. All other code, such as the test runner, gets the
 * originals. Whatever else a program waits for fails the test.
 */
import { createHook } from "node:async_hooks"
import fs from "node:fs"
import * as Simulation from "../../../api/Simulation.js"
import * as Globals from "../../Globals.js"
import * as RealWaits from "../../RealWaits.js"
import * as Turns from "../Turns.js"
import * as EarlyTimers from "./EarlyTimers.js"
import * as Http from "./Http.js"
import * as LocalWork from "./LocalWork.js"
import * as Routing from "./Routing.js"
import * as Sockets from "./Sockets.js"
import * as Timers from "./Timers.js"

/** Test runners use timers of their own, for example to collect what a test logs. */
const RUNNER = /node_modules.@?(vitest|jest)/

/** Finds the waits that no replaced function has seen, by their resources (node:async_hooks). */
const watchResources = (): () => void => {
  /** Work such as `scrypt`. It is asynchronous only if it calls back. */
  const begun = new Map<number, () => void>()
  const init = (id: number, type: string, _trigger: number, resource: object): void => {
    if (type === "PROMISE" || type === "TickObject" || /^HTTP[CI]/.test(type)) return
    const process = Turns.current()
    const awaited = RealWaits.awaitedBy(type)
    const isTimer = type === "Timeout" || type === "Immediate"
    if (!process || (awaited === undefined && !isTimer && !RealWaits.mayBeAwaited(type))) return
    const callers = RealWaits.captureCallers(init)
    const refuse = (what: string) => process.refuse(what, RealWaits.programLine(callers()))
    if (awaited !== undefined) return void refuse(awaited)
    if (!isTimer) return void begun.set(id, () => refuse(`asynchronous work (${type})`))
    // The check of an HTTP server for slow clients goes by the real clock.
    const isOfHttp = /checkConnections/.test(Object(resource)._onTimeout?.name)
    if (isOfHttp) return EarlyTimers.takeOver(process, type, resource)
    const [caller] = callers()
    if (caller === undefined || RUNNER.test(caller)) return
    if (!RealWaits.isOfRaftcache(caller)) EarlyTimers.takeOver(process, type, resource)
    else refuse("a cache that was opened before the simulation, or in memory")
  }
  const hook = createHook({ init, before: (id) => begun.get(id)?.() }).enable()
  return () => void hook.disable()
}

const UNCAUGHT = new Map([
  ["unhandledRejection", "an unhandled rejection"],
  ["uncaughtException", "an uncaught exception"]
])

const replaceWaits = (replace: Globals.Replace): () => void => {
  const route = Routing.make(replace)
  const forgetTimers = Timers.replace(route, replace)
  Sockets.replace(route)
  Http.replace(route)
  LocalWork.replace(route)
  // Libraries read a file of their own once, as ioredis does with its package.json. So that the
  // first run is like all others, this takes no turn.
  route(
    fs.promises,
    "readFile",
    async (process, [path, options]: Parameters<typeof fs.readFileSync>) => {
      if (String(path).includes("node_modules")) return fs.readFileSync(path, options)
      throw process.refuse("a file")
    }
  )
  // The runner would report these without the seed, and perhaps for another test.
  route(Turns.realProcess, "emit", (process, [event, error]: [string, unknown], original) => {
    const what = UNCAUGHT.get(event)
    if (what === undefined) return original()
    if (process.isAlive) process.parts.fail(error, `${process.name} has ${what}`)
    return true
  })
  replace(globalThis, Simulation.KEY, () => () => {
    const process = Turns.current()
    return process?.parts.seamOf(process)
  })
  const unwatch = watchResources()
  return () => {
    unwatch()
    forgetTimers()
    Turns.disable()
  }
}

/** Replaces the globals until the returned function is called. */
export const replaceGlobals: () => () => void = Globals.replacer(
  () => Turns.current()?.surroundings,
  replaceWaits
)
