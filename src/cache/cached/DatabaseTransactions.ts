/**
 * Finds the database transactions (loader/Transaction.ts) that a caller is in: those that
 * `databaseTransaction` wraps, and those of `effect/sql`. A transaction within another may be one
 * of another database or a savepoint. So each gets the notes of its callers, and sends them at its
 * end.
 */
import { Context, Effect, Predicate, Result } from "effect"
import * as AsyncContext from "../../live/AsyncContext.ts"
import * as AfterCommit from "../../live/sql/AfterCommit.ts"
import * as SqlTransactions from "../../live/sql/SqlTransactions.ts"
import type { Invalid } from "../CacheError.ts"
import * as Arguments from "../requests/Arguments.ts"
import type { Call } from "./loader/Ports.ts"
import type { Note } from "./loader/Transaction.ts"
import { hidesOf, Transaction } from "./loader/Transaction.ts"

type Transactions = ReadonlyArray<Transaction>

const NONE: Transactions = []

const isOpen = (transaction: Transaction): boolean => transaction.isOpen

/** The wrapped transactions around a caller with promises, and around one with Effect. */
const ambient = new AsyncContext.AsyncLocalStorage<Transactions>()
const Wrapped = Context.Reference("raftcache/DatabaseTransactions", { defaultValue: () => NONE })

/** The open ones. `getOrSet` with promises runs as an effect, so an effect may have both kinds. */
const wrappedAround = (context: Context.Context<never> | undefined): Transactions => {
  const provided = context === undefined ? NONE : Context.get(context, Wrapped)
  const all = provided === NONE ? ambient.getStore() : provided
  return all === undefined ? NONE : all.filter(isOpen)
}

/** The transactions of `effect/sql` that have notes, by their spans and by their levels. */
const ofSql = new WeakMap<object, Transaction>()

const sqlAround = (context: Context.Context<never> | undefined): Transactions => {
  const levels = context === undefined ? [] : SqlTransactions.levelsIn(context)
  if (levels.length === 0) return NONE
  const spans = SqlTransactions.spansOf(levels, context!) ?? []
  return [...spans, ...levels.map(({ level }) => level)].flatMap((each) => ofSql.get(each) ?? [])
}

/** The application's option `inTransaction`. It may throw. */
export type InTransaction = () => Result.Result<boolean, Invalid>

const ASYNCHRONOUS =
  "inTransaction has returned a promise or an effect, but its answer is needed " +
  "at once. Return true or false, or wrap the transaction in databaseTransaction instead"

export const checked = (given: (() => boolean) | undefined): InTransaction | undefined =>
  given && (() => {
    const answer: unknown = given()
    // Prevent an unhandled rejection: the result of this promise is not used.
    if (Predicate.isPromiseLike(answer)) answer.then(undefined, () => {})
    else if (!Effect.isEffect(answer)) return Result.succeed(Boolean(answer))
    return Arguments.invalid(ASYNCHRONOUS)
  })

const isInKnown = (context: Context.Context<never> | undefined): boolean =>
  wrappedAround(context).length > 0 ||
  (context !== undefined && SqlTransactions.levelsIn(context).length > 0)

/** Whether what the caller loads must stay private. The application's option takes precedence. */
export const isInside = (
  inTransaction: InTransaction | undefined,
  context?: Context.Context<never>
): Result.Result<boolean, Invalid> => inTransaction?.() ?? Result.succeed(isInKnown(context))

export const hiding = (context?: Context.Context<never>): Call["hides"] => {
  const [wrapped, sql] = [wrappedAround(context), sqlAround(context)]
  return hidesOf(sql === NONE ? wrapped : wrapped.concat(sql))
}

type Standing = Pick<Call, "hides" | "isInTransaction" | "isPrivate">

const OUTSIDE: Result.Result<Standing, never> = Result.succeed({})

/** What a call of a loading cache has from the transactions of its caller. */
export const standingOf = (
  inTransaction: InTransaction | undefined,
  context?: Context.Context<never>
): Result.Result<Standing, Invalid> => {
  const isInTransaction = isInKnown(context)
  if (!isInTransaction && inTransaction === undefined) return OUTSIDE
  const hides = hiding(context)
  return Result.map(
    isInside(inTransaction, context),
    (isPrivate) => ({ hides, isInTransaction, isPrivate: isPrivate || hides !== undefined })
  )
}

/** Returns false if the caller is in no wrapped transaction, and so must invalidate by itself. */
export const noteWrapped = (make: () => Note, context?: Context.Context<never>): boolean => {
  const all = wrappedAround(context)
  for (const transaction of all) transaction.note(make())
  return all.length > 0
}

/**
 * `afterCommit` lets `withTransaction` wait for the notes, but misses a fork that notes during the
 * commit, a savepoint that is rolled back, and a commit that fails. The end of the span misses
 * none. Without spans, the invalidation is also sent at once.
 */
const noteSql = (make: () => Note, context: Context.Context<never>): Effect.Effect<boolean> =>
  Effect.gen(function*() {
    const afterCommit = yield* AfterCommit.make
    const isWrapped = noteWrapped(make, context)
    const levels = SqlTransactions.levelsIn(context)
    const spans = SqlTransactions.spansOf(levels, context)
    if (spans?.length === 0) return isWrapped
    const watched = (spans ?? []).map((span) =>
      ofSql.getOrInsertComputed(span, () => {
        const transaction = new Transaction()
        SqlTransactions.onEnd(span, () => transaction.abandon())
        return transaction
      })
    )
    const fresh = levels.filter(({ level }) => !ofSql.has(level))
    // Among the spans of several databases, it is not known which belongs to a level.
    const known = levels.length === 1 ? watched[0] : undefined
    const own = levels.map(({ level }) =>
      ofSql.getOrInsert(level, known ?? new Transaction({ mayNeverEnd: true }))
    )
    const open = [...new Set([...watched, ...own])].filter(isOpen)
    for (const transaction of open) transaction.note(make())
    for (const { level, service } of fresh) yield* afterCommit(service, ofSql.get(level)!.end)
    if (isWrapped || open.length === 0 || spans !== undefined) return isWrapped || open.length > 0
    const atOnce = new Transaction()
    atOnce.note(make())
    yield* atOnce.end
    return true
  })

/** Like `noteWrapped`, for an effect. */
export const note = (make: () => Note, context: Context.Context<never>): Effect.Effect<boolean> =>
  SqlTransactions.levelsIn(context).length === 0
    ? Effect.sync(() => noteWrapped(make, context))
    : Effect.uninterruptible(noteSql(make, context))

/** `databaseTransaction` with promises. `run` runs an effect that cannot fail. */
export const wrap = async <A>(
  work: () => A | PromiseLike<A>,
  run: (effect: Effect.Effect<void>) => Promise<void>
): Promise<A> => {
  const transaction = new Transaction()
  try {
    return await ambient.run([...wrappedAround(undefined), transaction], async () => await work())
  } finally {
    await run(transaction.end)
  }
}

/**
 * Wraps a whole transaction of a database library, including its commit. Loading caches store
 * nothing that is loaded in it. Its invalidations apply to it at once, and to all processes when
 * this effect has ended. The transactions of `effect/sql` need no wrapper.
 *
 * ```ts
 * yield* RaftCache.databaseTransaction(RaftCache.invalidateTags(["shop:3"]))
 * ```
 */
export const databaseTransaction = <A, E, R>(
  self: Effect.Effect<A, E, R>
): Effect.Effect<A, E, R> =>
  Effect.contextWith((context: Context.Context<never>) => {
    const transaction = new Transaction()
    const all = [...wrappedAround(context), transaction]
    return Effect.ensuring(Effect.provideService(self, Wrapped, all), transaction.end)
  })
