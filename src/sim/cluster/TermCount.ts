/**
 * Counts the terms needed to elect a leader once a majority of the nodes has no more faults
 * (Liveness.ts). Terms do not count while the network drops messages. A candidate may need the vote
 * of every node in that majority, so each dropped vote may cost a term.
 */
import type { Host } from "./Host.ts"

/** An election may take this many terms, plus one term for each node. */
const TERMS_LIMIT = 6

/**
 * Additional terms for each node that is not running when the count begins. Its restart may cause
 * further elections.
 */
const RESTART_TERMS = 3

export class TermCount {
  #limit: number
  #first = 0
  #firstLossy = 0

  constructor(nodes: number) {
    this.#limit = TERMS_LIMIT + nodes
  }

  /** Begins to count. In all methods, `term` is the highest term in the cluster. */
  begin(term: number, statuses: ReadonlyArray<Host["status"]>): void {
    this.#first = term
    this.#limit += RESTART_TERMS * statuses.filter((status) => status !== "Running").length
  }

  startDropping(term: number): void {
    this.#firstLossy = term
  }

  stopDropping(term: number): void {
    this.#first += term - this.#firstLossy
  }

  count(term: number): number {
    return term - this.#first
  }

  isTooMany(term: number): boolean {
    return this.count(term) > this.#limit
  }
}
