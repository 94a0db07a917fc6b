/**
 * What a blocking command, such as BLPOP, waits for. The command itself never waits: if it finds
 * nothing, it changes nothing and replies nil, as it must in a transaction or a script. The node
 * that received it runs it when there is something to find (access/waiters/Waiters.ts).
 */
import * as Integer from "../../base/bytes/Integer.ts"
import * as LongDouble from "../../base/bytes/LongDouble.ts"
import type { Words } from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import type { Database } from "../store/Database.ts"
import type { ValueType } from "../values/Value.ts"

export interface Wait {
  /** `Infinity` if the request waits for ever. */
  readonly timeoutMillis: number
  /** The keys that it waits for: the source of BLMOVE, but not its destination. */
  readonly keys: ReadonlyArray<Key>
  /**
   * Names what it waits for in a key, such as "list" or "group workers". Requests with the same
   * `queue` have the same `available`, and are served in the order of their arrival.
   */
  readonly queue: string
  /**
   * How many items of the key the command could return now; `Infinity` if the wait must end with an
   * error. Must be quick and have no side effects. It must be 0 exactly if the command would find
   * nothing in the key, or if `typeCode` excludes the key.
   */
  readonly available: (store: Database, key: Key) => number
  /** Keys of other types are an error for a new request, and ignored by one that waits already. */
  readonly typeCode?: number
  /** For a request that waits already: the error to reply in place of that of the command. */
  readonly errorIn?: (store: Database) => string | undefined
  /** The most items that the request takes away from others. 0 if it only reads. */
  readonly takes: number
  /** Whether a write runs once even if nothing is available, so that it can be refused. */
  readonly runsAtOnce?: boolean
  /**
   * For a read: the request with everything replaced that refers to the time of its arrival, such
   * as the id `$` of XREAD. It is called once, and the result waits in place of the request.
   */
  readonly pinned?: (store: Database) => Words
}

/**
 * Undefined if the request does not wait: because it lacks the option BLOCK, or because an argument
 * is invalid, which the command then reports like any other.
 */
export type Waits = (words: Words) => Wait | undefined

/** The wait of a command that pops up to `takes` items from the first key that has any. */
export const forItems = (
  { code, name }: Pick<ValueType, "code" | "name">,
  keys: ReadonlyArray<Key>,
  timeoutMillis: number,
  takes = 1
): Wait => ({
  timeoutMillis,
  keys,
  queue: name,
  typeCode: code,
  takes,
  available: (store, key) => {
    const record = store.find(key)
    return record?.type.code === code ? record.items : 0
  }
})

const NEGATIVE = "ERR timeout is negative"

/** Redis keeps a timeout in a signed integer of 64 bits, where a greater one turns negative. */
const OVERFLOW_MILLIS = 2n ** 63n

const checked = (millis: Integer.Integer): number | string =>
  millis < 0 || millis >= OVERFLOW_MILLIS ? NEGATIVE : Number(millis) || Infinity

/** Parses a timeout in seconds. Returns `Wait.timeoutMillis`, or the error to reply. */
export const timeoutOfSeconds = (word: Uint8Array): number | string => {
  const seconds = LongDouble.parse(word)
  if (seconds === undefined) return "ERR timeout is not a float or out of range"
  if (LongDouble.isInfinite(seconds)) return NEGATIVE
  // Shifting rounds down, so shifting the opposite rounds up.
  return checked(-(-1000n * seconds.significand << BigInt(seconds.exponent)))
}

/** Like `timeoutOfSeconds`, for a timeout in milliseconds, as of XREAD BLOCK. */
export const timeoutOfMillis = (word: Uint8Array): number | string => {
  const millis = Integer.parse(word)
  return millis === undefined ? "ERR timeout is not an integer or out of range" : checked(millis)
}
