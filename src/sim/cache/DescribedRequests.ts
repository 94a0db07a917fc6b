/**
 * Random requests for every data command. They are generated from the command table
 * (kv/CommandTable.ts): the syntax of a command says which arguments it has, and
 * ArgumentDraws.ts picks a value for each. So a new command is tested as soon as it is in the
 * table.
 *
 * In some requests, a number is replaced by an invalid one. Such a request must change nothing
 * (InvalidRequests.ts).
 */
import * as Levels from "../../contract/Levels.ts"
import type { DataCommand } from "../../kv/commands/DataCommand.ts"
import type { Argument } from "../../kv/commands/Syntax.ts"
import * as Syntax from "../../kv/commands/Syntax.ts"
import * as CommandTable from "../../kv/CommandTable.ts"
import type { Draw } from "../Application.ts"
import { keysFor, NOT_A_NUMBER, wordFor } from "./ArgumentDraws.ts"
import type { Make, Word } from "./CacheDraws.ts"
import { oneOf, query, write } from "./CacheDraws.ts"

/**
 * Commands that clients do not use, because the model cannot predict their replies: these depend on
 * the reads that a node has executed.
 */
const UNPREDICTABLE: ReadonlyArray<string> = ["object|idletime", "object|freq"]

/**
 * A reduced syntax for some commands. Clients use only these arguments, so that the model stays
 * simple.
 */
const NARROWED: Readonly<Record<string, string>> = {
  copy: "source destination [REPLACE]",
  hrandfield: "key count [WITHVALUES]",
  hscan: "key cursor [MATCH pattern] [COUNT count]",
  "memory|usage": "key"
}

interface Drawn {
  readonly word: Word
  /** The type of the argument. Undefined for a literal word such as `NX`. */
  readonly type: string | undefined
  readonly name?: string
}

/**
 * Generates random values for these arguments. Each optional argument is used in half of the
 * requests. `times` says how often to repeat an argument that may be repeated.
 */
export const drawAll = (
  items: ReadonlyArray<Argument>,
  draw: Draw,
  wordOf: (argument: Argument) => Word,
  times = (): number => 1 + draw(3)
): ReadonlyArray<Drawn> => {
  const token = (word = ""): Drawn => ({ word: word.toLowerCase(), type: undefined })
  const one = (item: Argument): ReadonlyArray<Drawn> => {
    const { arguments: inner, type } = item
    if (type === "pure-token") return [token(item.token)]
    if (type === "oneof") return some(oneOf(...inner)(draw))
    return type === "block" ? inner.flatMap(some) : [{ word: wordOf(item), type, name: item.name }]
  }
  const some = (item: Argument): ReadonlyArray<Drawn> => {
    if (item.isOptional && draw(2) === 0) return []
    const announced = item.type !== "pure-token" && item.token !== undefined
    return Array.from({ length: item.isMultiple ? times() : 1 }, (_, at) => [
      ...(announced && (at === 0 || item.isTokenMultiple) ? [token(item.token)] : []),
      ...one(item)
    ]).flat()
  }
  return items.flatMap(some)
}

/** Sets the argument `numfields` to the number of arguments after it. */
const counted = (drawn: ReadonlyArray<Drawn>): ReadonlyArray<Drawn> =>
  drawn.map((each, at) =>
    each.name === "numfields" ? { ...each, word: String(drawn.length - at - 1) } : each
  )

const ABSENT_KEY = "absent"

const NUMBERS: ReadonlyArray<string | undefined> = ["integer", "double", "unix-time"]

/**
 * Makes the request invalid: replaces its last number by `NOT_A_NUMBER`, and its keys by one that
 * does not exist. A request without numbers is not changed.
 */
const invalid = (drawn: ReadonlyArray<Drawn>): ReadonlyArray<Word> => {
  const wrong = drawn.findLastIndex(({ type }) => NUMBERS.includes(type))
  return drawn.map(({ type, word }, at) => {
    if (wrong < 0) return word
    if (at === wrong) return NOT_A_NUMBER
    return type === "key" ? ABSENT_KEY : word
  })
}

const make = (command: DataCommand): Make => {
  const narrowed = NARROWED[command.name]
  const items = narrowed === undefined ? command.arguments : Syntax.parse(narrowed, true)
  return (id, draw) => {
    const isInvalid = draw(16) === 15
    const key = keysFor(command, draw)
    let nth = 0
    const drawn = counted(drawAll(
      items,
      draw,
      (argument) =>
        argument.type === "key" ? key(draw) : wordFor(command, argument)(draw, id, nth++)
    ))
    const words = isInvalid ? invalid(drawn) : drawn.map(({ word }) => word)
    return (command.kind === "Read" ? query : write)(...command.name.split("|"), ...words)
  }
}

export const isDangerous = ({ categories }: DataCommand): boolean =>
  categories?.includes("dangerous") === true

/**
 * Generates a request for a random command. All commands are equally likely, except for dangerous
 * ones such as FLUSHALL, which are rare.
 */
const requests = (commands: ReadonlyArray<DataCommand>): Make => {
  const usual = oneOf(...commands.filter((command) => !isDangerous(command)).map(make))
  const dangerous = commands.filter(isDangerous)
  const all = oneOf(...commands.map(make))
  return (id, draw) => (dangerous.length > 0 && draw(16) === 15 ? all : usual)(draw)(id, draw)
}

/** The commands that CacheModel.ts describes a second time. */
export const modelled = CommandTable.all.filter(({ featureLevel = Levels.FIRST, name }) =>
  featureLevel < Levels.DATA_TYPES || name === "ratelimit"
)

export const predictable = CommandTable.all.filter(({ name }) => !UNPREDICTABLE.includes(name))

const known = modelled.filter((command) => predictable.includes(command))

export const someWrite = requests(known.filter(({ kind }) => kind !== "Read"))

export const someRead = requests(known.filter(({ kind }) => kind === "Read"))

/** A SET with any options. SET has too many options for `someWrite` to use each of them often. */
export const anySet = requests(known.filter(({ name }) => name === "set"))
