import { Effect } from "effect"
import { onTestFinished, vi } from "vitest"

/** For one test, Effect asks no scheduler before the first operation of a fiber that continues. */
export const askSchedulersLate = (): void => {
  const fibers = Object.getPrototypeOf(Effect.runFork(Effect.sync(() => {})))
  const { runLoop } = fibers
  const spy = vi.spyOn(fibers, "runLoop").mockImplementation(function(this: object, effect) {
    return runLoop.call(Object.assign(this, { _autoYielded: true }), effect)
  })
  onTestFinished(() => spy.mockRestore())
}
