/**
 * Runs work in a microtask that has nobody's context, also in libraries on `async_hooks`, such as
 * cls-hooked. These leave no context for a resource that has none, so `AsyncContext.detached` does
 * not suffice. But the continuation of a promise gets the context in which it was added, and not
 * that of the caller who resolves the promise.
 */
import { executionAsyncId } from "node:async_hooks"
import { MessageChannel } from "node:worker_threads"
import { detached } from "./AsyncContext.ts"

let due: Array<() => void> = []
let wake: () => void

const arm = (): void => void new Promise<void>((resolve) => wake = resolve).then(run)

const run = (): void => {
  const all = due
  due = []
  arm()
  // The id is 0 unless a hook follows promises.
  if (executionAsyncId() !== 0 && !isRenewing) {
    isRenewing = true
    renewal.port1.once("message", renew)
    renewal.port2.postMessage(undefined)
  }
  for (const work of all) work()
}

/**
 * Each promise is made in the continuation of the last one, so a context that was left active, as
 * by `runPromise` of cls-hooked, would be passed on for good. A port keeps its own context. It
 * has a listener only while a message is on its way, or this module could never be collected.
 */
const renewal = detached(() => new MessageChannel())
let isRenewing = false

const renew = (): void => {
  isRenewing = false
  if (due.length === 0) arm()
}

detached(arm)

export const soon = (work: () => void): void => {
  if (due.push(work) === 1) wake()
}
