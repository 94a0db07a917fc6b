/**
 * Computes the value of a key that is not in the cache. Normally only one caller in the cluster
 * computes it, and the others wait for the result. The caller that computes holds the claim of the
 * key, which is a lock with a TTL (kv/leases/Leases.ts). If this caller fails, is interrupted or
 * dies, the next one gets the claim.
 *
 * Each write or deletion of the key ends the claim, and a value is stored only while its claim is
 * held. So a value that was read before an invalidation is never stored after it.
 *
 * The callers of one process take turns. What one of them finds or computes also goes to those that
 * asked before it began, so their wait does not grow with their number.
 *
 * A caller that has waited for too long is overdue. One overdue caller of each process computes
 * beside the holder of the claim, and the others take whichever result comes first. After a
 * failure they all compute at once, or each would wait for the failures of all before it.
 */
import type { Scope } from "effect"
import { Cause, Effect, Fiber, Option, Result } from "effect"
import type { Rejected } from "../../access/Access.ts"
import * as Wakeups from "../../access/Wakeups.ts"
import type { Key } from "../../contract/Key.ts"
import type { Mode } from "../../contract/LeaseCommand.ts"
import * as LeaseNames from "../../contract/LeaseNames.ts"
import type { BackgroundError } from "../cached/loader/BackgroundError.ts"
import { SLOW_REFRESH } from "../cached/loader/BackgroundError.ts"
import type { Refreshes } from "../cached/loader/Refreshes.ts"
import { FROZEN } from "../cached/loader/Refreshes.ts"
import type { LeaseKeeper } from "../locks/LeaseKeeper.ts"
import type { Lease, Refusal } from "../locks/LeaseRequest.ts"
import type { Turn } from "./LocalTurns.ts"
import { LocalTurns } from "./LocalTurns.ts"

/** The TTL of a claim: how long other callers wait after the process that computes has died. */
export const CLAIM_MILLIS = 3_000

/** The least time after which a computation is taken to hang. */
const HANG_MILLIS = 5_000

const hangMillisOf = (maxWaitMillis: number): number => Math.max(maxWaitMillis, HANG_MILLIS)

export interface Computed<A> {
  readonly value: A
  /** The value as it is stored. */
  readonly text: string
  /** Whether it was computed in a database transaction, so that no other caller may get it. */
  readonly isPrivate?: boolean
}

export interface Found<A> extends Computed<A> {
  /** False if the value may still be used, but a new one should be computed. */
  readonly isFresh: boolean
  readonly revision?: number | undefined
}

export interface Work<A, E, R> {
  readonly key: Key
  /**
   * Looks for the value in the cache. The first call reads with the consistency that the caller
   * needs. Later calls, with `isLater`, read the current state of this node, which is at least as
   * new.
   */
  readonly look: (isLater: boolean) => Effect.Effect<Option.Option<Found<A>>, E>
  /** Computes the value. Stores it only if `claim` is the token of a claim that is still held. */
  readonly compute: (claim: number | undefined) => Effect.Effect<Computed<A>, E, R>
  /** The error of a client that may not claim the key, and so could never store a value. */
  readonly rejected?: (rejected: Rejected) => E
  /** Receives the errors that no caller sees. */
  readonly report?: (kind: BackgroundError, cause: Cause.Cause<unknown>) => Effect.Effect<void>
  /** Converts the text that another caller has computed to a value for this caller. */
  readonly decode: (text: string) => A
  /** How long a caller waits for another caller's result before it is overdue. */
  readonly maxWaitMillis: number
  /** If the request for the claim gets no answer in this time, the caller does without it. */
  readonly timeoutMillis?: number | undefined
}

export class SharedComputations {
  readonly #leases: LeaseKeeper
  /** The scope in which values are refreshed in the background. */
  readonly #scope: Scope.Scope
  readonly #refreshes: Refreshes
  readonly #claimMillis: number
  /** All callers that have found no value. The first one asks for the claim. */
  readonly #waiting = new LocalTurns()
  /**
   * The waiting callers that are overdue. The first one computes beside the holder of the claim.
   */
  readonly #overdue = new LocalTurns()
  /** Number of callers that have found no value so far. */
  #arrivals = 0

  constructor(
    leases: LeaseKeeper,
    scope: Scope.Scope,
    refreshes: Refreshes,
    claimMillis: number = CLAIM_MILLIS
  ) {
    this.#leases = leases
    this.#scope = scope
    this.#refreshes = refreshes
    this.#claimMillis = claimMillis
  }

  /**
   * Returns the value of the key, and computes it if there is none. If the value is not fresh, a
   * new one is computed in the background.
   */
  get<A, E, R>(work: Work<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.flatMap(work.look(false), (found) => {
      if (Option.isNone(found)) return this.#inTurn(work)
      const { isFresh, revision = 0, value } = found.value
      return isFresh ? Effect.succeed(value) : Effect.as(this.#refresh(work, revision), value)
    })
  }

  /** Computes a value that must not be stored. Concurrent callers of this process share it. */
  getUnstored<A, E, R>(work: Work<A, E, R>): Effect.Effect<A, E, R> {
    return this.#overdue.within(
      work.key,
      ++this.#arrivals,
      ({ begins }) =>
        Effect.gen({ self: this }, function*() {
          const begun = yield* withDeadline(work, (deadline) => before(deadline, begins))
          const shared = Option.getOrUndefined(begun)
          return shared === undefined
            ? yield* this.#orRelease(work.key, this.#compute(work, undefined))
            : work.decode(shared)
        })
    )
  }

  /** If `attempt` fails, lets all overdue callers try for themselves. */
  #orRelease<A, E, R>(key: Key, attempt: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.tapCause(attempt, () => Effect.sync(() => this.#overdue.release(key)))
  }

  /**
   * Waits for earlier callers in this process, and then for the claim of the key, which another
   * process may hold.
   */
  #inTurn<A, E, R>(work: Work<A, E, R>): Effect.Effect<A, E, R> {
    const arrival = ++this.#arrivals
    return this.#waiting.within(
      work.key,
      arrival,
      (turn) =>
        withDeadline(work, (deadline) =>
          Effect.gen({ self: this }, function*() {
            const begun = yield* before(deadline, turn.begins)
            const shared = Option.getOrUndefined(begun)
            if (shared !== undefined) return work.decode(shared)
            const found = Option.isNone(begun)
              ? Option.none()
              : yield* this.#claim(work, turn, deadline)
            return Option.isSome(found) ? found.value : yield* this.#beside(work, arrival, turn)
          }))
    )
  }

  /** Waits for earlier overdue callers in this process, and computes if they have no result. */
  #beside<A, E, R>(work: Work<A, E, R>, arrival: number, waiting: Turn): Effect.Effect<A, E, R> {
    return this.#overdue.within(
      work.key,
      arrival,
      (overdue) =>
        Effect.flatMap(overdue.begins, (shared) => {
          if (shared !== undefined) return Effect.succeed(work.decode(shared))
          const leave = (): void => {
            waiting.leave()
            overdue.leave()
          }
          const hangMillis = hangMillisOf(work.maxWaitMillis)
          return Effect.acquireUseRelease(
            after(hangMillis, Effect.sync(overdue.leave)),
            () =>
              Effect.map(this.#claim(work, { ...waiting, leave }, undefined), Option.getOrThrow),
            Fiber.interrupt
          )
        })
    )
  }

  /**
   * Claims the key and computes its value, unless another caller stores a value first. Returns
   * `None` if others hold the claim until the deadline. Without one, computes beside them.
   *
   * Calls `leave` when the claim ends: another result was stored, or this one will not be, so the
   * next caller has no reason to wait for it.
   */
  #claim<A, E, R>(
    work: Work<A, E, R>,
    { leave, shared }: Turn,
    deadline: Deadline | undefined
  ): Effect.Effect<Option.Option<A>, E, R> {
    // A result that was shared meanwhile may not have been stored, or may have expired already.
    const look = Effect.map(
      this.#lookAgain(work),
      Option.orElse(() => Option.map(Option.fromNullishOr(shared()), work.decode))
    )
    const mode = deadline === undefined ? "Beside" : "Wait"
    const attempt = this.#whileClaimed(
      work,
      mode,
      leave,
      (granted) =>
        Effect.gen({ self: this }, function*() {
          const outcome = yield* before(deadline, Effect.result(granted))
          if (Option.isNone(outcome)) return Option.none()
          const claim = outcome.value
          // The wait for the claim was cancelled, for example by a deletion of the key.
          if (Result.isFailure(claim) && claim.failure._tag === "Ended") return "Again"
          // The wait is over. A test that runs all its fake timers must not meet this one.
          if (deadline !== undefined) yield* Fiber.interrupt(deadline)
          const found = yield* look
          if (Option.isSome(found)) return found
          if (Result.isFailure(claim) && claim.failure._tag === "Rejected" && work.rejected) {
            return yield* Effect.fail(work.rejected(claim.failure))
          }
          if (Result.isFailure(claim) && work.report) {
            yield* work.report("NotStored", Cause.fail(claim.failure))
          }
          return Option.some(yield* this.#compute(work, Result.getOrUndefined(claim)))
        })
    )
    return this.#orRelease(
      work.key,
      Effect.gen({ self: this }, function*() {
        while (true) {
          const found = yield* look
          if (Option.isSome(found)) return found
          const result = yield* attempt
          if (result !== "Again") return result
        }
      })
    )
  }

  #lookAgain<A, E, R>(work: Work<A, E, R>): Effect.Effect<Option.Option<A>, E> {
    return Effect.suspend(() => Effect.map(work.look(true), Option.map(this.#sharing(work))))
  }

  #compute<A, E, R>(work: Work<A, E, R>, claim: number | undefined): Effect.Effect<A, E, R> {
    return Effect.map(work.compute(claim), this.#sharing(work))
  }

  /**
   * Returns a function that passes a result to the callers that wait now. One that asks later does
   * not get it, because that caller may have invalidated the key in between.
   */
  #sharing<A, E, R>({ key }: Work<A, E, R>): (result: Computed<A>) => A {
    const arrived = this.#arrivals
    return ({ isPrivate, text, value }) => {
      if (isPrivate) return value
      for (const turns of [this.#waiting, this.#overdue]) turns.share(key, arrived, text)
      return value
    }
  }

  #whileClaimed<A, E, R, B, E2, R2>(
    { key, timeoutMillis }: Work<A, E, R>,
    mode: Mode,
    onLost: () => void,
    use: (granted: Effect.Effect<number, Refusal>, lease: Lease) => Effect.Effect<B, E2, R2>
  ): Effect.Effect<B, E2, R2> {
    const wanted = { name: LeaseNames.claimOf(key), ttlMillis: this.#claimMillis, permits: 1, mode }
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#leases.take(wanted, onLost)),
      (lease) => use(grantOf(lease, timeoutMillis), lease),
      (lease) => Effect.sync(() => this.#leases.release(lease))
    )
  }

  /** Computes a new value in the background, unless another caller already does so. */
  #refresh<A, E, R>(work: Work<A, E, R>, revision: number): Effect.Effect<void, never, R> {
    const { key } = work
    if (this.#waiting.isBusy(key) || this.#leases.isHeld(LeaseNames.claimOf(key))) {
      return Effect.void
    }
    const refresh = this.#waiting.within(
      key,
      this.#arrivals,
      ({ leave }) =>
        this.#whileClaimed(
          work,
          "IfFree",
          () => {
            leave()
            // The result of the refresh cannot be stored any more.
            this.#refreshes.end(work)
          },
          (granted, lease) =>
            Effect.onExit(
              this.#replace(work, granted),
              () =>
                lease.hasExpired && this.#refreshes.expired(key, revision)
                  ? report(work, "Frozen", FROZEN)
                  : Effect.void
            )
        )
    )
    const background = Effect.suspend(() => this.#waiting.isBusy(key) ? Effect.void : refresh).pipe(
      Effect.catchCause((cause) => work.report?.("NotRefreshed", cause) ?? Effect.void),
      Effect.forkIn(this.#scope)
    )
    return Effect.zipWith(Effect.context<never>(), background, (context, fiber) => {
      const cutOff = (why: string) => Effect.runForkWith(context)(report(work, "NotRefreshed", why))
      this.#refreshes.begin(work, cutOff)
      fiber.addObserver(() => this.#refreshes.end(work))
    })
  }

  #replace<A, E, R>(
    work: Work<A, E, R>,
    granted: Effect.Effect<number, Refusal>
  ): Effect.Effect<void, E | Refusal | string, R> {
    return Effect.gen({ self: this }, function*() {
      const outcome = yield* Effect.result(granted)
      if (Result.isFailure(outcome) && ["NotFree", "Ended"].includes(outcome.failure._tag)) return
      const claim = yield* Effect.fromResult(
        Result.mapError(outcome, (refusal) =>
          refusal._tag === "Rejected"
            ? `getOrSet may not refresh a stale value: ${refusal.message}`
            : refusal)
      )
      const { maxWaitMillis } = work
      const overdue = Effect.sync(() => this.#refreshes.overdue(work))
      yield* after(maxWaitMillis, overdue)
      yield* after(hangMillisOf(maxWaitMillis), report(work, "NotRefreshed", SLOW_REFRESH))
      const found = yield* work.look(true)
      if (Option.isNone(found) || !found.value.isFresh) {
        yield* this.#compute(work, claim)
      }
    })
  }
}

const report = <A, E, R>(
  work: Work<A, E, R>,
  kind: BackgroundError,
  why: string
): Effect.Effect<void> =>
  Effect.suspend(() => work.report?.(kind, Cause.fail(new Error(why))) ?? Effect.void)

const UNANSWERED: Refusal = {
  _tag: "Failed",
  message: "the cluster has not answered within the timeout of the call"
}

/** The time limit is for the answer to the request, not for the wait behind other processes. */
const grantOf = (lease: Lease, timeoutMillis?: number): Effect.Effect<number, Refusal> => {
  const granted = Wakeups.whenDone(lease.granted)
  return timeoutMillis === undefined ? granted : Effect.flatMap(
    Effect.timeoutOption(granted, timeoutMillis),
    Option.match({
      onSome: Effect.succeed,
      onNone: () => lease.isApplied ? granted : Effect.fail(UNANSWERED)
    })
  )
}

/** Runs `work` after `millis`, which begin now, unless the calling fiber has ended by then. */
const after = (millis: number, work: Effect.Effect<void>): Effect.Effect<Fiber.Fiber<void>> =>
  Effect.forkChild(Effect.delay(work, millis), { startImmediately: true })

/** Ends after `maxWait`. A timer follows the fake timers of a test, and ignores the date. */
type Deadline = Fiber.Fiber<void>

const withDeadline = <A, E, R>(
  { maxWaitMillis }: { readonly maxWaitMillis: number },
  use: (deadline: Deadline) => Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> =>
  Effect.acquireUseRelease(after(maxWaitMillis, Effect.void), use, Fiber.interrupt)

/** Waits until the deadline at most, if there is one. Returns `None` if the time is up. */
const before = <A>(
  deadline: Deadline | undefined,
  wait: Effect.Effect<A>
): Effect.Effect<Option.Option<A>> =>
  deadline === undefined
    ? Effect.asSome(wait)
    : Effect.raceFirst(Effect.asSome(wait), Effect.as(Fiber.await(deadline), Option.none()))
