/**
 * Transactions: a function reads keys as they were at one moment and collects writes, which become
 * one entry of the log. The entry names the revisions of all keys that were read. If one of them
 * has changed when the entry is applied, nothing is written, and the function runs again.
 */
import { Clock, Deferred, Effect, Result } from "effect"
import type { Fetched } from "../../access/Access.ts"
import * as Wakeups from "../../access/Wakeups.ts"
import type * as Options from "../../api/Options.ts"
import type * as Key from "../../contract/Key.ts"
import { monotonicNow } from "../../service/MonotonicTime.ts"
import type { LeaseLost } from "../CacheError.ts"
import * as CacheError from "../CacheError.ts"
import { Unavailable } from "../CacheError.ts"
import type { RaftCache, ReadError, WriteError } from "../CacheService.ts"
import * as Lease from "../locks/Lease.ts"
import * as Arguments from "../requests/Arguments.ts"
import type * as Backend from "../requests/Backend.ts"
import * as CallOptions from "../requests/CallOptions.ts"
import * as Encoding from "../requests/Encoding.ts"
import * as Requests from "../requests/Requests.ts"
import * as Traces from "../requests/Traces.ts"
import type { Transaction } from "./Draft.ts"
import * as Draft from "./Draft.ts"

export type { Transaction }

/** The lease that a transaction depends on. If the lease has ended, the transaction is refused. */
interface Guard {
  /** The name of the lease in the log (kv/leases/Leases.ts). */
  readonly name: string
  readonly token: number
  readonly lost: LeaseLost
}

interface Job<A, E> {
  readonly requests: Requests.Requests
  readonly body: Draft.Body<A, E>
  readonly guard: Guard | undefined
  /** The keys that `body` is known to read. */
  readonly keys: Set<Key.Key>
}

type Running<A, E> = Effect.Effect<Draft.Run<A, E>, ReadError | LeaseLost>

/** Runs the function once, on the replica of this process. */
const runOnStore = <A, E>(
  { body, guard, requests }: Job<A, E>,
  { dateMillis, look, store }: Backend.Local,
  isRetry: boolean
): Running<A, E> =>
  Effect.suspend(() => {
    const run = (use: Draft.View): Running<A, E> => {
      if (guard !== undefined && !store.leases.isHeld(guard.name, guard.token)) return guard.lost
      const now = Math.max(store.timeMillis, dateMillis())
      return Effect.succeed(Draft.run(body, use, now))
    }
    const looked = look(requests.ask, run, isRetry ? "linearizable" : undefined, isRetry)
    return Effect.flatten(Traces.traced(() => "WATCH", looked))
  })

/** Ends a run at a key that was not fetched. */
const NOT_FETCHED = new Error("the transaction runs again when this key has been fetched")

/**
 * Runs the function on what was fetched for `keys`. If it reads another key, adds that to `keys`
 * and returns undefined, even if the function has caught the exception.
 */
const runOn = <A, E>({ body, keys }: Job<A, E>, { found, timeMillis }: Fetched) => {
  const known = new Map(Array.from(keys, (key, at) => [key, found[at]]))
  const view: Draft.View = (key) => {
    if (known.has(key)) return known.get(key)
    keys.add(key)
    throw NOT_FETCHED
  }
  try {
    const run = Draft.run(body, view, timeMillis)
    return keys.size === known.size ? run : undefined
  } catch (error) {
    if (keys.size === known.size) throw error
    return undefined
  }
}

/** The process may be frozen during a step, so one step alone never uses up the timeout. */
const counted = (stepMillis: number, timeoutMillis: number): number =>
  Math.min(stepMillis, timeoutMillis / 2)

const TOO_MANY_KEYS = "the transaction timed out while it fetched its keys one by one. Name them " +
  "in the option `keys`"

/**
 * Runs the function of a client until it reads no key that was not fetched. All keys are fetched
 * anew each time, so that the function never sees a state that did not exist.
 */
const runOnFetched = <A, E>(job: Job<A, E>, isRetry: boolean): Running<A, E> =>
  Effect.gen(function*() {
    const { guard, keys, requests: { lifetime, read, timeoutMillis } } = job
    yield* lifetime.check
    if (keys.size === 0 && guard === undefined) {
      const run = runOn(job, {
        found: [],
        timeMillis: yield* Clock.currentTimeMillis,
        isHeld: true
      })
      if (run !== undefined) return run
    }
    const lease = guard && { name: guard.name, token: guard.token }
    for (let isCurrent = isRetry, leftMillis = timeoutMillis;; isCurrent = true) {
      const fromMillis = yield* monotonicNow
      const query = { _tag: "Fetch", keys: [...keys], purpose: "Use", lease } as const
      const fetched = yield* read(query, isRetry ? "linearizable" : undefined, isCurrent)
      if (guard !== undefined && !fetched.isHeld) return yield* guard.lost
      const run = runOn(job, fetched)
      if (run !== undefined) return run
      leftMillis -= counted((yield* monotonicNow) - fromMillis, timeoutMillis)
      if (leftMillis <= 0) {
        return yield* new Unavailable({ reason: "Overloaded", message: TOO_MANY_KEYS })
      }
    }
  })

/**
 * Runs the function, and carries out its writes. Fails with its draft if another request
 * has changed a key that it has read.
 */
const attempt = <A, E>(
  job: Job<A, E>,
  isRetry: boolean
): Effect.Effect<Result.Result<A, Draft.Draft>, E | WriteError | LeaseLost> =>
  Effect.gen(function*() {
    const { guard, requests: { backend: { local }, write } } = job
    const commit = (command: Uint8Array) => write(command, { ignoresReplies: true })
    const { draft, result } = yield* local === undefined
      ? runOnFetched(job, isRetry)
      : runOnStore(job, local, isRetry)
    const value = yield* Effect.fromResult(result)
    if (draft.calls.length === 0) return Result.succeed(value)
    const watched = Array.from(draft.revisions, ([key, revision]) => ({ key, revision }))
    const command = Encoding.transaction(draft.calls, watched)
    const { answer } = yield* guard === undefined
      ? commit(command)
      : Effect.catchIf(
        commit(Encoding.whileHeld(guard.name, guard.token, command)),
        CacheError.isLeaseLost,
        () => guard.lost
      )
    return answer._tag === "List" ? Result.succeed(value) : Result.fail(draft)
  })

const isGrant = (lease: Lease.Grant | null): boolean =>
  typeof lease?.name === "string" && Number.isSafeInteger(lease.token) && lease.token >= 0

const NO_GRANT = "the option lease is not a lease. Pass the object with `name` and `token` that " +
  "`acquire` or `hold` provides"

const CONFLICTS = "the transaction timed out, because other requests changed its keys during " +
  "every attempt. Divide the data among more keys, or try again later"

/** Runs `self` when the earlier retries that `draft` conflicts with have ended. */
const inTurn = <A, E>(
  { conflicts }: Requests.Requests,
  draft: Draft.Draft,
  self: Effect.Effect<A, E>
): Effect.Effect<A, E> =>
  Effect.flatMap(Deferred.make<void>(), (turn) =>
    Effect.acquireUseRelease(
      Effect.sync(() => conflicts.join(draft.uses(), () => Deferred.doneUnsafe(turn, Effect.void))),
      () => Effect.andThen(Wakeups.whenDone(turn), self),
      (leave) => Effect.sync(leave)
    ))

/**
 * Repeats the attempt as long as another request comes between its read and its write. Fails after
 * the layer's `requestTimeout`.
 *
 * The read of a retry `isCurrent`: the write of the previous attempt has been applied, and so has
 * every write that was acknowledged before the first attempt began.
 */
const untilNoConflict = <A, E>(job: Job<A, E>): Effect.Effect<A, E | WriteError | LeaseLost> =>
  Effect.gen(function*() {
    const { backend: { local }, timeoutMillis } = job.requests
    const now = local?.isInMemory === true ? Clock.currentTimeMillis : monotonicNow
    const startMillis = yield* now
    const first = yield* attempt(job, false)
    if (Result.isSuccess(first)) return first.success
    const nowMillis = yield* now
    const endsAtMillis = nowMillis + timeoutMillis - counted(nowMillis - startMillis, timeoutMillis)
    const retries = Effect.gen(function*() {
      while ((yield* now) < endsAtMillis) {
        const next = yield* attempt(job, true)
        if (Result.isSuccess(next)) return next.success
      }
      return yield* new Unavailable({ reason: "Overloaded", message: CONFLICTS })
    })
    return yield* inTurn(job.requests, first.failure, retries)
  })

/**
 * Carries out all writes of `body`, or none, as if no other request came between its reads and its
 * writes. If `body` returns a failure, nothing is written, and the transaction fails with the error
 * in it.
 *
 * If `body` uses a key that has just expired, or reads one that another request then changes,
 * `body` runs again. So `body` must have no side effects, except through `tx`. `body` must be fast,
 * because it blocks the node. If the transaction does not succeed within the layer's
 * `requestTimeout`, it fails with `Unavailable`. The writes may total at most 9 MiB.
 *
 * ```ts
 * const take = (account: string, amount: number) =>
 *   RaftCache.transaction((tx) => {
 *     const balance = Number(Option.getOrElse(tx.get(account), () => "0"))
 *     if (balance < amount) return Result.fail(new Insufficient({ balance }))
 *     tx.set(account, String(balance - amount))
 *     return Result.succeed(balance - amount)
 *   })
 * ```
 *
 * With the option `lease`, the cluster refuses the transaction if the lease has ended, even if this
 * process has not noticed that yet. On a client, `body` also runs again for each key that it reads,
 * unless the option `keys` names it.
 */
export function transaction<A, E>(
  body: (tx: Transaction) => Result.Result<A, E>
): Effect.Effect<A, E | WriteError, RaftCache>
export function transaction<A, E>(
  body: (tx: Transaction) => Result.Result<A, E>,
  options: Options.Transaction | undefined
): Effect.Effect<A, E | WriteError | LeaseLost, RaftCache>
export function transaction<A, E>(
  body: (tx: Transaction) => Result.Result<A, E>,
  options?: Options.Transaction
): Effect.Effect<A, E | WriteError | LeaseLost, RaftCache> {
  return Effect.gen(function*() {
    const requests = yield* Requests.ofService
    const { keys, lease } = yield* Effect.fromResult(
      CallOptions.check(options, CallOptions.transaction)
    )
    if (lease !== undefined && !isGrant(lease)) {
      return yield* new CacheError.Invalid({ message: NO_GRANT })
    }
    const guard = lease && Lease.guardOf(lease, requests)
    const job = {
      requests,
      body,
      guard,
      keys: new Set(yield* Effect.fromResult(Arguments.keys(keys ?? [], Arguments.key)))
    }
    return yield* untilNoConflict(job)
  })
}
