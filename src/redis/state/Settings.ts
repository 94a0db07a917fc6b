/**
 * The settings of a node, which `CONFIG` reads and changes under their Redis names. Each component
 * creates its settings with the functions here and stores their values itself; ServerSettings.ts
 * has the complete list. Each node has its own values. Decisions on which all nodes must agree,
 * such as evictions, are in the log: the leader makes them by its own settings (MemorySettings.ts).
 */
import * as Integer from "../../base/bytes/Integer.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import * as Patterns from "../../base/bytes/Pattern.ts"
import { parseBytes } from "../../base/ByteSize.ts"
import * as Steps from "../../base/Steps.ts"
import { lower, quotable } from "../../contract/Words.ts"
import { SYNTAX_ERROR } from "../../kv/commands/DataCommand.ts"
import { toMillis } from "../../live/options/Quantities.ts"

export interface Setting {
  /** The Redis name, in lower case. */
  readonly name: string
  readonly get: () => string
  /**
   * Validates a value. Returns a function that applies it, or the reason why it is invalid. Absent
   * if the setting cannot be changed.
   */
  readonly prepare?: (value: Uint8Array) => (() => void) | string
}

/** The largest value that Redis accepts for a setting without a limit of its own. */
export const INTEGER_MAX = 2n ** 63n - 1n

/** A setting that cannot be changed while the node runs. */
export const fixed = (name: string, get: () => string | number): Setting => ({
  name,
  get: () => String(get())
})

export const integer = (
  name: string,
  { max, min }: { readonly min: number; readonly max: Integer.Integer },
  get: () => number,
  set: (value: number) => void
): Setting => ({
  name,
  get: () => String(get()),
  prepare: (word) => {
    const value = Integer.parse(word)
    if (value === undefined) return "argument couldn't be parsed into an integer"
    if (value < min || value > max) {
      return `argument must be between ${min} and ${max} inclusive`
    }
    return () => set(Number(value))
  }
})

/**
 * A setting whose value is an amount of memory, such as `100mb`. `CONFIG GET` returns it in bytes.
 */
export const memory = (
  name: string,
  get: () => number,
  set: (bytes: number) => void
): Setting => ({
  name,
  get: () => String(get()),
  prepare: (word) => {
    const bytes = parseBytes(textOf(word))
    return bytes === undefined ? "argument must be a memory value" : () => set(bytes)
  }
})

/** A setting whose value is a time, such as `5s`. `CONFIG GET` returns it in milliseconds. */
export const duration = (
  name: string,
  get: () => number,
  set: (millis: number) => void
): Setting => ({
  name,
  get: () => String(get()),
  prepare: (word) => {
    const millis = toMillis(textOf(word))
    return millis > 0 ? () => set(millis) : "argument must be a time such as 60s, or milliseconds"
  }
})

/** A setting whose value is one of `values`, in upper or lower case. An error names `listed`. */
export const choice = <A extends string>(
  name: string,
  values: ReadonlyArray<A>,
  get: () => A,
  set: (value: A) => void,
  listed: ReadonlyArray<A> = values
): Setting => ({
  name,
  get,
  prepare: (word) => {
    const text = textOf(word).toLowerCase()
    const value = values.find((each) => each === text)
    return value === undefined
      ? `argument(s) must be one of the following: ${listed.join(", ")}`
      : () => set(value)
  }
})

const textOf = (word: Uint8Array): string => Latin1.decode(word, 0, word.length)

/** Maximum number of characters of an unknown name that an error quotes, as in Redis. */
const QUOTED_CHARACTERS = 128

const hasWildcard = (text: string): boolean => /[*?[]/.test(text)

type NameAndValue = readonly [name: string, value: string]

/**
 * Returns the settings whose names match any of the patterns, each once, in the order of
 * `settings`. As in Redis, a setting that was requested without wildcards is returned under the
 * name that the client wrote. Yields now and then, so that many patterns do not block the node.
 */
export function* matching(
  settings: ReadonlyArray<Setting>,
  patterns: ReadonlyArray<Uint8Array>
): Generator<undefined, ReadonlyArray<NameAndValue>, undefined> {
  const requested = new Map<Setting, string>()
  yield* Steps.over([patterns], (word) => {
    const pattern = Patterns.fromWord(word.map(lower))
    for (const setting of settings) {
      if (!requested.has(setting) && pattern.isMatch(setting.name)) {
        requested.set(setting, textOf(word))
      }
    }
    return settings.length * word.length
  })
  return settings.flatMap((setting) => {
    const found = requested.get(setting)
    if (found === undefined) return []
    return [[hasWildcard(found) ? setting.name : found, setting.get()] as const]
  })
}

const refused = (name: string, why: string): string =>
  `ERR CONFIG SET failed (possibly related to argument '${name}') - ${why}`

/**
 * Changes all given settings or none. `pairs` alternates names and values. Returns the error to
 * reply, if any. An immutable setting may be set to its current value, because tools set the values
 * that they need without checking first.
 */
export const change = (
  settings: ReadonlyArray<Setting>,
  pairs: ReadonlyArray<Uint8Array>
): string | undefined => {
  if (pairs.length % 2 !== 0) return SYNTAX_ERROR
  const wanted = new Map<Setting, Uint8Array>()
  for (let at = 0; at < pairs.length; at += 2) {
    const [word, value] = [pairs[at]!, pairs[at + 1]!]
    const shown = quotable(word, QUOTED_CHARACTERS)
    const name = textOf(word).toLowerCase()
    const setting = settings.find((each) => each.name === name)
    if (setting === undefined) {
      return `ERR Unknown option or number of arguments for CONFIG SET - '${shown}'`
    }
    if (setting.prepare === undefined && setting.get() !== textOf(value)) {
      return refused(shown, "can't set immutable config")
    }
    if (wanted.has(setting)) return refused(shown, "duplicate parameter")
    wanted.set(setting, value)
  }
  const changes: Array<() => void> = []
  for (const [{ name, prepare }, value] of wanted) {
    const prepared = prepare?.(value)
    if (typeof prepared === "string") return refused(name, prepared)
    if (prepared !== undefined) changes.push(prepared)
  }
  for (const apply of changes) apply()
  return undefined
}
