/**
 * How code finds out that it runs in a process of `simulate`, also if it is in another bundle than
 * the simulator. While a simulation runs, `globalThis` has a function under this key.
 */
export const KEY: symbol = Symbol.for("raftcache/simulated-process/1")

/** The `Process` (cache/Simulated.ts) of the running code; undefined if it is not simulated. */
export const currentProcess = (): unknown =>
  (Reflect.get(globalThis, KEY) as (() => unknown) | undefined)?.()
