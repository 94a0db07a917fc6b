/**
 * All processes share the diagnostics channels and the standard streams. The listeners that a
 * process adds to them end with it, or else they would run in later runs, and keep its modules.
 */
import { channel } from "node:diagnostics_channel"
import type { Define } from "../../Globals.ts"
import type { Cancel, SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"
import * as Assumptions from "./Assumptions.ts"
import * as NodeInternals from "./NodeInternals.ts"
import type { Route } from "./Routing.ts"

interface Listener {
  readonly process: SimProcess
  /** The emitter, and the arguments that remove the listener from it. */
  readonly key: ReadonlyArray<unknown>
  forget?: Cancel
}

/** The names of the methods that add and remove a listener, and how many arguments identify it. */
interface Methods {
  readonly add: ReadonlyArray<string>
  readonly remove: ReadonlyArray<string>
  readonly arity: number
}

const SUBSCRIBERS: Methods = { add: ["subscribe"], remove: ["unsubscribe"], arity: 1 }
const STORES: Methods = { add: ["bindStore"], remove: ["unbindStore"], arity: 1 }
const EVENTS: Methods = {
  add: ["on", "addListener", "prependListener"],
  remove: ["removeListener", "off"],
  arity: 2
}

const track = (route: Route, target: object, methods: Methods): void => {
  const listeners = new Set<Listener>()
  const matching = (wanted: ReadonlyArray<unknown>): Array<Listener> =>
    [...listeners].filter(({ key }) => key.every((part, at) => part === wanted[at]))
  for (const name of methods.add) {
    route(target, name, (process, given, original, self: object) => {
      const result = original()
      const listener: Listener = { process, key: [self, ...given.slice(0, methods.arity)] }
      listeners.add(listener)
      listener.forget = process.adopt(() => {
        listeners.delete(listener)
        // A channel holds a store only once, however many processes have bound it.
        if (methods === STORES && matching(listener.key).length > 0) return
        Turns.inRealWorld(() => Reflect.get(self, methods.remove[0]!).apply(self, given))
      })
      return result
    })
  }
  for (const name of methods.remove) {
    route(target, name, (process, given, original, self) => {
      const own = matching([self, ...given]).find((each) => each.process === process)
      if (own !== undefined && listeners.delete(own)) own.forget?.()
      return original()
    })
  }
}

export const replace = (route: Route, define: Define): void => {
  const inactive: object = Object.getPrototypeOf(channel(Symbol()))
  for (const methods of [SUBSCRIBERS, STORES]) {
    if (Assumptions.holds("channels")) track(route, NodeInternals.activeChannel(), methods)
    Assumptions.guard(route, inactive, methods.add[0]!, "channels")
  }
  for (const stream of new Set([process.stdout, process.stderr])) track(route, stream, EVENTS)
  // Node.js opens the standard input when it is first used.
  const real = Object.getOwnPropertyDescriptor(process, "stdin")
  let stdin: object | undefined
  define(process, "stdin", {
    get: () => {
      if (stdin !== undefined) return stdin
      stdin = Turns.inRealWorld(() => real?.get?.call(process) ?? real?.value)
      track(route, stdin!, EVENTS)
      return stdin
    }
  })
}
