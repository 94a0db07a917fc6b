/** The arguments of XREAD and XREADGROUP. */
import type { Words } from "../../../../contract/Command.ts"
import type { Key } from "../../../../contract/Key.ts"
import * as Levels from "../../../../contract/Levels.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type { Context } from "../../../commands/DataCommand.ts"
import { NOT_AN_INTEGER, quotableAtEnd, SYNTAX_ERROR } from "../../../commands/DataCommand.ts"
import { timeoutOfMillis } from "../../../commands/Wait.ts"
import type { Id } from "../StreamId.ts"
import * as StreamId from "../StreamId.ts"
import {
  countOf,
  INVALID_ID,
  NAME_TOO_LONG,
  NAMED_LIMIT,
  nameOf,
  TOO_MANY_STREAMS
} from "./StreamAccess.ts"

export interface Source {
  readonly key: Key
  /**
   * The id after which to read, `undefined` for "$" or ">", or the error to reply. As in Redis, an
   * error of this key or an earlier one goes first.
   */
  readonly after: Id | undefined | string
  /** Whether only the last entry is wanted, by the id "+". */
  readonly isLast: boolean
}

export interface ReadRequest {
  readonly sources: ReadonlyArray<Source>
  /** The most entries of each stream. */
  readonly count: number
  /** Undefined without BLOCK. */
  readonly timeoutMillis: number | undefined
  /** The fields below are those of XREADGROUP. */
  readonly group: string
  readonly consumer: string
  readonly needsAcknowledgement: boolean
}

const afterOf = (word: Uint8Array, isOfGroup: boolean): Source["after"] => {
  if (matches(word, isOfGroup ? ">" : "$")) return undefined
  if (matches(word, "$")) {
    return "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the " +
      "history of this consumer by specifying a proper ID, or use the > ID to get new messages. " +
      "The $ ID would just return an empty result set."
  }
  if (matches(word, ">")) {
    return "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> " +
      "<consumer> option."
  }
  const id = StreamId.parse(word) ?? INVALID_ID
  // Redis represents ">" by this id.
  return isOfGroup && id === StreamId.MAX ? undefined : id
}

/** `from` is the position of the first key. */
const sourcesOf = (
  words: Words,
  from: number,
  isOfGroup: boolean,
  featureLevel: number
): Array<Source> | string => {
  const length = (words.length - from) / 2
  if (!Number.isInteger(length)) {
    return "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be " +
      "specified."
  }
  if (length > NAMED_LIMIT) return TOO_MANY_STREAMS
  return Array.from({ length }, (_, at) => {
    const id = words[from + length + at]!
    const isLast = !isOfGroup && featureLevel >= Levels.NEWER_OPTIONS && matches(id, "+")
    const after = isLast ? StreamId.MIN : afterOf(id, isOfGroup)
    return { key: keyAt(words, from + at), after, isLast }
  })
}

const onlyOfGroup = (option: string): string =>
  `ERR The ${option} option is only supported by XREADGROUP. You called XREAD instead.`

/** Where the search for STREAMS begins that finds the keys of XREADGROUP (KeyPositions.ts). */
const KEYWORD_INDEX = 4

/** Returns the parser of XREADGROUP or of XREAD. */
export const parser =
  (isOfGroup: boolean) =>
  (words: Words, context?: Pick<Context, "featureLevel" | "isScripted">): ReadRequest | string => {
    let [count, needsAcknowledgement] = [Infinity, true]
    let timeoutMillis: number | undefined
    let names: Words | undefined
    let at = 1
    for (; at + 1 >= words.length || !matches(words[at]!, "streams"); at++) {
      const [option, value] = [words[at], words[at + 1]]
      if (option === undefined) return SYNTAX_ERROR
      if (value !== undefined && matches(option, "block")) {
        if (context?.isScripted === true) {
          return `ERR ${
            quotableAtEnd(words[0]!)
          } command is not allowed with BLOCK option from scripts`
        }
        const given = timeoutOfMillis(words[++at]!)
        if (typeof given === "string") return given
        timeoutMillis = given
      } else if (value !== undefined && matches(option, "count")) {
        const given = countOf(words[++at]!)
        if (given === undefined) return NOT_AN_INTEGER
        count = given || Infinity
      } else if (at + 2 < words.length && matches(option, "group")) {
        if (!isOfGroup) return onlyOfGroup("GROUP")
        names = [words[++at]!, words[++at]!]
      } else if (matches(option, "noack")) {
        if (!isOfGroup) return onlyOfGroup("NOACK")
        needsAcknowledgement = false
      } else return SYNTAX_ERROR
    }
    const sources = sourcesOf(words, at + 1, isOfGroup, context?.featureLevel ?? Infinity)
    if (typeof sources === "string") return sources
    if (isOfGroup && names === undefined) return "ERR Missing GROUP option for XREADGROUP"
    // Permissions would be checked for other keys than those that are read.
    if (words.slice(KEYWORD_INDEX, at).some((word) => matches(word, "streams"))) {
      return "ERR a group or a consumer is named STREAMS. Put GROUP before the other options"
    }
    const [group, consumer] = names?.map(nameOf) ?? ["", ""]
    if (group === undefined || consumer === undefined) return NAME_TOO_LONG
    return { sources, count, timeoutMillis, group, consumer, needsAcknowledgement }
  }
