/**
 * Finds the open transactions of `effect/sql` in a context. The service `SqlClient` would not do,
 * because a repository usually keeps it to itself. So this uses three names that Effect does not
 * export, and test/effect/SqlTransactions.medium.test.ts fails if they change.
 */
import { Context, Option, Tracer } from "effect"
import type { SqlClient, TransactionConnection } from "effect/sql/SqlClient"

/** The service that a client provides while it has a transaction. */
export type Service = SqlClient["transactionService"]

/** The innermost transaction or savepoint of one database. */
export interface Level {
  readonly service: Service
  readonly level: TransactionConnection.Service
}

/** Names the innermost transaction, also in the callbacks that run after its commit. */
const Current = Context.Reference("effect/sql/CurrentTransactionService", {
  defaultValue: (): Service | undefined => undefined
})

const KEY_PREFIX = "effect/sql/SqlClient/TransactionConnection/"

const SPAN = "sql.transaction"

const NONE: ReadonlyArray<Level> = []

/** There are several if the transactions of different databases are nested. */
export const levelsIn = (context: Context.Context<never>): ReadonlyArray<Level> => {
  const current = Context.get(context, Current)
  if (current === undefined) return NONE
  return context.mapUnsafe.entries()
    .filter(([key]) => key === current.key || key.startsWith(KEY_PREFIX))
    .map(([key, level]): Level => ({ service: Context.Service(key), level }))
    .toArray()
}

/**
 * The spans of the transactions that have not ended. Only its span shows the end of a transaction
 * whatever its outcome. With several databases, those of savepoints cannot be told from them, and
 * are included. Undefined if a span is missing, as when the tracer is disabled.
 */
export const spansOf = (
  levels: ReadonlyArray<Level>,
  context: Context.Context<never>
): ReadonlyArray<Tracer.Span> | undefined => {
  const count = levels.reduce((sum, { level: [, depth] }) => sum + depth + 1, 0)
  const spans: Array<Tracer.Span> = []
  let span = Context.getOrUndefined(context, Tracer.ParentSpan)
  for (; span?._tag === "Span" && spans.length < count; span = Option.getOrUndefined(span.parent)) {
    if (span.name === SPAN && span.spanId !== "noop") spans.push(span)
  }
  if (spans.length < count) return undefined
  return spans.slice(levels.length === 1 ? -1 : 0).filter(({ status }) => status._tag === "Started")
}

export const onEnd = (span: Tracer.Span, work: () => void): void => {
  const end = span.end.bind(span)
  span.end = (...given) => {
    work()
    end(...given)
  }
}
