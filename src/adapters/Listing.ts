/**
 * Keeps an in-memory list of a collection's entries, so that an adapter such as QueueStore.ts need
 * not scan all keys of the cache. To update the list, it reads only the new changes.
 */
import { Effect, Stream } from "effect"
import type { Change } from "../cache/Keys.js"
import type * as RaftCache from "../cache/RaftCache.js"

type Request<A> = Effect.Effect<
  A,
  RaftCache.ReadError | RaftCache.Undecodable,
  RaftCache.RaftCache
>

interface Listed<A> {
  readonly summary: A
  readonly revision: number
}

export interface Listing<A> {
  /**
   * The entries that exist now, by key, in the order in which they were last written. The next use
   * of `entries` changes the returned map.
   */
  readonly entries: Request<ReadonlyMap<string, Listed<A>>>
  /** Waits for the first write of an entry since the last use of `entries`. */
  readonly nextWrite: Request<void>
}

/**
 * Lists the entries of a collection. `summarize` returns the part of a value that the list
 * contains, or undefined to leave out the entry.
 */
export const make = <V, A>(
  collection: RaftCache.Collection<V>,
  summarize: (value: V) => A | undefined
): Listing<A> => {
  const listed = new Map<string, Listed<A>>()
  let hasOrder = true
  let position: string | 0 = 0
  const sort = () => {
    const entries = [...listed].sort(([, one], [, other]) => one.revision - other.revision)
    listed.clear()
    for (const [key, entry] of entries) listed.set(key, entry)
    hasOrder = true
  }
  /** Applies a change. Returns whether more changes follow. */
  const apply = (change: Change<V>): boolean => {
    switch (change._tag) {
      case "Reset":
        listed.clear()
        hasOrder = false
        return true
      case "Set": {
        const summary = summarize(change.value)
        // Delete the entry first: otherwise it would keep its old position in the map.
        listed.delete(change.key)
        if (summary !== undefined) listed.set(change.key, { summary, revision: change.revision })
        return true
      }
      case "Removed":
        listed.delete(change.key)
        return true
      case "Synced":
        if (!hasOrder) sort()
        position = change.position
        return false
    }
  }
  const changes = Stream.suspend(() => collection.changes({ after: position }))
  const update = Stream.runForEachWhile(changes, (change) => Effect.sync(() => apply(change)))
  return {
    entries: Effect.as(Effect.unsafeMakeSemaphore(1).withPermits(1)(update), listed),
    nextWrite: Stream.runForEachWhile(changes, ({ _tag }) => Effect.succeed(_tag !== "Set"))
  }
}
