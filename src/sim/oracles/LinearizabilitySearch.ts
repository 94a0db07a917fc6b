/**
 * Checks whether a history is linearizable, given only what the clients observed. This is Wing and
 * Gong's search (1993) for an order of the operations that explains every answer, with Lowe's
 * memoisation (2017). It is needed for real clusters. The log of a simulated cluster is known, so
 * HistoryChecker.ts needs no search.
 *
 * Each key is searched separately (Herlihy and Wing's locality, Horn and Kroening's
 * P-compositionality). A search state must say which operations on the key have taken effect.
 * Lowe's algorithm stores one bit for each operation, and removes the operations from a linked
 * list. Here, operations are numbered in the order of their calls, and a state says, for example,
 * "all up to 90, except 87 and 89". Each client has at most one pending call, so the exceptions are
 * few. 200,000 operations on one key fit into memory, and backtracking costs nothing.
 *
 * An operation that never returned may take effect at any time after its call, or never. At each
 * step, the search tries such operations last. Suppose that such an operation A and the next
 * operation B lead to the same state as B alone. Then the search abandons the order with A, because
 * it cannot explain more answers than the order without A.
 */
import type { Operation, Problem, Specification } from "./Linearization.ts"
import * as Linearization from "./Linearization.ts"

export type { Operation, Problem, Specification, State } from "./Linearization.ts"

/** The result of a search. */
export type Verdict<Request, Answer> =
  | { readonly _tag: "Linearizable" }
  | {
    readonly _tag: "Violation"
    readonly key: string
    /** All operations on the key. */
    readonly operations: ReadonlyArray<Operation<Request, Answer>>
  }
  /**
   * The search of this key has reached its limit, so the history may or may not be linearizable.
   */
  | { readonly _tag: "Undecided"; readonly key: string }

/**
 * Maximum number of search states that are remembered for one key. This many take a few hundred
 * megabytes.
 */
export const CONFIGURATIONS_LIMIT = 2_000_000

/**
 * Checks whether the operations are linearizable, key by key. A `Violation` on any key takes
 * precedence over `Undecided`, which names the first key whose search reached `limit`. The
 * operations may be in any order. Two operations count as concurrent if one returned at the same
 * instant at which the other was called.
 *
 * ```ts
 * const verdict = LinearizabilitySearch.check<"increment", number>(operations, {
 *   initial: 0,
 *   keyOf: () => "counter",
 *   step: (count, _, answer) => {
 *     const next = Number(count) + 1
 *     return answer === undefined || answer === next ? next : undefined
 *   },
 *   changesNothing: () => false
 * })
 * ```
 */
export const check = <Request, Answer>(
  operations: ReadonlyArray<Operation<Request, Answer>>,
  specification: Specification<Request, Answer>,
  limit = CONFIGURATIONS_LIMIT
): Verdict<Request, Answer> => {
  let undecided: string | undefined
  for (const [key, ofKey] of byKey(operations, specification)) {
    const result = search({ certain: ofKey, possible: [] }, specification, limit)
    if (result === "violation") return { _tag: "Violation", key, operations: ofKey }
    if (result === "undecided") undecided ??= key
  }
  return undecided === undefined
    ? { _tag: "Linearizable" }
    : { _tag: "Undecided", key: undecided }
}

const byKey = <Request, Answer>(
  operations: ReadonlyArray<Operation<Request, Answer>>,
  { keyOf }: Specification<Request, Answer>
): ReadonlyMap<string, ReadonlyArray<Operation<Request, Answer>>> =>
  Map.groupBy(operations, ({ request }) => keyOf(request))

/**
 * Whether the operations, which must be on one key, can be put into an order that explains all
 * their answers.
 *
 * ```ts
 * const problem = { certain: operations, possible: [] }
 * const result = LinearizabilitySearch.search(problem, specification, 10_000)
 * ```
 */
export const search = <Request, Answer>(
  problem: Problem<Request, Answer>,
  specification: Specification<Request, Answer>,
  limit: number
): "linearizable" | "violation" | "undecided" => {
  const tree = new Linearization.Tree(problem, specification)
  const seen = new Set<string>()
  const path: Array<Linearization.Frame> = [tree.root()]
  while (path.length > 0) {
    const frame = path[path.length - 1]!
    if (tree.isComplete(frame)) return "linearizable"
    const next = tree.next(frame)
    if (next === undefined) {
      path.pop()
      continue
    }
    // `without` is set if the last step was an optional operation: one that need not take effect.
    // To save memory, `seen` omits the state after the first of consecutive optional operations. At
    // worst, the search repeats some work.
    if (next.without === undefined || frame.without !== undefined) {
      const name = tree.name(next)
      if (seen.has(name)) continue
      if (seen.size >= limit) return "undecided"
      seen.add(name)
    }
    path.push(tree.frame(next))
  }
  return "violation"
}
