/**
 * Generates random arguments for the requests of simulated clients (DescribedRequests.ts). Most
 * values depend only on the name of the argument in the syntax of the command, such as `seconds`.
 * Exceptions are in `OF_COMMANDS`.
 *
 * The cache model (CacheModel.ts) parses numbers more simply than the cache. The two agree only on
 * values that are simple numbers or clearly not numbers. So counters hold only multiples of 0.25,
 * and bit commands never create a string that begins with a digit.
 */
import type { DataCommand } from "../../kv/commands/DataCommand.ts"
import type { Argument } from "../../kv/commands/Syntax.ts"
import type { Draw } from "../Application.ts"
import { EPOCH_MILLIS } from "../engine/SimClock.ts"
import type { Word } from "./CacheDraws.ts"
import {
  anyKey,
  counterKey,
  drawTtl,
  hashKey,
  oneOf,
  someField,
  textKey,
  valueOf,
  weighted
} from "./CacheDraws.ts"

/** An invalid number, which no command accepts. */
export const NOT_A_NUMBER = "1x"

export type DrawKey = (draw: Draw) => string

const BIT_KEYS = 2

const bitKey: DrawKey = (draw) => `b${1 + draw(BIT_KEYS)}`

const kinds = oneOf(textKey, counterKey, hashKey, bitKey)

const KEYS_OF_GROUPS: Partial<Record<DataCommand["group"], DrawKey>> = {
  string: textKey,
  bitmap: bitKey,
  hash: hashKey
}

/** Key generators for commands that need a key whose value is a number or a short string. */
const KEYS_OF_COMMANDS: Readonly<Record<string, DrawKey>> = {
  incr: counterKey,
  decr: counterKey,
  incrby: counterKey,
  decrby: counterKey,
  incrbyfloat: counterKey,
  ratelimit: oneOf("r1", "r2"),
  lcs: (draw) => oneOf(bitKey, counterKey)(draw)(draw)
}

/**
 * Returns a function that picks random keys for one request. Usually all these keys hold values of
 * the same type, so that RENAME does not change the type of the value at a key. Occasionally they
 * hold values of any type, to provoke errors.
 */
export const keysFor = ({ group, name }: DataCommand, draw: Draw): DrawKey =>
  draw(8) === 7 ? anyKey : KEYS_OF_COMMANDS[name] ?? KEYS_OF_GROUPS[group] ?? kinds(draw)

const SECOND_MILLIS = 1_000

const RUN_MILLIS = 20_000

/** Unix time in milliseconds: long ago, during the run, or long after it. */
const moment = (draw: Draw): number =>
  weighted([1, 1], [6, EPOCH_MILLIS + draw(RUN_MILLIS)], [1, 2 * EPOCH_MILLIS])(draw)

const inSeconds = (millis: number): string => String(Math.ceil(millis / SECOND_MILLIS))

const numberField = (draw: Draw): string => `n${1 + draw(2)}`

/** A position that may lie before the start or past the end of a string. */
const somePlace = (draw: Draw): string => String(draw(13) - 6)

/**
 * `id` is the id of the operation. `nth` is the position of the argument among the arguments of the
 * request that are not keys, from 0.
 */
export type DrawWord = (draw: Draw, id: number, nth: number) => Word

const CHANNEL = "news"

const TEXTS: Readonly<Record<string, DrawWord>> = {
  field: (draw) => draw(8) === 7 ? numberField(draw) : someField(draw),
  value: (draw, id, nth) => valueOf(`v${id}.${nth}`, draw),
  // The value with which a condition such as IFEQ compares. It is a guess at what another operation
  // has written, and usually wrong.
  comparison: (draw, id) => `v${1 + draw(id)}`,
  channel: () => CHANNEL,
  shardchannel: () => CHANNEL,
  message: (_, id) => `v${id}`,
  pattern: oneOf("*", "k*", "c?", "*1", "h1", "f*", "n?", "none")
}

const NUMBERS: Readonly<Record<string, DrawWord>> = {
  cursor: (draw) => String(draw(2) === 0 ? 0 : draw(2 ** 32)),
  count: (draw) => String(1 + draw(8)),
  // A bit offset past the first byte, so that a new string does not begin with a digit.
  offset: (draw) => String(8 + draw(24)),
  decrement: (_, id) => String(id),
  increment: (draw, id) => String(draw(2) === 0 ? id : 0 - id),
  seconds: (draw) => inSeconds(drawTtl(draw)),
  milliseconds: (draw) => String(drawTtl(draw)),
  "unix-time-seconds": (draw) => inSeconds(moment(draw)),
  "unix-time-milliseconds": (draw) => String(moment(draw))
}

/** Generators that override the defaults for one command, indexed by "command argument". */
const OF_COMMANDS: Readonly<Record<string, DrawWord>> = {
  "setrange offset": (draw) => String(1 + draw(12)),
  "setrange value": (draw, id) => draw(8) > 0 ? `r${id}` : "",
  "append value": (_, id) => `+${id}`,
  "scan type": oneOf("string", "hash"),
  "lcs len": () => "2",
  "hincrby field": numberField,
  "hincrbyfloat field": numberField,
  // More fields than any hash has, so that the reply contains all fields. The model could not
  // predict a random subset.
  "hrandfield count": () => "100"
}

const quarters: DrawWord = (draw, id) => String((draw(2) === 0 ? id : -id) + 0.25)

/** Returns a generator of random values for an argument that is not a key. */
export const wordFor = (command: DataCommand, { name, type }: Argument): DrawWord => {
  const { [name]: values } = command.values ?? {}
  const own = OF_COMMANDS[`${command.name} ${name}`]
  if (own !== undefined) return own
  if (values !== undefined) return oneOf(...values.map((value) => value.toLowerCase()))
  if (type === "double") return quarters
  return type === "string" || type === "pattern"
    ? TEXTS[name] ?? TEXTS["value"]!
    : NUMBERS[name] ?? somePlace
}
