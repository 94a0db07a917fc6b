/**
 * Leases for Effect 4: locks that end by themselves if their process dies or is cut off from the
 * cluster.
 */
import type { Scope } from "effect-4"
import { Effect, Option } from "effect-4"
import type * as Shared from "../api/Options.js"
import * as Tracing from "../api/Tracing.js"
import type * as Promised from "../promise/index.js"
import { RaftCacheError } from "../promise/index.js"
import type { LeaseLost } from "./CacheError.js"
import * as CacheError from "./CacheError.js"
import type { DurationInput, RaftCache, ReadError } from "./CacheService.js"
import type { Reading } from "./Calls.js"
import * as Calls from "./Calls.js"

export type { Grant } from "../promise/index.js"

/** A lease that this process holds. */
export interface Held extends Promised.Grant {
  /** Never succeeds. Fails when the lease ends before it is released. */
  readonly lost: Effect.Effect<never, LeaseLost>
}

/** Options of a request for a lease. */
export interface Options extends Shared.Lease<DurationInput> {}

/** Options of `acquire` and `hold`. */
export interface WaitOptions extends Shared.LeaseWait<DurationInput> {}

/** Fails when the signal of a lease is aborted because the lease was lost. */
const lossOf = (lost: AbortSignal): Effect.Effect<never, LeaseLost> =>
  Effect.callback((resume) => {
    const end = () => {
      if (lost.reason instanceof RaftCacheError) {
        resume(CacheError.fromPromise<"LeaseLost">(lost.reason))
      }
    }
    if (lost.aborted) return end()
    lost.addEventListener("abort", end, { once: true })
    return Effect.sync(() => lost.removeEventListener("abort", end))
  })

/** `signal` is aborted by an interruption, so no option may replace it. */
type Common = Promised.CallOptions & Tracing.Observed

const optionsOf = (
  options: WaitOptions | undefined,
  { signal, [Tracing.observer]: observer }: Common
): Promised.LeaseWaitOptions =>
  Calls.merge(
    { [Tracing.observer]: observer },
    options,
    ({ maxWait, ttl }) => ({ maxWait: Calls.millis(maxWait), ttl: Calls.millis(ttl), signal })
  )

const heldOf = ({ lost, name, token }: Parameters<Promised.Work<unknown>>[0]): Held => ({
  name,
  token,
  lost: lossOf(lost)
})

/** Asks for a lease, and releases it when the scope closes. */
const keep = (
  request: (cache: Promised.RaftCache, common: Common) => Promise<Promised.Held | undefined>
): Effect.Effect<Option.Option<Held>, ReadError, Scope.Scope | RaftCache> =>
  Effect.gen(function*() {
    const cache = yield* Calls.cache
    const common = yield* Calls.optionsOf(undefined)
    const held = yield* Calls.acquire<Reading>()(
      (signal) => request(cache, { ...common, signal }),
      (held) => held?.release()
    )
    return Option.map(Option.fromUndefinedOr(held), heldOf)
  })

const workOf =
  <A, E, R>(
    work: (lease: Held) => Effect.Effect<A, E, R>,
    run: Calls.Run<E, R>
  ): Promised.Work<A> =>
  (lease) => run(Effect.suspend(() => work(heldOf(lease))), lease.lost)

/**
 * Waits for a lease, in the order of the requests, and holds it until the scope closes.
 *
 * ```ts
 * const lease = yield* Lease.acquire("report")
 * yield* Effect.raceFirst(write(report, lease.token), lease.lost)
 * ```
 */
export const acquire = (
  name: string,
  options?: WaitOptions
): Effect.Effect<Held, ReadError, Scope.Scope | RaftCache> =>
  Effect.map(
    keep((cache, common) => cache.lease.acquire(name, optionsOf(options, common))),
    Option.getOrThrow
  )

/**
 * Like `acquire`, but returns `None` at once if others hold the lease or wait for it.
 *
 * ```ts
 * const lease = yield* Lease.acquireIfFree("report")
 * if (Option.isNone(lease)) return "another process writes the report"
 * ```
 */
export const acquireIfFree = (
  name: string,
  options?: Options
): Effect.Effect<Option.Option<Held>, ReadError, Scope.Scope | RaftCache> =>
  keep((cache, common) => cache.lease.acquireIfFree(name, optionsOf(options, common)))

/**
 * Waits for a lease, and runs `work` while the lease is held. If the lease is lost before the
 * work has ended, the work is interrupted, and the effect fails with `LeaseLost`.
 *
 * ```ts
 * const nightly = Lease.hold("report", ({ token }) => write(report, token))
 * ```
 */
export const hold = <A, E, R>(
  name: string,
  work: (lease: Held) => Effect.Effect<A, E, R>,
  options?: WaitOptions
): Effect.Effect<A, E | ReadError | LeaseLost, R | RaftCache> =>
  Calls.requestRunning<Reading | "LeaseLost", E, R>()((cache, common, run) =>
    cache.lease.hold(name, workOf(work, run), optionsOf(options, common))
  )

/**
 * Runs a job in one process of the cluster at a time. All processes call this: one of them runs the
 * job, and another one takes over when that process has stopped or died. A process that has lost
 * the lease waits until it gets the lease again, and then starts the job anew.
 *
 * It keeps requesting the lease during an outage of the cluster, however long the outage lasts.
 * Returns the result of the job, or undefined if the node is closed first. Fails if the job does.
 *
 * ```ts
 * const remind = () => Effect.repeat(sendReminders, Schedule.spaced("1 minute"))
 * const RemindersLive = Layer.effectDiscard(Lease.singleton("reminders", remind).pipe(
 *   Effect.tapError((error) => Effect.logWarning("The reminders continue in a second.", error)),
 *   Effect.retry(Schedule.spaced("1 second")),
 *   Effect.forkScoped
 * ))
 * ```
 */
export const singleton = <A, E, R>(
  name: string,
  job: (lease: Held) => Effect.Effect<A, E, R>,
  options?: Options
): Effect.Effect<A, E | ReadError, R | RaftCache> =>
  Calls.requestRunning<Reading, E, R>()((cache, common, run) =>
    cache.lease.singleton(name, workOf(job, run), optionsOf(options, common))
  )

/**
 * Returns the node and the token of each current holder of a lease.
 *
 * ```ts
 * const [holder] = yield* Lease.holders("reminders") // { node: "n2", token: 17 }
 * ```
 */
export const holders = (
  name: string
): Effect.Effect<
  ReadonlyArray<{ readonly node: string; readonly token: number }>,
  ReadError,
  RaftCache
> => Calls.request<Reading>()((cache, options) => cache.lease.holders(name, options))
