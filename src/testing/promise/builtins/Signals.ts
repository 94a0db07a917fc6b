/** The signals, the events and the exit of `process` concern the simulated one. */
import os from "node:os"
import { resolve } from "node:path"
import type { SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"
import * as Assumptions from "./Assumptions.ts"
import * as NodeInternals from "./NodeInternals.ts"
import * as Output from "./Output.ts"
import type { Route } from "./Routing.ts"

const LISTENING = [
  "on",
  "once",
  "off",
  "addListener",
  "prependListener",
  "prependOnceListener",
  "removeListener",
  "removeAllListeners",
  "listeners",
  "listenerCount"
] as const

/** The real process also hears of the others, such as warnings. */
const OWN_EVENT = /^(SIG|exit$|beforeExit$|uncaughtException|unhandledRejection$)/

const kill = (own: SimProcess, [pid, signal = "SIGTERM"]: [number, (string | number)?]): true => {
  if (pid !== process.pid && pid !== own.pid) throw own.refuse("another process")
  if (signal === 0) return true
  const [name, number] =
    Object.entries(os.constants.signals).find((each) => each.includes(signal)) ?? []
  if (name === undefined) throw new TypeError(`Unknown signal: ${signal}`)
  if (name !== "SIGKILL" && own.events.listenerCount(name) > 0) {
    own.afterIo(() => own.events.emit(name, name, number))
  } else own.end(name)
  return true
}

export const replace = (route: Route): void => {
  for (const target of new Set([process, Turns.realProcess])) {
    for (const name of LISTENING) {
      route(target, name, ({ events }, given, _, self) => {
        const result: unknown = Reflect.apply(events[name], events, given)
        return result === events ? self : result
      })
    }
    route(target, "emit", (own, [event, ...rest]: [string, unknown], original) => {
      // A `process.exit` that was taken before the run emits this event.
      if (event === "exit") {
        NodeInternals.cancelExit()
        Assumptions.relyOn("process.exit")
      }
      if (!OWN_EVENT.test(String(event))) return (own.events.emit(event, ...rest), original())
      // The runner would report these without the seed, and perhaps for another test.
      if (event === "uncaughtException" || event === "unhandledRejection") {
        own.escaped(event, ...rest)
      } else return own.events.emit(event, ...rest)
      return true
    })
    route(target, "exit", (own, [code]: [number?]) => own.exit(code))
    route(target, "abort", (own) => own.end("SIGABRT"))
    route(target, "kill", kill)
    route(target, "chdir", (own, [folder]: [string]) => {
      if (resolve(folder) !== process.cwd()) throw own.refuse("another working folder")
    })
  }
  NodeInternals.routeLastExit(route, (own, code) => own.end(code))
  Output.prepare(route)
  route(os, "hostname", ({ name }) => name)
}
