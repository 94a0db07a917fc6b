/**
 * When a command may cost more than `Limits.copied.one`. A plain command cannot be ended, so it
 * must run in steps, and take no longer than visiting each of its collections a few times. These
 * checks decide what is written, so they look at replicated state only.
 */
import type { Words } from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import * as Levels from "../../contract/Levels.ts"
import type { Database } from "../store/Database.ts"

export interface LargeWrite {
  readonly store: Database
  readonly words: Words
  readonly keys: ReadonlyArray<Key>
  /** The cost of the write (CommandCost.ts). */
  readonly bytes: number
}

/** `TooMuch`: the limit of one write applies. `Full`: the result may exceed the memory limit. */
export type Check = (write: LargeWrite) => "Allowed" | "TooMuch" | "Full"

/** For a command that visits one collection, and has a short reply. */
export const visiting: Check = () => "Allowed"

export const sizeOf = (store: Database, keys: ReadonlyArray<Key>): number =>
  keys.reduce((sum, key) => {
    const record = store.find(key)
    return sum + (record === undefined ? 0 : store.sizeOf(record))
  }, 0)

/** For a command whose reply has what it takes from a collection. A reply is held in memory. */
export const popping: Check = ({ bytes, keys, store }) =>
  Math.min(bytes, sizeOf(store, keys)) <= store.limits.repliedBytes ? "Allowed" : "TooMuch"

/** For a command that stores in its first key a result of the others. */
export const storing: Check = ({ bytes, keys: [, ...sources], store }) => {
  if (new Set(sources).size < sources.length) return "TooMuch"
  if (store.featureLevel >= Levels.MEASURED_RESULTS) return "Allowed"
  const { limitBytes, usedBytes } = store.shared
  const fits = limitBytes === 0 || usedBytes + Math.min(bytes, sizeOf(store, sources)) <= limitBytes
  return fits ? "Allowed" : "Full"
}
