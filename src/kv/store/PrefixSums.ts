/** Sums up the keys by prefix, for `raftcache keys`. This counts as no use of a key. */
import type { Key } from "../../contract/Key.ts"
import { PLACES } from "../values/HashOrderedMap.ts"
import * as Eviction from "./Eviction.ts"
import type { Store } from "./Store.ts"

const KEYS_PER_PAGE = 500

/** A colon after more bytes than this ends no prefix, which bounds the size of a page. */
const PART_LIMIT_BYTES = 128

/** A page also ends when it has decoded names of this total size. */
const NAMES_LIMIT_BYTES = 256 * 1024

type Sum = [count: number, bytes: number, evictableBytes: number]

/**
 * Groups the next keys with `prefix` by their names up to the next colon. Keys without one count
 * under `prefix` itself. A cursor is a database times `PLACES` plus a hash, and 0 at both ends.
 */
export const page = (store: Store, cursor: number, prefix: Key) => {
  const database = Math.floor(cursor / PLACES)
  const [current, following] = store.databases.filter(({ number }) => number >= database)
  const sums = new Map<string, Sum>()
  if (current?.number !== database) return { database, next: (current?.number ?? 0) * PLACES, sums }
  let namesBytes = 0
  const place = current.keys.withPrefix(prefix, cursor % PLACES, KEYS_PER_PAGE, (record) => {
    const [{ name }, bytes] = [record, store.sizeOf(record)]
    const colon = name.slice(prefix.length, prefix.length + PART_LIMIT_BYTES).indexOf(":")
    const group = name.slice(0, prefix.length + colon + 1)
    const sum = sums.getOrInsert(group, [0, 0, 0])
    sum[0]++
    sum[1] += bytes
    if (Eviction.mayEvict(store, current, record)) sum[2] += bytes
    return (namesBytes += name.length) < NAMES_LIMIT_BYTES
  })
  const next = place > 0 ? database * PLACES + place : (following?.number ?? 0) * PLACES
  return { database, next, sums }
}
