/**
 * Some real work cannot be stopped when it is refused, such as a child process. It calls the entry
 * back after the run, when nothing is simulated. That code must not reach the network either.
 */
import { createHook } from "node:async_hooks"
import * as NodeInternals from "../builtins/NodeInternals.ts"
import type { SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"
import * as OwnGlobals from "./OwnGlobals.ts"

const refused = new WeakSet<SimProcess>()

let isWatching = false

/** The test has failed already, so the sockets are disarmed without a further error. */
export const guard = (process: SimProcess): void => {
  if (!OwnGlobals.isOfEntry(process)) return
  refused.add(process)
  if (isWatching) return
  isWatching = true
  const owner = Turns.keep()
  createHook({
    init: (_, type, __, handle) => {
      if (NodeInternals.isSocket(type) && refused.has(owner()!)) NodeInternals.disarmSocket(handle)
    }
  }).enable()
}
