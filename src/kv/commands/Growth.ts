/**
 * What a write may add to the store, if that can be far more than its arguments. A full store
 * refuses writes before an entry only, so one entry of such writes could outgrow every replica.
 * These estimates decide what is written, so they look at replicated state only.
 */
import * as Levels from "../Levels.js"
import type { Database } from "../store/Database.js"
import { ofKey } from "./CommandCost.js"
import { sizeOf } from "./LargeWrites.js"
import type { LargeWrite } from "./LargeWrites.js"

export type Estimate = (write: LargeWrite) => number

/** For an edit of a string, whose cost is the string's new length. */
export const padding: Estimate = ({ bytes, keys, store }) =>
  Math.max(0, bytes - ofKey(store, keys[0]!))

/** For a command whose result is no larger than one of its keys. */
export const largestKey: Estimate = ({ keys, store }) =>
  keys.reduce((most, key) => Math.max(most, sizeOf(store, [key])), 0)

/** For a command that stores items which it visits. With a single key, it has no destination. */
export const visitedItems: Estimate = ({ bytes, keys, store }) =>
  keys.length === 1 ? 0 : Math.min(bytes, sizeOf(store, [...new Set(keys)]))

export const isLimited = ({ featureLevel, shared }: Database): boolean =>
  featureLevel >= Levels.LIMITED_GROWTH && shared.limitBytes > 0

export const fits = (store: Database, bytes: number): boolean =>
  bytes === 0 || !isLimited(store) ||
  store.shared.usedBytes + bytes <= store.shared.limitBytes + store.limits.excessBytes
