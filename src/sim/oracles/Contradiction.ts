/**
 * Reduces a history that is not linearizable to a few operations that contradict each other, so
 * that a human can understand the error. Operations cannot simply be removed from the history: a
 * read always looks wrong if the write of its value is missing. Instead, the search assumes that an
 * omitted operation may have taken effect between its call and its return, or not at all. The
 * remaining operations contradict each other in either case.
 */
import * as Ddmin from "../report/Ddmin.ts"
import type { Operation, Specification } from "./LinearizabilitySearch.ts"
import * as Search from "./LinearizabilitySearch.ts"

/**
 * Maximum number of states that one linearizability search may remember. Each search checks that
 * the contradiction remains without some operations. If it hits the limit, those operations stay.
 */
const CONFIGURATIONS_LIMIT = 50_000

/**
 * Maximum number of times that Ddmin.ts halves the size of the groups of operations that it tries
 * to omit. This is enough to reach single operations in any history that fits into memory.
 */
const HALVINGS = 50

/** Operations that contradict each other. */
export interface Contradiction<Request, Answer> {
  /** The operations that contradict each other, in the order of their calls. */
  readonly operations: ReadonlyArray<Operation<Request, Answer>>
  /**
   * Number of other operations on the same key that were called before the last response in
   * `operations`.
   */
  readonly others: number
}

/**
 * Reduces `operations` to as few as possible that still contradict each other. All of them must be
 * on one key, and they must not be linearizable.
 *
 * ```ts
 * const verdict = LinearizabilitySearch.check(operations, specification)
 * if (verdict._tag === "Violation") {
 *   const { operations: few } = Contradiction.smallest(verdict.operations, specification)
 * }
 * ```
 */
export const smallest = <Request, Answer>(
  operations: ReadonlyArray<Operation<Request, Answer>>,
  specification: Specification<Request, Answer>
): Contradiction<Request, Answer> => {
  const begun = shortest(operations, specification)
  const certain = begun.filter(({ returnedAt }) => returnedAt !== undefined)
  const open = begun.filter(({ returnedAt }) => returnedAt === undefined)
  const kept = Ddmin.ddmin(certain, HALVINGS, (kept) => {
    const keeps = new Set(kept)
    const possible = [...certain.filter((each) => !keeps.has(each)), ...open]
    const problem = { certain: kept, possible }
    return Search.search(problem, specification, CONFIGURATIONS_LIMIT) === "violation"
  })
  return { operations: kept, others: begun.length - kept.length }
}

/**
 * The history up to the first response that cannot be explained. Later operations cannot make the
 * history linearizable again.
 */
const shortest = <Request, Answer>(
  operations: ReadonlyArray<Operation<Request, Answer>>,
  specification: Specification<Request, Answer>
): ReadonlyArray<Operation<Request, Answer>> => {
  const byCall = [...operations].sort((one, other) => one.calledAt - other.calledAt)
  const returns = byCall
    .flatMap(({ returnedAt }) => returnedAt === undefined ? [] : [returnedAt])
    .sort((one, other) => one - other)
  let [fine, bad] = [-1, returns.length - 1]
  while (fine + 1 < bad) {
    const middle = (fine + bad) >> 1
    const problem = { certain: until(byCall, returns[middle]!), possible: [] }
    const result = Search.search(problem, specification, Search.CONFIGURATIONS_LIMIT)
    if (result === "violation") bad = middle
    else fine = middle
  }
  return until(byCall, returns[bad] ?? Number.POSITIVE_INFINITY)
}

/**
 * The history as it was known at `instant`: later calls are missing, and later answers are unknown.
 */
const until = <Request, Answer>(
  operations: ReadonlyArray<Operation<Request, Answer>>,
  instant: number
): ReadonlyArray<Operation<Request, Answer>> =>
  operations
    .filter(({ calledAt }) => calledAt <= instant)
    .map((each) =>
      each.returnedAt === undefined || each.returnedAt <= instant
        ? each
        : { ...each, returnedAt: undefined, answer: undefined }
    )

/** Functions that convert the parts of an operation to text. */
export interface Words<Request, Answer> {
  readonly request: (request: Request) => string
  readonly answer: (answer: Answer) => string
  readonly instant: (instant: number) => string
}

/**
 * Describes a contradiction: a heading that says what is wrong, and a line for each operation.
 *
 * ```ts
 * const found = Contradiction.smallest(operations, specification)
 * const text = Contradiction.describe(found, {
 *   request: (request) => request,
 *   answer: (count) => String(count),
 *   instant: (millis) => `${millis} ms`
 * })
 * ```
 */
export const describe = <Request, Answer>(
  { operations, others }: Contradiction<Request, Answer>,
  words: Words<Request, Answer>
): string => {
  const condition = others === 0
    ? ""
    : `, whatever the ${others} other operations on the key did`
  const heading = operations.length === 1
    ? `the answer of this operation is impossible${condition}:`
    : `no order of these ${operations.length} operations explains their answers${condition}:`
  const cells = operations.map(({ answer, calledAt, client, id, request, returnedAt }) => [
    `  operation ${id}`,
    `client ${client}`,
    `called ${words.instant(calledAt)}`,
    returnedAt === undefined ? "never returned" : `returned ${words.instant(returnedAt)}`,
    words.request(request),
    answer === undefined ? "" : `-> ${words.answer(answer)}`
  ])
  const widths = cells[0]!.map((_, column) => Math.max(...cells.map((row) => row[column]!.length)))
  const lines = cells.map((row) =>
    row.map((cell, column) => cell.padEnd(widths[column]!)).join("  ").trimEnd()
  )
  return [heading, ...lines].join("\n")
}
