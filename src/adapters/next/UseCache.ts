/** The option `cacheHandlers` of Next.js, for `"use cache"`. */
import type { Ticket } from "../../api/ManualCache.ts"
import type { Connection } from "./Connection.ts"
import { graceOf } from "./Incremental.ts"
import type { UseCacheEntry, UseCacheHandler } from "./Internals.ts"
import type { Store } from "./Store.ts"

/** For how long a ticket waits for its `set`. Next.js gives a computation 50 s. */
const TICKET_MILLIS = 60_000

/** A `revalidate` that always lies in the past. */
const STALE = -1

const streamOf = (bytes: Uint8Array): ReadableStream<Uint8Array> =>
  new ReadableStream({
    start: (into) => {
      // A reader may detach the memory, which a short Buffer shares with others.
      into.enqueue(new Uint8Array(bytes))
      into.close()
    }
  })

export const make = (connection: Connection, isCaching: () => boolean): UseCacheHandler => {
  /** One handler serves all requests. Each ticket of a key suits any of its computations. */
  const tickets = new Map<string, Array<Ticket>>()
  const take = (key: string, wanted?: Ticket): Ticket | undefined => {
    const all = tickets.get(key) ?? []
    const at = wanted === undefined ? all.length - 1 : all.indexOf(wanted)
    const [ticket] = at < 0 ? [] : all.splice(at, 1)
    if (all.length === 0) tickets.delete(key)
    return ticket
  }
  const save = async (store: Store, key: string, entry: UseCacheEntry): Promise<void> => {
    const { tags, timestamp: beganMillis, value, ...about } = entry
    // Until `set` has ended, a later render can join this computation without asking the handler.
    const startTime = store.startTimes.of(beganMillis, tags)
    store.startTimes.share(startTime, tags)
    const bytes = new Uint8Array(await new Response(value).arrayBuffer())
    store.startTimes.share(startTime, tags)
    // So `set` does not wait for the cluster. A `get` meanwhile waits for the ticket.
    void store.save(`use:${key}`, {
      beganMillis,
      tags,
      about: { ...about, timestamp: beganMillis },
      fields: { bytes },
      freshMillis: 1_000 * about.revalidate,
      usableMillis: 1_000 * about.expire
    }, take(key))
  }
  return {
    get: async (key, softTags) => {
      const wanted = { tags: softTags, needsFresh: isCaching() }
      const store = await connection.storeSoon()
      const { entry, isStale, ticket } = await store?.lookUp(`use:${key}`, wanted) ?? {}
      if (ticket !== undefined) {
        tickets.set(key, [...tickets.get(key) ?? [], ticket])
        setTimeout(() => take(key, ticket), TICKET_MILLIS).unref()
      }
      if (entry === undefined) return undefined
      const stale = ticket === undefined
        ? { timestamp: store!.startTimes.now() }
        : { revalidate: STALE }
      const value = streamOf(entry.fields!["bytes"] as Uint8Array)
      return { ...entry.about, ...isStale && stale, tags: entry.tags, value } as UseCacheEntry
    },
    set: async (key, pending) => {
      try {
        const entry = await pending
        if (connection.store === undefined) await entry.value.cancel()
        else await save(connection.store, key, entry)
      } catch {
        // The computation has failed, which Next.js reports itself.
        take(key)?.release()
      }
    },
    refreshTags: async () => {},
    getExpiration: async () => Infinity,
    updateTags: (tags, durations) => connection.invalidate(tags, graceOf(durations))
  }
}
