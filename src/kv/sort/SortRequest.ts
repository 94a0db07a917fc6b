/** The options of SORT and SORT_RO, and the values that their patterns refer to. */
import * as Integer from "../../base/bytes/Integer.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Words } from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import { keyAt, matches } from "../../contract/Words.ts"
import type { Context } from "../commands/DataCommand.ts"
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../commands/DataCommand.ts"
import type { KeyRecord } from "../store/KeyRecord.ts"
import { Hash } from "../types/hash/Hash.ts"
import { strings } from "../types/string/Strings.ts"

/** `prefix*suffix` names a string for each element, and `prefix*suffix->field` a hash field. */
interface Reference {
  readonly prefix: string
  readonly suffix: string
  readonly field: string | undefined
}

/** `#` stands for the element itself. Any other pattern without `*` stands for nothing. */
export type Pattern = Reference | "Element" | "Nothing"

export interface Request {
  /** What the elements are compared by. "Nothing" leaves them in their order. */
  by: Pattern
  /** What the result has for each element. */
  readonly gets: Array<Pattern>
  /** Total length of all patterns. */
  patternBytes: number
  offset: number
  count: number
  isDescending: boolean
  isAlpha: boolean
  destination: Key | undefined
}

const textOf = (word: Uint8Array): string => Latin1.decode(word, 0, word.length)

const referenceOf = (word: Uint8Array): Reference | "Nothing" => {
  const text = textOf(word)
  const star = text.indexOf("*")
  if (star < 0) return "Nothing"
  const arrow = text.indexOf("->", star)
  const field = arrow < 0 ? "" : text.slice(arrow + 2)
  return {
    prefix: text.slice(0, star),
    suffix: text.slice(star + 1, field === "" ? undefined : arrow),
    field: field || undefined
  }
}

/** Returns the error to reply if an option is invalid. */
export const parse = (words: Words, mayStore: boolean): Request | string => {
  const request: Request = {
    by: "Element",
    gets: [],
    patternBytes: 0,
    offset: 0,
    count: Infinity,
    isDescending: false,
    isAlpha: false,
    destination: undefined
  }
  for (let at = 2; at < words.length; at++) {
    const [word, left] = [words[at]!, words.length - at - 1]
    if (matches(word, "asc")) request.isDescending = false
    else if (matches(word, "desc")) request.isDescending = true
    else if (matches(word, "alpha")) request.isAlpha = true
    else if (left >= 2 && matches(word, "limit")) {
      const [offset, count] = [Integer.parse(words[++at]!), Integer.parse(words[++at]!)]
      if (offset === undefined || count === undefined) return NOT_AN_INTEGER
      request.offset = Math.max(0, Number(offset))
      request.count = count < 0 ? Infinity : Number(count)
    } else if (left >= 1 && mayStore && matches(word, "store")) {
      request.destination = keyAt(words, ++at)
    } else if (left >= 1 && matches(word, "by")) {
      request.patternBytes += words[++at]!.length
      // As in Redis, no later BY turns the sorting on again.
      if (request.by !== "Nothing") request.by = referenceOf(words[at]!)
    } else if (left >= 1 && matches(word, "get")) {
      request.patternBytes += words[++at]!.length
      request.gets.push(matches(words[at]!, "#") ? "Element" : referenceOf(words[at]!))
    } else return SYNTAX_ERROR
  }
  if (request.gets.length === 0) request.gets.push("Element")
  return request
}

export type Find = (context: Context, key: Key) => KeyRecord | undefined

/** For a second pass, which counts neither accesses nor work. */
export const peek: Find = ({ store }, key) => store.find(key)

/** Undefined if the key or field does not exist, or if the key has another type. */
export const valueFor = (
  pattern: Pattern,
  element: Uint8Array,
  context: Context,
  find: Find
): Uint8Array | undefined => {
  if (typeof pattern === "string") return pattern === "Element" ? element : undefined
  const { field, prefix, suffix } = pattern
  const key = prefix + textOf(element) + suffix as Key
  const record = find(context, key)
  if (record === undefined) return undefined
  if (field === undefined) {
    return record.type === strings ? context.store.get(key, record)!.value as Uint8Array : undefined
  }
  const value = context.store.valueOf(record)
  return value instanceof Hash ? value.get(field) : undefined
}
