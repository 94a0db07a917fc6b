/**
 * The cost of a command besides reading its arguments and writing its reply: how many bytes of the
 * store it reads or copies. Commands that cost too much for one log entry are refused
 * (EntryBudget.ts). All replicas must refuse the same commands, so the cost depends only on the
 * arguments and on the store's contents, never on time.
 *
 * By default a command costs as much as reading everything that its keys hold, or as visiting all
 * keys if it names none. A command flagged "fast" has no such cost: as in Redis, the flag means
 * that it takes the same time whatever the keys hold.
 */
import * as LongDouble from "../../base/bytes/LongDouble.ts"
import { VISIT_BYTES } from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import * as Key from "../../contract/Key.ts"
import type { KeyPositions } from "../../contract/KeyPositions.ts"
import { indexesOf, namesKeys } from "../../contract/KeyPositions.ts"
import * as Levels from "../../contract/Levels.ts"
import type { Database } from "../store/Database.ts"

export type CommandCost = (words: Words, store: Database) => number

/** The cost of a command that is not flagged "fast", but reads little. */
export const little: CommandCost = () => 0

export const allKeys: CommandCost = (_, { keys }) => keys.size * VISIT_BYTES

/** The cost of reading the key's value; 0 if the key does not exist. */
export const ofKey = (store: Database, key: Key.Key): number => store.find(key)?.workBytes ?? 0

/** The cost of reading the values of all keys at these positions of the arguments. */
export const ofKeys = (positions: KeyPositions): CommandCost => (words, store) =>
  indexesOf(positions, words).reduce((sum, at) => sum + ofKey(store, Key.fromBytes(words[at]!)), 0)

/** A sum of floating-point numbers with this many digits together has no cost. */
export const FREE_DIGITS = 1_000

/** Each further digit costs as much as reading this many bytes. */
export const DIGIT_BYTES = 32

/** The cost of adding the floating-point number `by` to a value. */
export const ofSum = (store: Database, value: Uint8Array | undefined, by: Uint8Array): number => {
  if (store.featureLevel < Levels.COUNTED_DIGITS) return 0
  const digits = (value === undefined ? 0 : LongDouble.digitsIn(value)) + LongDouble.digitsIn(by)
  return Math.max(0, digits - FREE_DIGITS) * DIGIT_BYTES
}

/**
 * The cost function for a command that defines none. Undefined for a command flagged "fast", whose
 * cost is always 0.
 */
export const byDefault = (
  flags: ReadonlyArray<string>,
  positions: KeyPositions
): CommandCost | undefined => {
  if (flags.includes("fast")) return undefined
  return namesKeys(positions) ? ofKeys(positions) : allKeys
}
