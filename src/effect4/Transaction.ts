/** Transactions for Effect 4. The function of a transaction returns a `Result`. */
import { Duration, Effect, Option, Result } from "effect-4"
import type * as Interfaces from "../api/Interfaces.js"
import type * as Options from "../api/Options.js"
import type { RaftCache as PromiseCache, Transaction as Promised } from "../promise/index.js"
import { RaftCacheError } from "../promise/index.js"
import type { LeaseLost } from "./CacheError.js"
import type { RaftCache, Types, WriteError } from "./CacheService.js"
import * as Calls from "./Calls.js"

/**
 * The object through which the function of a transaction reads and writes keys. Reads show all keys
 * as they were at one moment, changed by the transaction's own writes.
 */
export interface Transaction extends Interfaces.Transaction<Types> {}

const NO_RESULT = "the function of a transaction did not return a Result. It must be " +
  "synchronous, and return Result.succeed(result), or Result.fail(error) to write nothing"

/** Thrown to end a transaction with a failure. */
class Failed {
  readonly result: unknown
  constructor(result: unknown) {
    this.result = result
  }
}

/** A transaction of `raftcache/promise`, with the cache that it belongs to. */
interface Behind {
  readonly cache: PromiseCache
  readonly promised: Promised
}

const behind = new WeakMap<Transaction, Behind>()

/**
 * Returns the transaction of `raftcache/promise` that carries out the calls of `tx`, and the cache
 * that this transaction belongs to.
 */
export const promised = (tx: Transaction): Behind => {
  const found = behind.get(tx)
  if (found === undefined) {
    throw new TypeError(
      "the argument is not a transaction. Pass the object that `transaction` provides"
    )
  }
  return found
}

const from = (cache: PromiseCache, tx: Promised): Transaction => {
  const own: Transaction = {
    now: tx.now,
    get: (key) => Option.fromUndefinedOr(tx.get(key)),
    getEntry: (key) => Option.fromUndefinedOr(tx.getEntry(key)),
    ttl: (key) => Option.map(Option.fromUndefinedOr(tx.ttl(key)), Duration.millis),
    set: (key, value, options) => tx.set(key, value, Calls.withMillis(options)),
    delete: (key) => tx.delete(key),
    publish: (channel, message) => tx.publish(channel, message)
  }
  behind.set(own, { cache, promised: tx })
  return own
}

/**
 * Carries out all writes of `body`, or none, as if no other request came between its reads and its
 * writes. If `body` returns a failure, nothing is written, and the effect fails with that error.
 * `body` runs again if another request has changed a key that it had read.
 *
 * ```ts
 * const take = RaftCache.transaction((tx) => {
 *   const stock = Number(Option.getOrElse(tx.get("stock"), () => "0"))
 *   if (stock === 0) return Result.fail(new SoldOut())
 *   tx.set("stock", String(stock - 1))
 *   return Result.succeed(stock - 1)
 * })
 * ```
 *
 * With the option `lease`, the cluster refuses the transaction if the lease has ended, even if this
 * process has not noticed that yet.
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
  given?: Options.Transaction
): Effect.Effect<A, E | WriteError | LeaseLost, RaftCache> {
  return Effect.flatMap(
    Calls.request<Calls.Writing | "LeaseLost">()((cache, options) =>
      cache.transaction((tx) => {
        const result = body(from(cache, tx))
        if (!Result.isResult(result)) throw new RaftCacheError("Invalid", NO_RESULT)
        if (Result.isSuccess(result)) return result
        // Throw, because `cache.transaction` discards the writes only if this function throws.
        throw new Failed(result)
      }, Calls.merge(options, given, () => ({}))).catch((error: unknown) => {
        if (error instanceof Failed) return error.result as Result.Result<A, E>
        throw error
      })
    ),
    Effect.fromResult
  )
}
