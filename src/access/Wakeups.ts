/**
 * Waits that the node, a socket or another caller ends. Effect continues a fiber within the call
 * that wakes it. So the code of the application would run in the middle of the node's turn, and
 * could call the cache while that is changing its own state. These waits continue afterwards.
 */
import { Deferred, Effect, Fiber } from "effect"
import { AsyncLocalStorage } from "node:async_hooks"

/**
 * Runs `task` for a fiber, when the current call stack has ended. That is a microtask, because the
 * default scheduler takes a turn of the event loop, in which a `TestClock` may move. The simulator
 * runs no microtasks between its events, so there the scheduler runs it.
 */
export const soon = (fiber: Fiber.Fiber<unknown, unknown>, task: () => void): void =>
  fiber.cache.scheduler.executionMode === "sync"
    ? fiber.currentDispatcher.scheduleTask(task, 0)
    : void Promise.resolve().then(task)

/** Like `Effect.callback`. If `register` itself calls `resume`, the fiber does not wait. */
export const callback = <A, E = never>(
  register: (
    resume: (result: Effect.Effect<A, E>) => void,
    fiber: Fiber.Fiber<unknown, unknown>
  ) => Effect.Effect<void> | void
): Effect.Effect<A, E> =>
  Effect.callback<A, E>((resume) => {
    const fiber = Fiber.getCurrent()!
    let isWaiting = false
    const cancel = register(
      (result) => isWaiting ? soon(fiber, () => resume(result)) : resume(result),
      fiber
    )
    isWaiting = true
    return cancel
  })

/** Leaves the call that has woken this fiber. */
export const leave: Effect.Effect<void> = Effect.withFiber((fiber) =>
  Effect.callback<void>((resume) => soon(fiber, () => resume(Effect.void)))
)

/** Like `Deferred.await`. */
export const whenDone = <A, E>(deferred: Deferred.Deferred<A, E>): Effect.Effect<A, E> =>
  Effect.suspend(() =>
    Deferred.isDoneUnsafe(deferred)
      ? Deferred.await(deferred)
      : Effect.flatMap(Effect.exit(Deferred.await(deferred)), (exit) => Effect.andThen(leave, exit))
  )

/**
 * Makes `run` begin its fibers in a task of their scheduler, and in the present context of
 * `AsyncLocalStorage`. Otherwise a timer would keep the context of the caller that has set it.
 */
export const detach = <F>(run: (work: Effect.Effect<void>) => F): typeof run => {
  const inContext = AsyncLocalStorage.snapshot()
  return (work) => inContext(run, Effect.andThen(Effect.yieldNow, work))
}
