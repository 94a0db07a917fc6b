/**
 * Lets the retries of transactions take turns, because concurrent retries would conflict again. A
 * retry waits for the earlier ones that write a key which it reads, or read a key which it writes.
 * It joins the queues of all its keys at one moment, so no two retries can wait for each other.
 */
import type { Cancel } from "../../access/Access.ts"
import type { Key } from "../../contract/Key.ts"

/** Two that only read a key do not conflict, and neither do two that write it without reading. */
export type Use = "Read" | "Write" | "Both"

interface Retry {
  /** The number of its keys whose queue has an earlier group. */
  blocked: number
  readonly begin: () => void
}

/** Neighbors in the queue of a key that do not conflict. */
interface Group {
  readonly use: Use
  readonly retries: Set<Retry>
  previous: Group | undefined
  next: Group | undefined
}

export class Conflicts {
  /** The last group of each key. */
  readonly #queues = new Map<Key, Group>()

  /** Calls `begin` at the retry's turn, which may be now. The result ends the turn or the wait. */
  join(uses: Iterable<readonly [Key, Use]>, begin: () => void): Cancel {
    const retry: Retry = { blocked: 0, begin }
    const places = Array.from(uses, ([key, use]) => {
      const group = this.#lastGroup(key, use)
      group.retries.add(retry)
      if (group.previous !== undefined) retry.blocked++
      return [key, group] as const
    })
    if (retry.blocked === 0) begin()
    return () => {
      const freed = places.splice(0).flatMap(([key, group]) => this.#leave(key, group, retry))
      for (const other of freed) if (--other.blocked === 0) other.begin()
    }
  }

  #lastGroup(key: Key, use: Use): Group {
    const previous = this.#queues.get(key)
    if (previous?.use === use && use !== "Both") return previous
    const group: Group = { use, retries: new Set(), previous, next: undefined }
    if (previous !== undefined) previous.next = group
    this.#queues.set(key, group)
    return group
  }

  /** Returns the retries that have thereby become the first of this key. */
  #leave(key: Key, { next, previous, retries }: Group, retry: Retry): Array<Retry> {
    retries.delete(retry)
    if (retries.size > 0) return []
    if (previous !== undefined) previous.next = next
    if (next !== undefined) next.previous = previous
    else if (previous === undefined) this.#queues.delete(key)
    else this.#queues.set(key, previous)
    return previous === undefined ? [...next?.retries ?? []] : []
  }
}
