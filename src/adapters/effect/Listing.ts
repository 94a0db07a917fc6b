/**
 * Keeps an in-memory copy of a collection's entries, so that an adapter such as RunnerStore.ts need
 * not scan all keys of the cache. To update the copy, it reads only the new changes.
 */
import { Effect, Semaphore, Stream } from "effect"
import type * as RaftCache from "../../cache/Api.js"
import * as CacheError from "../../cache/CacheError.js"
import type { Change } from "../../cache/Keys.js"

export type Request<A> = Effect.Effect<
  A,
  RaftCache.ReadError | RaftCache.Undecodable,
  RaftCache.RaftCache
>

/** Receives the changes of a collection. After `clear`, all entries follow in no order. */
export interface Copy<V> {
  readonly set: (key: string, value: V, revision: number) => void
  readonly delete: (key: string) => void
  readonly clear: () => void
}

export interface Follower {
  /** Applies all writes that were acknowledged before to the copy. */
  readonly update: Request<void>
}

export const follow = <V>(collection: RaftCache.Collection<V>, copy: Copy<V>): Follower => {
  let position: string | 0 = 0
  /** Applies a change. Returns whether more changes follow. */
  const apply = (change: Change<V>): boolean => {
    if (change._tag === "Reset") copy.clear()
    else if (change._tag === "Set") copy.set(change.key, change.value, change.revision)
    else if (change._tag === "Removed") copy.delete(change.key)
    else position = change.position
    return change._tag !== "Synced"
  }
  // The changes end when the node is closed. The copy is then not up to date.
  const changes = Stream.concat(
    Stream.suspend(() => collection.changes({ after: position })),
    Stream.failSync(() => CacheError.unavailable({ reason: "Stopping" }))
  )
  const update = Stream.runForEachWhile(changes, (change) => Effect.sync(() => apply(change)))
  return {
    update: Semaphore.makeUnsafe(1).withPermit(update)
  }
}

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
}

/** Lists the entries of a collection. `summarize` returns the part of a value that is listed. */
export const make = <V, A>(
  collection: RaftCache.Collection<V>,
  summarize: (value: V) => A
): Listing<A> => {
  const listed = new Map<string, Listed<A>>()
  let hasOrder = true
  const { update } = follow(collection, {
    set: (key, value, revision) => {
      // Delete the entry first: otherwise it would keep its old position in the map.
      listed.delete(key)
      listed.set(key, { summary: summarize(value), revision })
    },
    delete: (key) => listed.delete(key),
    clear: () => {
      listed.clear()
      hasOrder = false
    }
  })
  const inOrder = () => {
    if (hasOrder) return listed
    const entries = [...listed].sort(([, one], [, other]) => one.revision - other.revision)
    listed.clear()
    for (const [key, entry] of entries) listed.set(key, entry)
    hasOrder = true
    return listed
  }
  return { entries: Effect.map(update, inOrder) }
}
