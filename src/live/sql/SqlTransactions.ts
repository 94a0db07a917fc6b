/**
 * Finds the open transactions of `effect/sql` in a context. The service `SqlClient` would not do,
 * because a repository usually keeps it to itself. So this uses two names that Effect does not
 * export, and test/effect/SqlTransactions.medium.test.ts fails if they change.
 */
import { Context } from "effect"
import type { SqlClient } from "effect/sql/SqlClient"

/** The service that a client provides while it has a transaction. */
export type Transaction = SqlClient["transactionService"]

/** Names the innermost transaction, also in the callbacks that run after its commit. */
const Current = Context.Reference("effect/sql/CurrentTransactionService", {
  defaultValue: (): Transaction | undefined => undefined
})

const KEY_PREFIX = "effect/sql/SqlClient/TransactionConnection/"

/** There are several if the transactions of different databases are nested. */
export const openIn = (context: Context.Context<never>): ReadonlyArray<Transaction> => {
  const current = Context.get(context, Current)
  if (current === undefined) return []
  return context.mapUnsafe.keys()
    .filter((key) => key === current.key || key.startsWith(KEY_PREFIX))
    .map((key): Transaction => Context.Service(key))
    .toArray()
}

/** `inTransaction` is the application's option, which takes precedence. */
export const isInside = (
  context: Context.Context<never>,
  inTransaction: (() => boolean) | undefined
): boolean => inTransaction === undefined ? openIn(context).length > 0 : Boolean(inTransaction())
