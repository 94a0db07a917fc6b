/**
 * Keeps the contexts of `AsyncLocalStorage` apart. Node.js passes a context on to whatever is
 * started in it. A node serves many callers in one turn, so a caller that it wakes would continue
 * in the context of whoever caused that turn, for example with the session of another user.
 *
 * So the node runs in nobody's context, and each wait for the node returns to that of its caller.
 */
import { Effect, FiberRef, Layer, type Scheduler } from "effect"
import { AsyncResource } from "node:async_hooks"

export { AsyncLocalStorage } from "node:async_hooks"

const capture = (): AsyncResource => new AsyncResource("raftcache", { requireManualDestroy: true })

/**
 * Node.js has no function that leaves all contexts, and this module may be loaded while a request
 * is served. A resource keeps its ids and the contexts that it has inherited under symbols.
 */
const nobody = capture()
for (const symbol of Object.getOwnPropertySymbols(nobody)) {
  if (typeof Reflect.get(nobody, symbol) !== "number") Reflect.set(nobody, symbol, undefined)
}

/** Makes `callback` run in the current context, whoever calls it. */
export const bind = <A>(callback: (value: A) => void): (value: A) => void => {
  const context = capture()
  return (value) => context.runInAsyncScope(callback, undefined, value)
}

/** Returns a function that runs any work in the current context. */
export const current = (): <A>(work: () => A) => A => {
  const context = capture()
  return (work) => context.runInAsyncScope(work)
}

/** Calls `start` in nobody's context, which its timers and sockets then inherit. */
export const detached = <A>(start: () => A): A => nobody.runInAsyncScope(start)

/** Makes the fibers of `self` continue in `context` after each wait. */
const resumeIn = <A, E, R>(
  context: AsyncResource,
  self: Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> =>
  Effect.locallyWith(self, FiberRef.currentScheduler, (outer): Scheduler.Scheduler => ({
    shouldYield: (fiber) => outer.shouldYield(fiber),
    scheduleTask: (task, priority, fiber) =>
      outer.scheduleTask(() => context.runInAsyncScope(task), priority, fiber)
  }))

/**
 * Keeps the current context in `self`, in the fibers that it forks, and after it. Needed around
 * every wait that the node or another caller ends: Effect 3 wakes a fiber in the waker's context.
 */
export const keep = <A, E, R>(self: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.suspend(() => resumeIn(capture(), self))

/** Builds a layer in nobody's context. Its fibers stay there; the builder returns to its own. */
export const detachLayer = <A, E, R>(self: Layer.Layer<A, E, R>): Layer.Layer<A, E, R> =>
  Layer.locallyEffect(self, (build) =>
    // A fiber changes its context only when it is woken.
    keep(Effect.ensuring(
      resumeIn(nobody, Effect.andThen(Effect.yieldNow, build)),
      Effect.yieldNow
    )))
