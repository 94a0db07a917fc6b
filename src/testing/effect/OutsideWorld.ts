/**
 * Isolates the programs of `ClusterTest` from the real world. They are recognized by the scheduler
 * of their fibers, and get simulated time and random numbers (Globals.ts). If a program begins to
 * wait for something real, such as a promise or a file, the test fails with an error that names the
 * source line. Without this error the test would hang, because simulated time does not pass during
 * such a wait.
 */
import { Fiber, FiberRef, type Scheduler } from "effect"
import { createHook } from "node:async_hooks"
import timers from "node:timers"
import timersPromises from "node:timers/promises"
import type { AnyFunction, Replace } from "../Globals.js"
import * as Globals from "../Globals.js"
import { awaitedBy, currentLine, mayBeAwaited, NEVER_MILLIS } from "../RealWaits.js"

/** What the fibers of a scheduler use instead of the real world. */
export interface Surroundings extends Globals.Surroundings {
  /**
   * Called with an error when a fiber begins to wait for the real world. Throwing the error in the
   * fiber is not enough, because the program may catch it. If undefined, the fibers may wait for
   * the real world.
   */
  readonly refused: ((error: Error) => void) | undefined
  /**
   * Called when a fiber starts work that is not simulated, such as `gzip`. If the program then
   * hangs, the error message names this work as a possible cause.
   */
  readonly begun?: (what: string) => void
}

const surroundings = new WeakMap<Scheduler.Scheduler, Surroundings>()

/**
 * Sets what the fibers of a scheduler use instead of the real world, while `keepOut` is in effect.
 */
export const surround = (scheduler: Scheduler.Scheduler, given: Surroundings): void =>
  void surroundings.set(scheduler, given)

/**
 * What the running fiber uses instead of the real world. Undefined if the fiber is not simulated.
 */
const current = (): Surroundings | undefined => {
  const fiber = Fiber.getCurrentFiber()
  return fiber._tag === "None"
    ? undefined
    : surroundings.get(fiber.value.getFiberRef(FiberRef.currentScheduler))
}

const refuseWaits = (replace: Replace): () => void => {
  const refusal = (refused: (error: Error) => void, what: string, line: string): Error => {
    const error = new Error(
      `a simulated program waits for ${what}, which is not simulated, ${line}. A program may ` +
        "wait only for the cache and for Effect's Clock (for example with Effect.sleep)"
    )
    refused(error)
    return error
  }
  const refuse = (what: string, lineOf = currentLine) => (original: AnyFunction): AnyFunction =>
    function(this: unknown, ...given: Array<unknown>) {
      const refused = current()?.refused
      if (refused === undefined) return original.apply(this, given)
      if (what === "setInterval" && given[1] === NEVER_MILLIS) return undefined
      throw refusal(refused, what, lineOf())
    }
  for (const name of ["setTimeout", "setInterval", "setImmediate"]) {
    for (const target of [globalThis, timers, timersPromises]) replace(target, name, refuse(name))
  }
  for (const name of ["queueMicrotask", "fetch"]) replace(globalThis, name, refuse(name))
  replace(AbortSignal, "timeout", refuse("AbortSignal.timeout"))

  // The line that has created the last promise. When a program waits for a promise, the program's
  // line is no longer on the stack.
  let promised = ""
  replace(Promise.prototype, "then", refuse("a promise", () => promised))
  const hook = createHook({
    init: (_, type) => {
      const { begun, refused } = current() ?? {}
      if (refused === undefined) return
      if (type === "PROMISE") promised = currentLine()
      if (mayBeAwaited(type)) begun?.(`${type} ${currentLine()}`)
      const awaited = awaitedBy(type)
      if (awaited !== undefined) refusal(refused, awaited, currentLine())
    }
  }).enable()
  return () => void hook.disable()
}

/** Replaces the functions that reach the real world, until the returned function is called. */
export const keepOut: () => () => void = Globals.replacer(current, refuseWaits)
