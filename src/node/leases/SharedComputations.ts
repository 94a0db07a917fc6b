/**
 * Computes the value of a key that is not in the cache. Normally only one caller in the cluster
 * computes it, and the others wait for the result. The caller that computes holds the claim of the
 * key, which is a lock with a TTL (kv/leases/Leases.ts). If this caller fails, is interrupted or
 * dies, the next one gets the claim.
 *
 * Each write or deletion of the key ends the claim, and a value is stored only while its claim is
 * held. So a value that was read before an invalidation is never stored after it.
 */
import { Clock, Deferred, Effect, Either, Option } from "effect"
import type { Scope } from "effect"
import type { Key } from "../../kv/Key.js"
import type { Mode } from "../../kv/leases/LeaseCommand.js"
import * as Leases from "../../kv/leases/Leases.js"
import type { LeaseKeeper, Refusal } from "./LeaseKeeper.js"
import { LocalTurns } from "./LocalTurns.js"

/** The TTL of a claim: how long other callers wait after the process that computes has died. */
export const CLAIM_MILLIS = 3_000

export interface Found<A> {
  readonly value: A
  /** False if the value may still be used, but a new one should be computed. */
  readonly isFresh: boolean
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
  readonly compute: (claim: number | undefined) => Effect.Effect<A, E, R>
  /** How long a caller waits for another caller's result before it computes the value itself. */
  readonly maxWaitMillis: number
}

export class SharedComputations {
  readonly #leases: LeaseKeeper
  /** The scope in which values are refreshed in the background. */
  readonly #scope: Scope.Scope
  readonly #claimMillis: number
  readonly #turns = new LocalTurns()

  constructor(leases: LeaseKeeper, scope: Scope.Scope, claimMillis: number = CLAIM_MILLIS) {
    this.#leases = leases
    this.#scope = scope
    this.#claimMillis = claimMillis
  }

  /**
   * Returns the value of the key, and computes it if there is none. If the value is not fresh, a
   * new one is computed in the background.
   */
  get<A, E, R>(work: Work<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.flatMap(work.look(false), (found) => {
      if (Option.isNone(found)) return this.#inTurn(work)
      const { isFresh, value } = found.value
      return isFresh ? Effect.succeed(value) : Effect.as(this.#refresh(work), value)
    })
  }

  /**
   * Waits for earlier callers in this process, and then for the claim of the key, which another
   * process may hold.
   */
  #inTurn<A, E, R>(work: Work<A, E, R>): Effect.Effect<A, E, R> {
    const { key, maxWaitMillis } = work
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#turns.join(key)),
      ({ begins }) =>
        Effect.gen(this, function*() {
          const endsAtMillis = (yield* Clock.currentTimeMillis) + maxWaitMillis
          const begun = yield* Effect.timeoutOption(Deferred.await(begins), maxWaitMillis)
          if (Option.isNone(begun)) return yield* this.#claim(work, "Beside", endsAtMillis)
          const found = yield* work.look(true)
          if (Option.isSome(found)) return found.value.value
          return yield* this.#claim(work, "Wait", endsAtMillis)
        }),
      (turn) => Effect.sync(() => this.#turns.leave(key, turn))
    )
  }

  /** Locks the key and computes its value, unless another process stores a value first. */
  #claim<A, E, R>(
    work: Work<A, E, R>,
    mode: Mode,
    endsAtMillis: number
  ): Effect.Effect<A, E, R> {
    const attempt = this.#whileClaimed(work, mode, (granted) =>
      Effect.gen(function*() {
        const waitMillis = endsAtMillis - (yield* Clock.currentTimeMillis)
        const outcome = yield* mode === "Beside"
          ? Effect.asSome(Effect.either(granted))
          : Effect.timeoutOption(Effect.either(granted), Math.max(0, waitMillis))
        if (Option.isNone(outcome)) return { next: "Beside" as const }
        const claim = outcome.value
        const hasEnded = Either.isLeft(claim) && claim.left._tag === "Ended"
        const found = mode === "Beside" ? Option.none() : yield* work.look(true)
        if (Option.isSome(found)) return { value: found.value.value }
        // The wait for the claim was cancelled, for example by a deletion of the key. There is
        // still no value, so ask for the claim again.
        if (hasEnded) return { next: mode }
        return { value: yield* work.compute(Either.getOrUndefined(claim)) }
      }))
    return Effect.flatMap(attempt, (result) =>
      "next" in result
        ? this.#claim(work, result.next, endsAtMillis)
        : Effect.succeed(result.value))
  }

  #whileClaimed<A, E, R, B, E2, R2>(
    { key }: Work<A, E, R>,
    mode: Mode,
    use: (granted: Effect.Effect<number, Refusal>) => Effect.Effect<B, E2, R2>
  ): Effect.Effect<B, E2, R2> {
    const wanted = { name: Leases.claimOf(key), ttlMillis: this.#claimMillis, permits: 1, mode }
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#leases.take(wanted)),
      ({ granted }) => use(Deferred.await(granted)),
      (lease) => Effect.sync(() => this.#leases.release(lease))
    )
  }

  /** Computes a new value in the background, unless another caller already does so. */
  #refresh<A, E, R>(work: Work<A, E, R>): Effect.Effect<void, never, R> {
    const { key } = work
    if (this.#turns.isBusy(key) || this.#leases.isHeld(Leases.claimOf(key))) return Effect.void
    const compute = this.#whileClaimed(work, "IfFree", (granted) =>
      Effect.gen(function*() {
        const claim = yield* granted
        const found = yield* work.look(true)
        if (Option.isNone(found) || !found.value.isFresh) yield* work.compute(claim)
      }))
    return Effect.acquireUseRelease(
      Effect.sync(() => this.#turns.isBusy(key) ? undefined : this.#turns.join(key)),
      (turn) => turn === undefined ? Effect.void : compute,
      (turn) => Effect.sync(() => turn && this.#turns.leave(key, turn))
    ).pipe(
      Effect.catchAllCause((cause) =>
        Effect.logDebug("A value could not be refreshed, and the old one stays in use", cause)
      ),
      Effect.forkIn(this.#scope),
      Effect.asVoid
    )
  }
}
