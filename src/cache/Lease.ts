/**
 * Leases: locks that end by themselves if their process dies or is cut off. They are not keys, so
 * neither FLUSHALL nor eviction affects them.
 */
import { Deferred, Duration, Effect, Option, Scope } from "effect"
import * as Key from "../kv/Key.js"
import type { Mode } from "../kv/leases/LeaseCommand.js"
import * as Leases from "../kv/leases/Leases.js"
import * as Levels from "../kv/Levels.js"
import * as AsyncContext from "../live/AsyncContext.js"
import type { Refusal } from "../node/leases/LeaseKeeper.js"
import * as Arguments from "./Arguments.js"
import * as CacheError from "./CacheError.js"
import { Invalid, LeaseLost, Unavailable } from "./CacheError.js"
import type { RaftCache, ReadError } from "./CacheService.js"
import * as Requests from "./Requests.js"

/**
 * Identifies a lease that this process holds.
 *
 * ```ts
 * const grant: Lease.Grant = yield* Lease.acquire("report")
 * const saved = RaftCache.transaction(
 *   (tx) => Either.right(tx.set("report", report)),
 *   { lease: grant }
 * )
 * ```
 */
export interface Grant {
  readonly name: string
  /** The fencing token: higher than that of every lease that was granted before. */
  readonly token: number
}

/**
 * A lease that this process holds.
 *
 * ```ts
 * const guarded = (lease: Lease.Held) =>
 *   Effect.raceFirst(write(report, lease.token), lease.lost)
 * ```
 */
export interface Held extends Grant {
  /** Never succeeds. Fails when the lease ends before it is released. */
  readonly lost: Effect.Effect<never, LeaseLost>
}

/**
 * Options of a request for a lease.
 *
 * ```ts
 * const options: Lease.Options = { ttl: "5 seconds", permits: 3 }
 * const oneOfThree = Lease.hold("import", ({ token }) => write(report, token), options)
 * ```
 */
export interface Options {
  /**
   * How long the lease lasts after its process has died or was cut off. Default 10 seconds, at
   * least 2 seconds.
   */
  readonly ttl?: Duration.DurationInput | undefined
  /**
   * Maximum number of holders at once. All users of a lease must pass the same number. Default 1.
   */
  readonly permits?: number | undefined
}

const encoder = new TextEncoder()

const DEFAULT_TTL_MILLIS = 10_000

/**
 * Minimum TTL of a lease: enough for a holder to renew it after a change of leader.
 *
 * ```ts
 * const lease = yield* Lease.acquire("report", { ttl: Lease.TTL_LEAST_MILLIS })
 * ```
 */
export const TTL_LEAST_MILLIS = 2_000

/**
 * Maximum length of the name of a lease, in bytes.
 *
 * ```ts
 * const isAllowed = Buffer.byteLength(report) <= Lease.NAME_LIMIT_BYTES
 * ```
 */
export const NAME_LIMIT_BYTES = 1_024

/**
 * Maximum time to wait until the cluster confirms that a lease was released. Without a
 * confirmation, the lease ends after its TTL, because this process does not renew it any more.
 */
const RELEASE_MILLIS = 1_000

const check = (name: string, { permits = 1, ttl = DEFAULT_TTL_MILLIS }: Options) =>
  Effect.gen(function*() {
    const key = yield* Arguments.key(name)
    if (key.length > NAME_LIMIT_BYTES) {
      const message =
        `the name of the lease has ${key.length} bytes, but the limit is ${NAME_LIMIT_BYTES}`
      return yield* new Invalid({ message })
    }
    const ttlMillis = yield* Arguments.ttlMillis(ttl)
    if (ttlMillis < TTL_LEAST_MILLIS || ttlMillis === Infinity) {
      const message = `a lease cannot last ${Duration.format(Duration.millis(ttlMillis))}: its ` +
        `TTL must be at least ${TTL_LEAST_MILLIS / 1_000} seconds, and finite`
      return yield* new Invalid({ message })
    }
    if (!Number.isSafeInteger(permits) || permits < 1) {
      return yield* new Invalid({ message: `permits: ${permits} is not a positive whole number` })
    }
    return { name: Leases.nameOf(key), permits, ttlMillis }
  })

/**
 * The error for a request that was refused. Undefined if others hold the lease, or if the request
 * ended while it waited: `request` then returns `None`.
 */
const errorOf = (refusal: Refusal): Unavailable | undefined => {
  switch (refusal._tag) {
    case "NotFree":
    case "Ended":
      return undefined
    case "Refused":
      return CacheError.unavailable(refusal)
    case "UnknownOutcome":
      return CacheError.unavailable({ reason: "NoLeader" })
    case "Failed":
      return new Unavailable({
        reason: "Overloaded",
        message: `${refusal.message.replace(/^ERR /, "")}. Release some leases, or try again later`
      })
  }
}

/**
 * Asks for a lease once. Returns `None` if others hold the lease, or if the request has ended
 * because this process was cut off while it waited.
 */
const request = (
  { leases, node, whenSupported }: Requests.Requests,
  name: string,
  options: Options,
  mode: Mode
): Effect.Effect<Option.Option<Held>, ReadError, Scope.Scope> =>
  Effect.gen(function*() {
    const wanted = yield* check(name, options)
    yield* whenSupported(Levels.LEASES, "a lease")
    const release = (lease: ReturnType<typeof leases.take>) =>
      Effect.async<void>((resume) => leases.release(lease, () => resume(Effect.void))).pipe(
        Effect.interruptible,
        Effect.timeoutOption(RELEASE_MILLIS),
        AsyncContext.keep
      )
    const lease = yield* Effect.acquireRelease(
      Effect.sync(() => leases.take({ ...wanted, mode })),
      release
    )
    const token = yield* Deferred.await(lease.granted).pipe(
      AsyncContext.keep,
      Effect.onInterrupt(() => Effect.sync(() => leases.release(lease))),
      Effect.asSome,
      Effect.catchAll((refusal) => errorOf(refusal) ?? Effect.succeedNone)
    )
    return Option.map(token, (token) => ({
      name,
      token,
      lost: Effect.zipRight(
        AsyncContext.keep(Deferred.await(lease.lost)),
        lossOf(name, token, node)
      )
    }))
  })

const lossOf = (lease: string, token: number, node: Requests.Requests["node"]): LeaseLost =>
  new LeaseLost({
    lease,
    token,
    message: `${node.status().id} does not hold the lease ${lease} any more, because it was ` +
      "released or could not be renewed in time. Acquire it again"
  })

/**
 * Describes the lease that a transaction depends on.
 *
 * @internal
 */
export const guardOf = ({ name, token }: Grant, { node }: Requests.Requests) => ({
  name: Leases.nameOf(Key.fromBytes(encoder.encode(name))),
  token,
  lost: lossOf(name, token, node)
})

/**
 * Waits for a lease, and holds it until the scope closes. The cluster grants requests in the order
 * of their arrival. To wait for a limited time, use `Effect.timeoutOption`.
 *
 * SIGSTOP, a suspended machine or a long synchronous loop can pause a process. The process then
 * learns late that it has lost the lease. `RaftCache.transaction` with the option `lease` is safe
 * even then. An external system is safe too if it refuses a fencing token lower than the highest it
 * has seen.
 *
 * ```ts
 * const lease = yield* Lease.acquire("report")
 * yield* Effect.raceFirst(write(report, lease.token), lease.lost)
 * ```
 */
export const acquire = (
  name: string,
  options: Options = {}
): Effect.Effect<Held, ReadError, Scope.Scope | RaftCache> =>
  Effect.flatMap(Requests.ofService, (requests) => {
    const again: Effect.Effect<Held, ReadError, Scope.Scope> = Effect.flatMap(
      request(requests, name, options, "Wait"),
      Option.match({ onNone: () => again, onSome: Effect.succeed })
    )
    return again
  })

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
  options: Options = {}
): Effect.Effect<Option.Option<Held>, ReadError, Scope.Scope | RaftCache> =>
  Effect.flatMap(Requests.ofService, (requests) => request(requests, name, options, "IfFree"))

/**
 * Waits for a lease, and runs `work` while holding it. If the lease is lost, the work is
 * interrupted, and the effect fails with `LeaseLost`.
 *
 * ```ts
 * const nightly = Lease.hold("report", ({ token }) => write(report, token))
 * ```
 */
export const hold = <A, E, R>(
  name: string,
  work: (lease: Held) => Effect.Effect<A, E, R>,
  options?: Options
): Effect.Effect<A, E | ReadError | LeaseLost, R | RaftCache> =>
  Effect.acquireUseRelease(
    Scope.make(),
    (scope) =>
      Effect.flatMap(
        Scope.extend(acquire(name, options), scope),
        (lease) => Effect.raceFirst(work(lease), lease.lost)
      ),
    Scope.close
  )

/**
 * Runs a job in one process of the cluster at a time. All processes call this: one of them runs the
 * job, and another one takes over when that process has stopped, died or was cut off. When a
 * process has lost the lease, it waits for the lease again, and then starts the job anew.
 *
 * The effect ends with the job. It fails with `Unavailable` if no leader is found while it asks for
 * the lease, so retry it:
 *
 * ```ts
 * const RemindersLive = Layer.scopedDiscard(
 *   Lease.singleton("reminders", () => Effect.repeat(sendReminders, Schedule.spaced("1 minute")))
 *     .pipe(Effect.retry(Schedule.spaced("1 second")), Effect.forkScoped)
 * )
 * ```
 */
export const singleton = <A, E, R>(
  name: string,
  job: (lease: Held) => Effect.Effect<A, E, R>,
  options?: Options
): Effect.Effect<A, E | ReadError, R | RaftCache> =>
  Effect.catchAll(
    hold(name, job, options),
    (error): Effect.Effect<A, E | ReadError, R | RaftCache> =>
      error instanceof LeaseLost && error.lease === name
        ? singleton(name, job, options)
        : Effect.fail(error as E | ReadError)
  )

/**
 * The node that holds a lease, and its fencing token.
 *
 * ```ts
 * const show = ({ node, token }: Lease.Holder): string => `${node} holds lease ${token}`
 * ```
 */
export interface Holder {
  readonly node: string
  readonly token: number
}

/**
 * Returns the holders of a lease, as recorded in the cluster's state.
 *
 * ```ts
 * const [holder] = yield* Lease.holders("reminders") // { node: "n2", token: 17 }
 * ```
 */
export const holders = (
  name: string
): Effect.Effect<ReadonlyArray<Holder>, ReadError, RaftCache> =>
  Effect.gen(function*() {
    const key = yield* Arguments.key(name)
    const { read } = yield* Requests.ofService
    return yield* read(({ leases }) => leases.holders(Leases.nameOf(key)))
  })
