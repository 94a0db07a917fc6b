/**
 * Lets any number of calls wait for one `AbortSignal` with one listener. Node.js warns of more than
 * ten listeners, and searches all of them whenever one is added.
 */

interface Waiting {
  readonly calls: Set<() => void>
  readonly listener: () => void
}

/** A property of the signal, because an entry in a `WeakMap` costs as much as a whole request. */
const WAITING = Symbol("raftcache/waiting")

type Signal = AbortSignal & { [WAITING]?: Waiting | undefined }

const listen = (signal: Signal): Waiting => {
  const calls = new Set<() => void>()
  const waiting = { calls, listener: () => calls.forEach((abort) => abort()) }
  // This fails for a sealed signal, whose calls then have a listener each.
  Reflect.set(signal, WAITING, waiting)
  signal.addEventListener("abort", waiting.listener)
  return waiting
}

/** Calls `abort` when `signal` is aborted. Call the result when the call ends, for any reason. */
export const watch = (signal: Signal, abort: () => void): () => void => {
  const { calls, listener } = signal[WAITING] ?? listen(signal)
  calls.add(abort)
  return () => {
    if (!calls.delete(abort) || calls.size > 0) return
    Reflect.set(signal, WAITING, undefined)
    signal.removeEventListener("abort", listener)
  }
}
