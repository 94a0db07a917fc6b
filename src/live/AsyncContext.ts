/**
 * Keeps the contexts of `AsyncLocalStorage` apart. Node.js passes a context on to whatever is
 * started in it. A node serves many callers in one turn, so a caller that it wakes would continue
 * in the context of whoever caused that turn, for example with the session of another user.
 *
 * So the node runs in nobody's context, and each wait for the node returns to that of its caller.
 * Effect does the latter for fibers.
 */
import { Effect, Fiber, Layer } from "effect"
import { AsyncResource } from "node:async_hooks"

export { AsyncLocalStorage } from "node:async_hooks"

/**
 * Libraries on `async_hooks` keep a context until the collector reports the end of its resource.
 */
const capture = (): AsyncResource => new AsyncResource("raftcache")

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

/**
 * Builds a layer in nobody's context, in a fiber that can be interrupted even if the builder
 * cannot. The fibers of the layer stay in that context; the builder keeps its own.
 */
export const detachLayer = <A, E, R>(self: Layer.Layer<A, E, R>): Layer.Layer<A, E, R> =>
  Layer.fromBuild((memoMap, scope) =>
    Effect.acquireUseRelease(
      Effect.map(
        Effect.context<R>(),
        (context) =>
          detached(() => Effect.runForkWith(context)(Layer.buildWithMemoMap(self, memoMap, scope)))
      ),
      (builder) => Effect.interruptible(Fiber.join(builder)),
      Fiber.interrupt
    )
  )
