/** Garbage collection on request, for tests of what is kept in memory. */
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { turn } from "./Turn.ts"

setFlagsFromString("--expose-gc")

export const collect: (options?: { readonly type: "minor" }) => void = runInNewContext("gc")

/**
 * Returns the referenced object unless one collection frees it. Waits for a new task first, because
 * the engine keeps objects that the current task has used.
 */
export const aliveAfterCollection = async <A extends WeakKey>(reference: WeakRef<A>) => {
  await turn()
  collect()
  return reference.deref()
}
