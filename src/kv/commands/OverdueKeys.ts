/**
 * Tells whether a read would meet an overdue key or hash field (store/Overdue.ts), before the read
 * has written a part of its reply or counted a miss.
 */
import { WORDS_AT_ONCE } from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import type { KeyPositions } from "../../contract/KeyPositions.ts"
import { indexesOf, namesAllKeys } from "../../contract/KeyPositions.ts"
import { keyAt } from "../../contract/Words.ts"
import type { Database } from "../store/Database.ts"

/** Whether anything in the store may be overdue. Takes constant time. */
export const exist = (store: Database, nowMillis = 0): boolean =>
  nowMillis > store.timeMillis && store.shared.nextExpiryMillis <= nowMillis

/** Makes the read that is running (`Overdue.hide`) count as one that may meet any key. */
export const meetAll = (store: Database): void => {
  if (exist(store, store.shared.overdue.nowMillis)) store.shared.overdue.wasMet = true
}

/**
 * Makes the read that is running meet what the request `words`, with its keys at these positions,
 * will meet. A request that does not name its keys, such as SCAN, or names too many to look up at
 * once, may meet any key.
 */
export const meet = (store: Database, positions: KeyPositions, words: Words): void => {
  if (!exist(store, store.shared.overdue.nowMillis)) return
  const indexes = indexesOf(positions, words)
  if (!namesAllKeys(positions, words) || indexes.length > WORDS_AT_ONCE) return meetAll(store)
  for (const at of indexes) store.find(keyAt(words, at))
}
