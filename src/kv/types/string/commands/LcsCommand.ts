/**
 * LCS, the longest common subsequence of two strings, as in Redis 7.0:
 * https://redis.io/docs/latest/commands/lcs
 */
import * as Integer from "../../../../base/bytes/Integer.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import type { Reply } from "../../../../contract/replies/Reply.ts"
import { keyAt, matches } from "../../../../contract/Words.ts"
import type * as CommandCost from "../../../commands/CommandCost.ts"
import type { DataCommand, Run } from "../../../commands/DataCommand.ts"
import { entriesOf, NOT_AN_INTEGER, SYNTAX_ERROR } from "../../../commands/DataCommand.ts"
import { readString } from "./StringAccess.ts"

/**
 * Maximum number of cells in the table of LCS lengths, which has one cell for each pair of
 * prefixes. It is Redis's limit: 512 MiB, at four bytes for each cell.
 */
export const CELLS_LIMIT = 512 * 1024 * 1024 / 4

/** Computing one cell of the table costs as much as reading this many bytes (CommandCost.ts). */
const CELL_BYTES = 2

const STEP_CELLS = 4 * Steps.STEP_BYTES / CELL_BYTES

const TOO_LONG = "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"
const NO_STRINGS = "ERR The specified keys must contain string values"
const CONTRADICTORY = "ERR If you want both the length and indexes, please just use IDX."

interface Options {
  readonly length: boolean
  readonly indexes: boolean
  readonly matchLengths: boolean
  readonly leastLength: number
}

const optionsOf = (words: Words): Options | string => {
  let [length, indexes, matchLengths, leastLength] = [false, false, false, 0]
  for (let at = 3; at < words.length; at++) {
    const word = words[at]!
    if (matches(word, "idx")) indexes = true
    else if (matches(word, "len")) length = true
    else if (matches(word, "withmatchlen")) matchLengths = true
    else if (matches(word, "minmatchlen") && at + 1 < words.length) {
      const number = Integer.parse(words[++at]!)
      if (number === undefined) return NOT_AN_INTEGER
      leastLength = Math.max(0, Number(number))
    } else return SYNTAX_ERROR
  }
  return length && indexes ? CONTRADICTORY : { length, indexes, matchLengths, leastLength }
}

/** A common substring: the index of its last byte in each string, and its length. */
interface Match {
  readonly oneEnd: number
  readonly otherEnd: number
  length: number
}

/**
 * The LCS length for each pair of prefixes, computed row by row. Only one row is kept. To trace the
 * subsequence back, one bit for each cell is enough: whether the cell above is greater than the one
 * to the left.
 */
class Table {
  readonly #one: Uint8Array
  readonly #other: Uint8Array
  readonly #lengths: Uint16Array
  readonly #isAboveMore: Uint8Array

  constructor(one: Uint8Array, other: Uint8Array) {
    this.#one = one
    this.#other = other
    this.#lengths = new Uint16Array(other.length + 1)
    this.#isAboveMore = new Uint8Array((one.length * other.length >> 3) + 1)
  }

  /** Length of the longest common subsequence, after `fill` has finished. */
  get length(): number {
    return this.#lengths.at(-1)!
  }

  isAboveMore(row: number, column: number): boolean {
    const cell = row * this.#other.length + column
    return (this.#isAboveMore[cell >> 3]! >> (cell & 7) & 1) === 1
  }

  *fill(): Steps.Steps {
    let cells = 0
    for (let row = 0; row < this.#one.length; row++) {
      let diagonal = 0
      for (let from = 0; from < this.#other.length; from += STEP_CELLS) {
        const to = Math.min(from + STEP_CELLS, this.#other.length)
        diagonal = this.#fill(row, from, to, diagonal)
        cells += to - from
        if (cells < STEP_CELLS) continue
        yield
        cells = 0
      }
    }
  }

  /**
   * Computes the cells of a row from column `from` up to `to`. `diagonal` is the cell in the row
   * above, in the column before `from`. Returns the `diagonal` for column `to`.
   */
  #fill(row: number, from: number, to: number, diagonal: number): number {
    const [other, lengths, bits] = [this.#other, this.#lengths, this.#isAboveMore]
    const byte = this.#one[row]!
    let left = lengths[from]!
    let cell = row * other.length + from
    for (let column = from; column < to; column++, cell++) {
      const above = lengths[column + 1]!
      if (byte === other[column]) left = diagonal + 1
      else if (above > left) {
        left = above
        bits[cell >> 3]! |= 1 << (cell & 7)
      }
      lengths[column + 1] = left
      diagonal = above
    }
    return diagonal
  }
}
/** Traces the table back to find the subsequence and the common substrings. */
class Trace {
  readonly common: Uint8Array
  readonly matches: Array<Match> = []
  readonly #one: Uint8Array
  readonly #other: Uint8Array
  readonly #table: Table

  constructor(one: Uint8Array, other: Uint8Array, table: Table) {
    this.#one = one
    this.#other = other
    this.#table = table
    this.common = new Uint8Array(table.length)
  }

  /**
   * Finds the matches. Goes from the end to the beginning, so that they are in the same order as in
   * Redis.
   */
  *find(): Steps.Steps {
    let [row, column, left] = [this.#one.length, this.#other.length, this.common.length]
    for (let steps = 1; row > 0 && column > 0; steps++) {
      if (this.#one[row - 1] === this.#other[column - 1]) {
        this.common[--left] = this.#one[--row]!
        this.#match(row, --column)
      } else if (this.#table.isAboveMore(row - 1, column - 1)) row--
      else column--
      if (steps % STEP_CELLS === 0) yield
    }
  }

  /** Records that both strings have the same byte at these indexes. */
  #match(oneAt: number, otherAt: number): void {
    const last = this.matches.at(-1)
    const goesOn = last !== undefined && last.oneEnd - last.length === oneAt &&
      last.otherEnd - last.length === otherAt
    if (goesOn) last.length++
    else this.matches.push({ oneEnd: oneAt, otherEnd: otherAt, length: 1 })
  }
}

const replyMatches = (reply: Reply, found: ReadonlyArray<Match>, withLengths: boolean): void => {
  reply.array(found.length)
  for (const { length, oneEnd, otherEnd } of found) {
    reply.array(withLengths ? 3 : 2)
    for (const end of [oneEnd, otherEnd]) {
      reply.array(2)
      reply.integer(end - length + 1)
      reply.integer(end)
    }
    if (withLengths) reply.integer(length)
  }
}

const EMPTY = new Uint8Array(0)

const find: Run = (words, context) => {
  const { reply } = context
  const one = readString(context, keyAt(words, 1)) ?? EMPTY
  const other = readString(context, keyAt(words, 2)) ?? EMPTY
  if (typeof one === "string" || typeof other === "string") return reply.error(NO_STRINGS)
  const options = optionsOf(words)
  if (typeof options === "string") return reply.error(options)
  if ((one.length + 1) * (other.length + 1) > CELLS_LIMIT) return reply.error(TOO_LONG)
  return compare(one, other, options, reply)
}

function* compare(
  one: Uint8Array,
  other: Uint8Array,
  options: Options,
  reply: Reply
): Steps.Steps {
  const table = new Table(one, other)
  yield* table.fill()
  if (options.length) return reply.integer(table.length)
  const trace = new Trace(one, other, table)
  yield* trace.find()
  if (!options.indexes) return reply.bulk(trace.common)
  reply.map(2)
  reply.text("matches")
  const long = trace.matches.filter(({ length }) => length >= options.leastLength)
  replyMatches(reply, long, options.matchLengths)
  reply.text("len")
  reply.integer(trace.common.length)
}

/** The cost of comparing each byte of one string with each byte of the other. */
const compared: CommandCost.CommandCost = (words, store) => {
  const [one, other] = [1, 2].map((at) => store.find(keyAt(words, at))?.workBytes ?? 0)
  return one! * other! > CELLS_LIMIT ? 0 : CELL_BYTES * one! * other!
}

const { read } = entriesOf("string")

export const commands: ReadonlyArray<DataCommand> = [
  read(
    "lcs",
    "key1 key2 [LEN] [IDX] [MINMATCHLEN len] [WITHMATCHLEN]",
    "string | integer | map",
    "7.0.0",
    find,
    "Finds the longest common subsequence of two strings.",
    { flags: ["readonly"], work: compared }
  )
]
