/**
 * While a simulation runs, the timers, clocks, random numbers, TCP connections and signals of
 * Node.js are simulated for the code of its processes. All other code, such as the test runner,
 * gets the originals. Whatever else a program waits for fails the test.
 */
import * as Simulation from "../../../api/Simulation.js"
import * as Globals from "../../Globals.js"
import * as OwnGlobals from "../entry/OwnGlobals.js"
import * as Stacks from "../entry/Stacks.js"
import * as Turns from "../Turns.js"
import * as Clocks from "./Clocks.js"
import * as Files from "./Files.js"
import * as Http from "./Http.js"
import * as Listeners from "./Listeners.js"
import * as LocalWork from "./LocalWork.js"
import * as Resources from "./Resources.js"
import * as Routing from "./Routing.js"
import * as Signals from "./Signals.js"
import * as Sockets from "./Sockets.js"
import * as Timers from "./Timers.js"

const replaceWaits = (replace: Globals.Replace, define: Globals.Define): () => void => {
  const route = Routing.make(replace)
  for (const each of [Sockets, Http, Files, LocalWork, Signals]) each.replace(route)
  Clocks.replace(route, replace, define)
  Listeners.replace(route, define)

  Stacks.replace(replace)
  replace(globalThis, Simulation.KEY, () => () => {
    const process = Turns.current()
    return process?.parts.seamOf(process)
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
