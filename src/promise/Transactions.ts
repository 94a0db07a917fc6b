/**
 * Transactions (cache/transactions/Transaction.ts) for applications without Effect. The
 * application's function returns its result, or throws an error to cancel the transaction.
 */
import { Duration, Option, Result } from "effect"
import * as Forms from "../cache/requests/CallOptions.ts"
import type * as Transactions from "../cache/transactions/Transaction.ts"
import * as Transaction from "../cache/transactions/Transaction.ts"
import type { Calls } from "./Calls.ts"
import type { RaftCache, Transaction as Promised } from "./PromiseCache.ts"

/**
 * For each transaction object that an application was given: the Effect transaction behind it
 * (cache/transactions/Transaction.ts).
 */
const behind = new WeakMap<Promised, Transactions.Transaction>()

export const ofPromised = (tx: Promised): Transactions.Transaction => {
  const found = behind.get(tx)
  if (found === undefined) {
    throw new TypeError(
      "the argument is not a transaction. Pass the object that `transaction` provides"
    )
  }
  return found
}

const toPromised = (tx: Transactions.Transaction): Promised => {
  const promised: Promised = {
    now: tx.now,
    get: (key) => Option.getOrUndefined(tx.get(key)),
    getEntry: (key) => Option.getOrUndefined(tx.getEntry(key)),
    ttl: (key) => Option.getOrUndefined(Option.map(tx.ttl(key), Duration.toMillis)),
    set: tx.set,
    delete: tx.delete,
    publish: tx.publish
  }
  behind.set(promised, tx)
  return promised
}

const isPromise = (result: unknown): result is Promise<unknown> =>
  typeof result === "object" && result !== null && "then" in result

const ASYNCHRONOUS = "the function of a transaction returned a promise, but it must be " +
  "synchronous. Wait for other systems before or after the transaction"

export const make = ({ run }: Calls): RaftCache["transaction"] => (body, options) =>
  run(
    Transaction.transaction((tx) => {
      const result = body(toPromised(tx))
      if (!isPromise(result)) return Result.succeed(result)
      // Prevent an unhandled rejection: `result` rejects if `body` uses the transaction after an
      // `await`.
      result.then(undefined, () => {})
      throw new TypeError(ASYNCHRONOUS)
    }, Forms.own(options)),
    options
  )
