/**
 * While a simulation runs, the timers, clocks, random numbers, TCP connections and signals of
 * Node.js are simulated for the code of its processes. All other code, such as the test runner,
 * gets the originals. Whatever else a program waits for fails the test.
 */
import * as Simulation from "../../../api/Simulation.ts"
import * as Globals from "../../Globals.ts"
import * as OwnGlobals from "../entry/OwnGlobals.ts"
import * as Stacks from "../entry/Stacks.ts"
import * as Turns from "../Turns.ts"
import * as Clocks from "./Clocks.ts"
import * as Files from "./Files.ts"
import * as Http from "./Http.ts"
import * as Listeners from "./Listeners.ts"
import * as LocalWork from "./LocalWork.ts"
import * as Resources from "./Resources.ts"
import * as Routing from "./Routing.ts"
import * as Signals from "./Signals.ts"
import * as Sockets from "./Sockets.ts"
import * as Timers from "./Timers.ts"

const replaceWaits = (replace: Globals.Replace, define: Globals.Define): () => void => {
  const route = Routing.make(replace)
  for (const each of [Sockets, Http, Files, LocalWork, Signals]) each.replace(route)
  Clocks.replace(route, replace, define)
  Listeners.replace(route, define)

  Stacks.replace(replace)
  replace(globalThis, Simulation.KEY, () => () => {
    const process = Turns.current()
    return process?.deps.seamOf(process)
  })
  const ends = [
    Timers.replace(route, replace),
    Resources.watch(),
    OwnGlobals.restore,
    Turns.disable
  ]
  return () => ends.forEach((end) => end())
}

/** Replaces the globals until the returned function is called. */
export const replaceGlobals: () => () => void = Globals.replacer(
  () => Turns.current()?.surroundings,
  replaceWaits
)
