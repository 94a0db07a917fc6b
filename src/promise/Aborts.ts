/**
 * Lets any number of calls wait for one `AbortSignal` with one listener. Node.js warns of more than
 * ten listeners, and searches all of them whenever one is added.
 */

interface Waiting {
  readonly calls: Set<() => void>
  readonly listener: () => void
}

const bySignal = new WeakMap<AbortSignal, Waiting>()

const listen = (signal: AbortSignal): Waiting => {
  const calls = new Set<() => void>()
  const waiting = { calls, listener: () => calls.forEach((abort) => abort()) }
  bySignal.set(signal, waiting)
  signal.addEventListener("abort", waiting.listener)
  return waiting
}

/** Calls `abort` when `signal` is aborted. Call the result when the call ends, for any reason. */
export const watch = (signal: AbortSignal, abort: () => void): () => void => {
  const { calls, listener } = bySignal.get(signal) ?? listen(signal)
  calls.add(abort)
  return () => {
    if (!calls.delete(abort) || calls.size > 0) return
    bySignal.delete(signal)
    signal.removeEventListener("abort", listener)
  }
}
