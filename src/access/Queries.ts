/** Answers the queries of Access.ts from a store, once the node has granted the read. */
import type * as Key from "../kv/Key.js"
import type { Store } from "../kv/store/Store.js"
import { isString, typeOf } from "../kv/types/Types.js"
import type { Fetch, Fetched, Found, Scan, Scanned } from "./Access.js"

/** Number of keys that one page of a scan looks at. */
const PAGE = 500

/** Reads a key, which counts as a use for eviction. */
export const use = (store: Store, key: Key.Key): Found | undefined => {
  const stored = store.read(key)
  if (stored === undefined) return undefined
  return isString(stored.value) ? stored as Found : { ...stored, value: typeOf(stored.value).name }
}

const peek = (store: Store, key: Key.Key): Found | undefined => {
  const record = store.find(key)
  return record &&
    { value: record.type.name, revision: record.revision, expiresAtMillis: record.expiresAtMillis }
}

export const fetch = (store: Store, { keys, lease, purpose }: Fetch): Fetched => ({
  found: keys.map((key) => purpose === "Peek" ? peek(store, key) : use(store, key)),
  timeMillis: Math.max(store.timeMillis, store.overdue.nowMillis),
  isHeld: lease === undefined || store.leases.isHeld(lease.name, lease.token)
})

/** Counts the hits and misses of a fetch. Apart from `fetch`, because that may be repeated. */
export const count = ({ lookups }: Store, { purpose }: Fetch, { found }: Fetched): void => {
  if (purpose === "Lookup") { for (const each of found) lookups.countUnlogged(each !== undefined) }
}

export const scan = (store: Store, { cursor, prefix }: Scan): Scanned => {
  const { found, next } = store.keys.scan(cursor, PAGE)
  const matching = found.filter(({ held, name }) =>
    name.startsWith(prefix) && !store.isExpired(held)
  )
  return { next, found: matching.map(({ held, name }) => ({ key: name, revision: held.revision })) }
}
