/**
 * Turns the value that a script returns into its reply:
 * https://redis.io/docs/latest/develop/programmability/lua-api/#data-type-conversion.
 *
 * Tables can share their items or contain themselves, so a small value can stand for any amount of
 * reply. It is flattened and paid for first, and written only if it is within the limits.
 */
import * as Double from "../../base/bytes/Double.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Steps } from "../../base/Steps.ts"
import { STEP_BYTES, VISIT_BYTES } from "../../base/Steps.ts"
import type { Reply } from "../../contract/replies/Reply.ts"
import { LuaError } from "../lua/Errors.ts"
import type { Meter } from "../lua/Meter.ts"
import { Table } from "../lua/Table.ts"
import type { Value } from "../lua/Value.ts"

/** Maximum depth of the tables in a reply. */
export const DEPTH_LIMIT = 100

/** An error or a status is cut off after this length. */
export const LINE_LIMIT_BYTES = 64 * 1024

const TOO_DEEP = `ERR the reply of the script has more than ${DEPTH_LIMIT} levels of tables. ` +
  "Does a table contain itself?"

/** Estimated memory of an item besides its bytes, and of one that is a function. */
const ITEM_BYTES = 16
const WRITER_BYTES = 96

/** A value other than a table, or what writes a tagged table or the beginning of a list. */
export type Item = Value | ((reply: Reply) => void)

/** A reply that is ready to be written. */
export class Flat {
  readonly items: Array<Item> = []
  readonly meter: Meter
  #bytes = 0

  constructor(meter: Meter) {
    this.meter = meter
  }

  /** Counts memory of the reply, which has the limits of one string. */
  allocate(bytes: number): void {
    this.meter.allocate(bytes, this.#bytes)
    this.#bytes += bytes
  }
}

/** Makes a text safe for an error or a status, which end at a line break. */
export const lineOf = (text: string): string =>
  text.slice(0, LINE_LIMIT_BYTES).split("\0", 1)[0]!.replace(/[\r\n]/g, " ")

/** Removes the line breaks at both ends. */
export const trimmed = (text: string): string => {
  const isBreak = (at: number): boolean => text[at] === "\r" || text[at] === "\n"
  let [from, to] = [0, text.length]
  while (from < to && isBreak(from)) from++
  while (from < to && isBreak(to - 1)) to--
  return text.slice(from, to)
}

/** What writes a table such as `{ ok = "OK" }`; undefined if the table is a list. */
const writerOf = (table: Table, flat: Flat): Item => {
  const textAt = (holder: Table, name: string): string | undefined => {
    const text = holder.get(name)
    if (typeof text !== "string") return undefined
    flat.allocate(text.length)
    return text
  }
  const error = textAt(table, "err")
  if (error !== undefined) return (reply) => reply.error(lineOf(trimmed(`-${error}`).slice(1)))
  const status = textAt(table, "ok")
  if (status !== undefined) return (reply) => reply.simple(lineOf(status))
  const double = table.get("double")
  if (typeof double === "number") {
    flat.meter.charge(2 * VISIT_BYTES)
    return (reply) => reply.double(Double.general(double, 17))
  }
  const digits = textAt(table, "big_number")
  if (digits !== undefined) return (reply) => reply.bigNumber(lineOf(digits))
  const verbatim = table.get("verbatim_string")
  if (!(verbatim instanceof Table)) return undefined
  const [format, text] = [textAt(verbatim, "format"), textAt(verbatim, "string")]
  if (format === undefined || text === undefined) return undefined
  return (reply) => reply.verbatim(text, format.slice(0, 3).padEnd(3))
}

function* entriesOf(table: Table, withValues: boolean): Generator<Value> {
  for (const [key, value] of table.entries()) {
    yield key
    if (withValues) yield value
  }
}

function* elementsOf(table: Table): Generator<Value> {
  for (let at = 1, value = table.get(1); value !== undefined; value = table.get(++at)) yield value
}

const listOf = (table: Table): readonly ["array" | "map" | "set", Generator<Value>] => {
  const map = table.get("map")
  if (map instanceof Table) return ["map", entriesOf(map, true)]
  const set = table.get("set")
  return set instanceof Table ? ["set", entriesOf(set, false)] : ["array", elementsOf(table)]
}

/**
 * Appends the items for `values` to `flat`, and returns how many values there were. Throws if the
 * reply is too deep or costs too much.
 */
export function* flatten(
  values: Iterable<Value>,
  flat: Flat,
  depth = 0
): Generator<undefined, number, undefined> {
  const { items, meter } = flat
  let count = 0
  for (const value of values) {
    count++
    if (meter.isDue) yield* meter.pause()
    if (!(value instanceof Table)) {
      flat.allocate(ITEM_BYTES + (typeof value === "string" ? value.length : 0))
      items.push(value)
      continue
    }
    flat.allocate(WRITER_BYTES)
    const at = items.push(writerOf(value, flat)) - 1
    if (items[at] !== undefined) continue
    if (depth === DEPTH_LIMIT) throw new LuaError(TOO_DEEP)
    const [kind, inner] = listOf(value)
    const length = yield* flatten(inner, flat, depth + 1)
    items[at] = (reply) => reply[kind](kind === "map" ? length / 2 : length)
  }
  return count
}

/** C's conversion to 64 bits. A number that does not fit is -2^63, as on x86. */
const integerOf = (number: number): number | bigint => {
  const whole = Math.trunc(number) + 0
  if (Number.isSafeInteger(whole)) return whole
  return Math.abs(whole) < 2 ** 63 ? BigInt(whole) : -(2n ** 63n)
}

/** `protocol` is that of `redis.setresp`, which decides what booleans become. */
export function* write(items: ReadonlyArray<Item>, protocol: 2 | 3, reply: Reply): Steps {
  let bytes = 0
  for (const item of items) {
    if (typeof item === "function") item(reply)
    else if (typeof item === "number") reply.integer(integerOf(item))
    else if (typeof item === "string") {
      if (item.length > STEP_BYTES) yield* writeLong(item, reply)
      else reply.text(item)
      bytes += item.length
    } else if (typeof item === "boolean" && protocol === 3) reply.boolean(item)
    else if (item === true) reply.integer(1)
    else reply.nil()
    bytes += VISIT_BYTES
    if (bytes < STEP_BYTES) continue
    yield
    bytes = 0
  }
}

function* writeLong(text: string, reply: Reply): Steps {
  const bytes = new Uint8Array(text.length)
  for (let at = 0; at < text.length; at += STEP_BYTES) {
    Latin1.write(text.slice(at, at + STEP_BYTES), bytes, at)
    yield
  }
  reply.bulk(bytes)
}
