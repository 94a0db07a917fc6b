/**
 * What a write may add to the store, if that can be far more than its arguments. A full store
 * refuses writes before an entry only, so one entry of such writes could outgrow every replica.
 * These estimates decide what is written, so they look at replicated state only.
 */
import * as Levels from "../../contract/Levels.ts"
import type { Database } from "../store/Database.ts"
import { ofKey } from "./CommandCost.ts"
import type { LargeWrite } from "./LargeWrites.ts"
import { sizeOf } from "./LargeWrites.ts"

export type Estimate = (write: LargeWrite) => number

/** For an edit of a string. It costs the new length, or the added bytes if it needs no copy. */
export const padding: Estimate = ({ bytes, keys: [key], store }) =>
  store.edited.extends(key!, store.featureLevel) ? bytes : Math.max(0, bytes - ofKey(store, key!))

/** For a command whose result is no larger than one of the keys from `from` up to before `to`. */
export const largestKey = (from: number, to?: number): Estimate => ({ keys, store }) =>
  (store.featureLevel < Levels.MEASURED_RESULTS ? keys : keys.slice(from, to))
    .reduce((most, key) => Math.max(most, sizeOf(store, [key])), 0)

/**
 * For a command that stores some of the items which it visits. With a single key, it has no
 * destination. The result may be far smaller, so the command must measure it (`outgrows`).
 */
export const visitedItems: Estimate = ({ bytes, keys, store }) =>
  keys.length === 1 ? 0 : Math.min(bytes, sizeOf(store, [...new Set(keys)]))

/** Whether a command runs even if its estimate does not fit, and is refused by its result. */
export const isMeasured = ({ featureLevel }: Database, estimate: Estimate | undefined): boolean =>
  estimate === visitedItems && featureLevel >= Levels.MEASURED_RESULTS

export interface Room {
  /** The largest result that the current command may store. */
  readonly resultBytes: number
}

/** Whether a result of this size must be refused. Ask while it is built, to build no more. */
export const outgrows = (
  { budget }: { readonly budget?: Room | undefined },
  sizeBytes: number
): boolean => budget !== undefined && sizeBytes > budget.resultBytes

export const isLimited = ({ featureLevel, shared }: Database): boolean =>
  featureLevel >= Levels.LIMITED_GROWTH && shared.limitBytes > 0

/** What a store with a limit can still take. */
export const roomOf = ({ limits, shared }: Database): number =>
  Math.max(0, shared.limitBytes + limits.excessBytes - shared.usedBytes)

export const fits = (store: Database, bytes: number): boolean =>
  !isLimited(store) || bytes <= roomOf(store)
