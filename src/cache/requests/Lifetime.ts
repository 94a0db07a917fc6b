/**
 * The end of a node, as the application sees it. A request has a deadline, but a stream, a lease or
 * a computation has none, so it must end with the node: quietly if the application has closed the
 * node, and with an error if the node was removed or its disk has failed. The time for which a
 * lease is held is such a lifetime, too.
 */
import type { Scope } from "effect"
import { Cause, Effect, Exit, Fiber, Predicate } from "effect"
import * as Wakeups from "../../access/Wakeups.ts"
import * as CacheError from "../CacheError.ts"
import { Unavailable } from "../CacheError.ts"

/** A success if the node was closed; a failure if it has stopped by itself. */
export type End = Exit.Exit<void, Unavailable>

export class Lifetime {
  readonly #listeners = new Set<(end: End) => void>()
  #end: End | undefined

  /** Undefined while the node runs. */
  get end(): End | undefined {
    return this.#end
  }

  /** Fails if the node has ended. Whatever begins after that is refused, as a request is. */
  readonly check: Effect.Effect<void, Unavailable> = Effect.suspend(() =>
    this.#end === undefined ? Effect.void : refusal(this.#end)
  )

  /** Waits for the end. */
  get ended(): Effect.Effect<void> {
    return Wakeups.callback((resume) => Effect.sync(this.onEnd(() => resume(Effect.void))))
  }

  /**
   * Calls `listener` when the node ends, or now if it has ended. Returns a function that cancels
   * this.
   */
  onEnd(listener: (end: End) => void): () => void {
    if (this.#end === undefined) this.#listeners.add(listener)
    else listener(this.#end)
    return () => void this.#listeners.delete(listener)
  }

  /** Runs `self`. If the node ends first, interrupts `self` and fails. */
  bound<A, E, R>(self: Effect.Effect<A, E, R>): Effect.Effect<A, E | Unavailable, R> {
    return Effect.andThen(this.check, this.until(self, refusal))
  }

  /**
   * Runs `self`. If this ends first, interrupts `self`, and fails as `ending` says. Returns only
   * after `self` has ended, so that it does not run on while the finalizers of the caller release
   * what it relies on.
   */
  until<A, E, R, E2>(
    self: Effect.Effect<A, E, R>,
    ending: (end: End) => Effect.Effect<never, E2>
  ): Effect.Effect<A, E | E2, R> {
    return Effect.acquireUseRelease(
      Effect.forkChild(self, { startImmediately: true }),
      (fiber) =>
        Wakeups.callback<A, E | E2>((resume) => {
          fiber.addObserver(this.onEnd((end) => resume(ending(end))))
          fiber.addObserver(resume)
        }),
      Fiber.interrupt
    )
  }

  /** Ends the lifetime because the application closes the node. */
  readonly close: Effect.Effect<void> = Effect.sync(() => this.finish(Exit.void))

  /** Notifies the listeners. Only the first call counts. */
  finish(end: End): void {
    if (this.#end !== undefined) return
    this.#end = end
    for (const listener of this.#listeners) listener(end)
    this.#listeners.clear()
  }
}

const refusal = (end: End): Effect.Effect<never, Unavailable> =>
  Effect.andThen(end, CacheError.unavailable({ reason: "Stopping" }))

const stoppedBy = (cause: Cause.Cause<unknown>): End => {
  const error = Cause.squash(cause)
  const why = String(Predicate.hasProperty(error, "message") ? error.message : error)
  return Exit.fail(
    new Unavailable({ reason: "Stopping", message: `this node has stopped: ${why}` })
  )
}

/** The lifetime ends when the node stops by itself, or at the latest when the scope closes. */
export const make = (
  stopped: Effect.Effect<never, unknown>
): Effect.Effect<Lifetime, never, Scope.Scope> =>
  Effect.gen(function*() {
    const lifetime = new Lifetime()
    yield* Effect.forkScoped(
      Effect.catchCause(stopped, (cause) => Effect.sync(() => lifetime.finish(stoppedBy(cause))))
    )
    yield* Effect.addFinalizer(() => lifetime.close)
    return lifetime
  })

/** Returns `stopped` of a node as an effect that is interrupted when the scope closes. */
export const untilClosed = <E>(
  stopped: Effect.Effect<never, E>
): Effect.Effect<Effect.Effect<never, E>, never, Scope.Scope> =>
  Effect.map(
    Effect.forkScoped(stopped),
    (fiber) => Wakeups.callback<never, E>((resume) => Effect.sync(fiber.addObserver(resume)))
  )
