/**
 * INCR and its relatives, https://redis.io/docs/latest/commands/incr. They add to a decimal number
 * in a string.
 */
import * as Integer from "../../../../base/bytes/Integer.ts"
import * as Latin1 from "../../../../base/bytes/Latin1.ts"
import * as LongDouble from "../../../../base/bytes/LongDouble.ts"
import type { Key } from "../../../../contract/Key.ts"
import { keyAt } from "../../../../contract/Words.ts"
import { ofSum } from "../../../commands/CommandCost.ts"
import type { Context, DataCommand, Run } from "../../../commands/DataCommand.ts"
import {
  entriesOf,
  INFINITE,
  NOT_A_FLOAT,
  NOT_AN_INTEGER,
  OVERFLOW,
  READS_AND_CHANGES
} from "../../../commands/DataCommand.ts"
import { peek, stringAt } from "./StringAccess.ts"

const increment = (context: Context, key: Key, by: Integer.Integer): void => {
  const { index, reply, store } = context
  const before = stringAt(context, key)
  if (typeof before === "string") return reply.error(before)
  const current = before === undefined ? 0 : Integer.parse(before)
  if (current === undefined) return reply.error(NOT_AN_INTEGER)
  const sum = Integer.add(current, by)
  if (sum === undefined) return reply.error(OVERFLOW)
  store.replace(key, Latin1.encode(String(sum)), index)
  store.notify("string", "incrby", key)
  reply.integer(sum)
}

const incrementBy: Run = (words, context) => {
  const by = Integer.parse(words[2]!)
  if (by === undefined) return context.reply.error(NOT_AN_INTEGER)
  increment(context, keyAt(words, 1), by)
}

const decrementBy: Run = (words, context) => {
  const by = Integer.parse(words[2]!)
  if (by === undefined) return context.reply.error(NOT_AN_INTEGER)
  const opposite = Integer.negate(by)
  if (opposite === undefined) return context.reply.error("ERR decrement would overflow")
  increment(context, keyAt(words, 1), opposite)
}

const incrementByFloat: Run = (words, context) => {
  const { index, reply, store } = context
  const key = keyAt(words, 1)
  const before = stringAt(context, key)
  if (typeof before === "string") return reply.error(before)
  const current = before === undefined ? LongDouble.zero : LongDouble.parse(before)
  const by = LongDouble.parse(words[2]!)
  if (current === undefined || by === undefined) return reply.error(NOT_A_FLOAT)
  const sum = LongDouble.add(current, by)
  if (sum === undefined) return reply.error(INFINITE)
  const value = Latin1.encode(LongDouble.format(sum))
  store.replace(key, value, index)
  store.notify("string", "incrbyfloat", key)
  reply.bulk(value)
}

const step = (by: number): Run => (words, context) => increment(context, keyAt(words, 1), by)

const { write } = entriesOf("string")
const COUNTS = { access: READS_AND_CHANGES } as const

export const commands: ReadonlyArray<DataCommand> = [
  write(
    "incr",
    "key",
    "integer",
    "1.0.0",
    step(1),
    "Increments the integer value of a key by one.",
    COUNTS
  ),
  write(
    "decr",
    "key",
    "integer",
    "1.0.0",
    step(-1),
    "Decrements the integer value of a key by one.",
    COUNTS
  ),
  write(
    "incrby",
    "key increment",
    "integer",
    "1.0.0",
    incrementBy,
    "Increments the integer value of a key by a number.",
    COUNTS
  ),
  write(
    "decrby",
    "key decrement",
    "integer",
    "1.0.0",
    decrementBy,
    "Decrements the integer value of a key by a number.",
    COUNTS
  ),
  write(
    "incrbyfloat",
    "key increment:double",
    "string",
    "2.6.0",
    incrementByFloat,
    "Increments the floating-point value of a key by a number.",
    { ...COUNTS, work: (words, store) => ofSum(store, peek(store, keyAt(words, 1)), words[2]!) }
  )
]
