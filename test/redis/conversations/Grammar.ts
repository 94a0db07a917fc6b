/**
 * The parts of random requests: few keys, so that commands use the same keys and find wrong types,
 * and numbers and strings at the limits of what Redis accepts. Each command is described in its
 * valid form. `spoilt` makes some requests of any command invalid.
 */
import * as fc from "fast-check"
import type { Group } from "../../../src/kv/commands/Description.ts"
import type { Words } from "./Conversation.ts"

export type Phrase = fc.Arbitrary<Words>

/** Whether the server has a command; a subcommand is named as in "object|encoding". */
export type Has = (name: string) => boolean

/** Requests by the name of their command, in lower case, for a server that has these commands. */
export type Family = (has: Has) => Readonly<Record<string, Phrase>>

/** What DataCommands.ts must know to draw the commands of a group from their descriptions. */
export interface Vocabulary {
  readonly group: Group
  /** How often the group is drawn, relative to the other families (RandomConversation.ts). */
  readonly weight: number
  readonly key: fc.Arbitrary<string>
  /** Arguments by their name in the syntax ("count"), or by command and name ("lpop count"). */
  readonly words: Readonly<Record<string, fc.Arbitrary<string>>>
  /** Whole requests by the name of their command, in place of those that follow from its syntax. */
  readonly requests?: Readonly<Record<string, Phrase>>
  /** Requests that begin a conversation, so that later ones find something. */
  readonly openings: Readonly<Record<string, Phrase>>
}

export const MAX = "9223372036854775807"
export const MIN = "-9223372036854775808"

/** The most keys, pairs or options in one command. */
const REPETITIONS_LIMIT = 3

export const texts = (...some: ReadonlyArray<string>): fc.Arbitrary<string> =>
  fc.constantFrom(...some)

const stringKeys = texts("a", "b", "c")
const hashKeys = texts("h", "i")
const otherKeys = texts("a", "h", "", "\u0000\u00ff\r\n", "absent")

/** A key, mostly one that holds a string. */
export const stringKey = fc.oneof({ arbitrary: stringKeys, weight: 5 }, otherKeys)

/** A key, mostly one that holds a hash. */
export const hashKey = fc.oneof({ arbitrary: hashKeys, weight: 5 }, otherKeys)

const listKeys = texts("l", "m")
const setKeys = texts("s", "t", "u")
const sortedSetKeys = texts("z", "y", "w")
const streamKeys = texts("x", "v")

export const anyKey = fc.oneof(
  { arbitrary: fc.oneof(stringKeys, hashKeys, otherKeys), weight: 2 },
  fc.oneof(listKeys, setKeys, sortedSetKeys, streamKeys)
)

const mostly = (keys: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.oneof({ arbitrary: keys, weight: 6 }, anyKey)

export const listKey = mostly(listKeys)
export const setKey = mostly(setKeys)
export const sortedSetKey = mostly(sortedSetKeys)
export const streamKey = mostly(streamKeys)

export const field = texts("f", "g", "n", "", "\u00ff\n")

/** Mostly a valid integer of 64 bits. */
export const integer = fc.oneof(
  { arbitrary: fc.integer({ min: -20, max: 20 }).map(String), weight: 4 },
  texts("0", "1", "-1", MAX, MIN, "9007199254740993", "4294967296"),
  texts("9223372036854775808", "-9223372036854775809", "01", "+1", " 1", "1.5", "-0", "x", "")
)

/** Mostly a valid decimal number. */
export const float = fc.oneof(
  fc.integer({ min: -2000, max: 2000 }).map((thousandths) => String(thousandths / 1000)),
  integer,
  texts("3.0e3", "1e-5", "-.5", "5.", "0.1", "1e17", "1e400", "inf", "-inf", "nan", "0x10", "1 ")
)

/** For hashes: with a longer result, Redis no longer keeps the fields in order. */
export const shortFloat = float.filter((text) => text !== "1e400")

/** For hashes, for the same reason. */
export const shortValue = fc.oneof(
  { arbitrary: integer, weight: 3 },
  float,
  fc.string({ maxLength: 8 }),
  texts("", "foobar", "\u0000\u00ff\r\n", "x".repeat(44), "x".repeat(45))
)

export const value = fc.oneof({ arbitrary: shortValue, weight: 6 }, texts("y".repeat(200)))

/** A position in a string, counted from either end. */
export const offset = fc.oneof(
  { arbitrary: fc.integer({ min: -12, max: 12 }).map(String), weight: 4 },
  integer
)

/** Patterns for keys and channels, some of them malformed. */
export const pattern = texts(
  ..."* ? a* [a-c] [^a] [c-a] h?* \\a ** *b* [ab [] a\\ [\\a] f [a-] [^".split(" "),
  "",
  "\u0000*"
)

/** A name or an option in upper, lower or mixed case. */
export const written = (name: string): fc.Arbitrary<string> =>
  fc.nat(5).map((way) => {
    if (way === 1) return name.toLowerCase()
    return way === 2 ? name[0]!.toUpperCase() + name.slice(1).toLowerCase() : name.toUpperCase()
  })

/** The parts in order. A string is a literal word, in upper, lower or mixed case. */
export const phrase = (
  ...parts: ReadonlyArray<string | fc.Arbitrary<string> | Phrase>
): Phrase =>
  fc.tuple(
    ...parts.map((part): fc.Arbitrary<string | Words> =>
      typeof part === "string" ? written(part) : part
    )
  ).map((drawn) => drawn.flat())

/** One or more of them. */
export const some = (part: fc.Arbitrary<string> | Phrase): Phrase =>
  fc.array<string | Words>(part, { minLength: 1, maxLength: REPETITIONS_LIMIT })
    .map((drawn) => drawn.flat())

/** Any number of them in any order, even repeated or contradicting each other. */
export const options = (...each: ReadonlyArray<Phrase>): Phrase =>
  each.length === 0
    ? fc.constant([])
    : fc.array(fc.oneof(...each), { maxLength: REPETITIONS_LIMIT }).map((drawn) => drawn.flat())

/** At most one of them. */
export const maybe = (...each: ReadonlyArray<Phrase>): Phrase => fc.oneof(fc.constant([]), ...each)

/** Without small positive numbers: such a duration would let a key expire during the test. */
const misplaced = texts("", "x", "0", "-1", "1.5", "nx", "GET", MAX, MIN, "\u0000\u00ff\r\n")

/** The request, or in one of ten cases a variant that is mostly invalid. */
export const spoilt = (request: Phrase): Phrase =>
  fc.oneof(
    { arbitrary: request, weight: 9 },
    fc.tuple(request, fc.nat(), misplaced, fc.constantFrom("cut", "replace", "insert"))
      .map(([words, number, word, how]) => {
        const at = 1 + number % words.length
        if (how === "cut") return words.slice(0, at)
        return words.toSpliced(at, how === "replace" ? 1 : 0, word)
      })
  )
