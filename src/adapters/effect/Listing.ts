/**
 * Keeps an in-memory copy of a collection's entries, so that an adapter such as RunnerStore.ts need
 * not scan all keys of the cache. To update the copy, it reads only the new changes.
 */
import { Effect, Semaphore, Stream } from "effect"
import type * as RaftCache from "../../cache/Api.ts"
import * as CacheError from "../../cache/CacheError.ts"
import type { Change } from "../../cache/keys/Keys.ts"

export type Request<A> = Effect.Effect<
  A,
  RaftCache.ReadError | RaftCache.Undecodable,
  RaftCache.RaftCache
>

/** Receives the changes of a collection. After `clear`, all entries follow in no order. */
export interface Copy<V> {
  readonly set: (key: string, value: V) => void
  readonly delete: (key: string) => void
  readonly clear: () => void
}

/** Returns an effect that applies all writes that were acknowledged before it to the copy. */
export const follow = <V>(collection: RaftCache.Collection<V>, copy: Copy<V>): Request<void> => {
  let position: string | 0 = 0
  /** Applies a change. Returns whether more changes follow. */
  const apply = (change: Change<V>): boolean => {
    if (change._tag === "Reset") copy.clear()
    else if (change._tag === "Set") copy.set(change.key, change.value)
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
  return Semaphore.makeUnsafe(1).withPermit(update)
}
