/**
 * Part of the cache model (CacheModel.ts): what commands cost, in bytes that they read or copy.
 * Their arguments and replies do not count. By default, a command costs as much as reading the
 * values of its keys, or as visiting all keys if it names none. A command with the flag "fast"
 * costs nothing. Exceptions are listed in `costs` in KeyModel.ts and the other model files.
 */
import type { State, Value } from "./ModelState.ts"
import { descriptions, find, parse } from "./ModelState.ts"

/** The cost of a command in bytes. `words` are the arguments after its name. */
export type Cost = (state: State, words: ReadonlyArray<string>) => number

export type Costs = Readonly<Record<string, Cost>>

export const free: Cost = () => 0

/** `VISIT_BYTES` is the cost of visiting a key, `FIELD_BYTES` that of a field of a small hash. */
export const VISIT_BYTES = 256
const FIELD_BYTES = 64

/**
 * SCAN and HSCAN may visit up to `SCANNED_MORE` more items than COUNT. `SCANNED` is the default
 * COUNT.
 */
const SCANNED_MORE = 128
const SCANNED = 10

export const scannedBytes = (size: number, options: ReadonlyArray<string>): number => {
  const at = options.indexOf("count")
  const count = at < 0 ? SCANNED : Number(options[at + 1])
  // A scan with an invalid COUNT visits nothing.
  return Number.isNaN(count) ? 0 : VISIT_BYTES * Math.min(size, count + SCANNED_MORE)
}

const valueAt = (state: State, key: string): Value => find(state, key)?.value ?? ""

/** Length of the string at the key; 0 if it holds a hash. */
export const lengthAt = (state: State, key: string): number => {
  const value = valueAt(state, key)
  return typeof value === "string" ? value.length : 0
}

/** Number of fields of the hash at the key; 0 if it holds a string. */
export const fieldsAt = (state: State, key: string): number => {
  const value = valueAt(state, key)
  return typeof value === "string" ? 0 : value.size
}

/** The length of a string, or the cost of visiting every field of a hash. */
export const heldBytes = (state: State, key: string): number =>
  lengthAt(state, key) + FIELD_BYTES * fieldsAt(state, key)

export const costOf = (state: State, request: ReadonlyArray<string>, costs: Costs): number => {
  const { name, words } = parse(request)
  const own = costs[name]
  if (own !== undefined) return own(state, words)
  const { flags = ["fast"], keys: [first] = [0] } = descriptions.get(name) ?? {}
  if (flags.includes("fast")) return 0
  if (first === 0) return VISIT_BYTES * state.entries.size
  return keysOf(request).reduce((sum, key) => sum + heldBytes(state, key), 0)
}

export const keysOf = (request: ReadonlyArray<string>): ReadonlyArray<string> => {
  const [first, last, step] = descriptions.get(parse(request).name)?.keys ?? [0, 0, 0]
  return request.slice(first, last < 0 ? undefined : last + 1).filter((_, at) => at % step === 0)
}
