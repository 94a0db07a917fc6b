/** Replaces a function of Node.js by one that is simulated if a simulated process calls it. */
import type { Replace } from "../../Globals.ts"
import type { SimProcess } from "../SimProcess.ts"
import * as Turns from "../Turns.ts"

/** `simulated` gets the arguments, which it may edit, the real call, and the receiver. */
export type Route = <Given extends ReadonlyArray<unknown>, Self = unknown>(
  target: object,
  name: string,
  simulated: (process: SimProcess, given: Given, original: () => unknown, self: Self) => unknown
) => void

export const make = (replace: Replace): Route => (target, name, simulated) => {
  if (typeof Reflect.get(target, name) !== "function") return
  // A proxy keeps the properties of the function, such as its form for `promisify`.
  replace(target, name, (real) =>
    new Proxy(real, {
      apply: (_, self, given) => {
        const process = Turns.current()
        const original = () => real.apply(self, given)
        return process === undefined
          ? original()
          : simulated(process, given as never, original, self)
      }
    }))
}
