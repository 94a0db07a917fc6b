/** The options that an effect has for all of its requests, and the wait that they limit. */
import type { Fiber } from "effect"
import { Context, Effect, Result } from "effect"
import type { Cancel } from "../../access/Access.ts"
import * as Wakeups from "../../access/Wakeups.ts"
import type * as Options from "../../api/Options.ts"
import * as CallTimer from "../../live/CallTimer.ts"
import type { DurationInput } from "../CacheService.ts"
import * as Arguments from "./Arguments.ts"

/** Options for all requests of an effect. */
export interface RequestOptions extends Options.Request<DurationInput> {}

/** The same, once they are checked. */
export interface CheckedOptions extends Options.Request<number> {
  /** The signal of a call with promises, which interrupts the effect. */
  readonly signal?: { readonly aborted: boolean } | undefined
}

const CurrentOptions = Context.Reference("raftcache/RequestOptions", {
  defaultValue: (): CheckedOptions => ({})
})

/** The options that `withRequestOptions` has set for the calling effect. */
export const currentOptions: Effect.Effect<CheckedOptions> = CurrentOptions

/** The same for a caller that has the fiber, which saves a few steps of it. */
export const optionsOf = (fiber: Fiber.Fiber<unknown, unknown>): CheckedOptions =>
  fiber.getRef(CurrentOptions)

/**
 * Sets options for all requests of an effect, including the requests of libraries that do not know
 * these options. If they are invalid, the effect dies with `Invalid`.
 *
 * ```ts
 * const limited = RaftCache.withRequestOptions({ timeout: "200 millis" })(program)
 * ```
 */
export const withRequestOptions =
  (options: RequestOptions) => <A, E, R>(self: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
    Result.match(Arguments.requestOptions(options), {
      onFailure: Effect.die,
      onSuccess: ({ reads, timeout }) =>
        Effect.flatMap(CurrentOptions, (outer) =>
          Effect.provideService(self, CurrentOptions, {
            reads: reads ?? outer.reads,
            timeout: timeout ?? outer.timeout,
            signal: outer.signal
          }))
    })

export const withSignal = <A, E, R>(
  self: Effect.Effect<A, E, R>,
  signal: CheckedOptions["signal"]
): Effect.Effect<A, E, R> =>
  signal === undefined ? self : Effect.flatMap(
    CurrentOptions,
    (outer) => Effect.provideService(self, CurrentOptions, { ...outer, signal })
  )

/** For a request whose answer must not be missed. It still has the layer's `requestTimeout`. */
export const withoutTimeout = <A, E, R>(self: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.flatMap(
    CurrentOptions,
    ({ reads }) => Effect.provideService(self, CurrentOptions, { reads })
  )

/** A request whose caller may stop waiting for it. It may be answered even after that. */
export interface Pending<E> {
  /** Takes the request back, unless it has been sent. */
  readonly cancel: () => void
  /** The error for a caller whose `timeout` has passed, once it has called `cancel`. */
  readonly late: () => E
}

/**
 * An interruption cancels a `Write` only if the call was aborted: the end of a scope also
 * interrupts fibers, and a client that closes still sends their writes. A `Modification` goes on
 * to write by itself, so an interruption cancels it at once.
 */
export type Kind = "Read" | "Write" | "Modification"

/**
 * Begins a request. Returns undefined if it has answered at once. A call that goes on with a
 * further request calls `restart`, because `timeout` limits each of them.
 */
export type Begin<A, E> = (
  answer: (result: Result.Result<A, E>) => void,
  restart: () => void
) => Pending<E> | undefined

/**
 * Begins a request, and answers once: with its result, or with an error when the timer has fired.
 * Unless it has answered at once, it returns a function that ends the wait without an answer.
 */
export const limit = <A, E>(
  begin: Begin<A, E>,
  startTimer: ((work: () => void) => Cancel) | undefined,
  answer: (result: Result.Result<A, E>) => void
): ((cancelsRequest: boolean) => void) | undefined => {
  let isOver = false
  let stopTimer: Cancel | undefined
  const leave = (cancelsRequest: boolean): void => {
    isOver = true
    stopTimer?.()
    if (cancelsRequest) pending?.cancel()
  }
  const restart = (): void => {
    stopTimer?.()
    stopTimer = startTimer?.(() => {
      leave(true)
      answer(Result.fail(pending!.late()))
    })
  }
  const pending = begin((result) => {
    if (isOver) return
    leave(false)
    answer(result)
  }, restart)
  if (isOver) return undefined
  restart()
  return leave
}

/** Begins a request, and waits for its answer for at most the `timeout` of the calling effect. */
export const wait = <A, E>(
  kind: Kind,
  begin: (
    answer: (result: Result.Result<A, E>) => void,
    options: CheckedOptions,
    restart: () => void
  ) => Pending<E> | undefined
): Effect.Effect<A, E> =>
  Wakeups.callback<A, E>((resume, fiber) => {
    const options = optionsOf(fiber)
    const { signal, timeout } = options
    const leave = limit<A, E>(
      (answer, restart) => begin(answer, options, restart),
      timeout === undefined ? undefined : (work) => CallTimer.ofFiber(fiber)(timeout, work),
      (result) => resume(Effect.fromResult(result))
    )
    return leave && Effect.sync(() => leave(kind !== "Write" || signal?.aborted === true))
  })
