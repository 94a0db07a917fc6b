/**
 * Builds the value of Lua for the reply of a command that a script has called:
 * https://redis.io/docs/latest/develop/programmability/lua-api/#data-type-conversion.
 *
 * No method of `Reply` may throw, because a write that ended halfway would leave a broken value. So
 * once the limit of work is reached, the rest of the reply is dropped, and `take` throws.
 */
import * as Double from "../../base/bytes/Double.ts"
import type { Integer } from "../../base/bytes/Integer.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Reply } from "../../contract/replies/Reply.ts"
import { Exhausted } from "../lua/Errors.ts"
import type { Meter } from "../lua/Meter.ts"
import { Table } from "../lua/Table.ts"
import type { Value } from "../lua/Value.ts"

/** Estimated memory of an item besides its bytes and its place in a table. */
const ITEM_BYTES = 16

/** Bytes that a full array allocates for each of its items when it grows. */
const GROWTH_BYTES = 12

/** Number of items between two checks that there is room for the array to grow. */
const CHECKED_ITEMS = 2 ** 14

/** The most items of one list. An array of V8 holds four times as many. */
export const ITEMS_LIMIT = 2 ** 25

/** A list whose items are still arriving. */
interface Open {
  readonly kind: "array" | "map" | "set"
  readonly count: number
  readonly items: Array<Value>
}

export class ReplyToValue implements Reply {
  /** Set by `redis.setresp`. */
  protocol: 2 | 3 = 2
  /** Whether the last reply as a whole was an error. */
  isError = false
  readonly #meter: Meter
  readonly #open: Array<Open> = []
  #value: Value = undefined
  /** What the meter or a table has thrown. */
  #thrown: unknown = undefined

  constructor(meter: Meter) {
    this.#meter = meter
  }

  /** Returns the value of the reply that has just ended. */
  take(): Value {
    const thrown = this.#thrown
    if (thrown === undefined) return this.#value
    this.#thrown = undefined
    this.#open.length = 0
    throw thrown
  }

  simple(text: string): void {
    this.#add(0, () => this.#tagged("ok", text))
  }

  error(text: string): void {
    this.isError = this.#open.length === 0
    this.#add(text.length, () => this.#tagged("err", text))
  }

  integer(value: Integer): void {
    this.#add(0, () => Number(value))
  }

  bulk(value: Uint8Array): void {
    this.#add(value.length, () => Latin1.decode(value, 0, value.length))
  }

  text(value: string): void {
    this.#add(value.length, () => value)
  }

  double(text: string): void {
    if (this.protocol === 2) this.text(text)
    else this.#add(0, () => this.#tagged("double", Double.scan(text).value))
  }

  boolean(value: boolean): void {
    this.#add(0, () => this.protocol === 2 ? Number(value) : value)
  }

  bigNumber(digits: string): void {
    if (this.protocol === 2) this.text(digits)
    else this.#add(digits.length, () => this.#tagged("big_number", digits))
  }

  verbatim(string: string, format: string): void {
    if (this.protocol === 2) return this.text(string)
    const fields = { string, format }
    this.#add(string.length, () => this.#tagged("verbatim_string", Table.of(this.#meter, fields)))
  }

  nil(): void {
    this.#add(0, () => this.protocol === 2 ? false : undefined)
  }

  nilArray(): void {
    this.nil()
  }

  array(count: number): void {
    this.#begin("array", count)
  }

  set(count: number): void {
    this.#begin(this.protocol === 2 ? "array" : "set", count)
  }

  map(count: number): void {
    this.#begin(this.protocol === 2 ? "array" : "map", 2 * count)
  }

  pairs(count: number): void {
    this.array(this.protocol === 2 ? 2 * count : count)
  }

  pair(): void {
    if (this.protocol === 3) this.array(2)
  }

  keyed(count: number): void {
    if (this.protocol === 2) this.array(count)
    else this.map(count)
  }

  keyedPair(): void {
    if (this.protocol === 2) this.array(2)
  }

  #begin(kind: Open["kind"], count: number): void {
    const list = { kind, count, items: [] }
    if (count === 0) this.#add(0, () => this.#tableOf(list))
    else if (count > ITEMS_LIMIT) this.#thrown ??= new Exhausted()
    else if (this.#thrown === undefined) this.#open.push(list)
  }

  /** Adds an item with `bytes` of its own, and closes the lists that it completes. */
  #add(bytes: number, make: () => Value): void {
    if (this.#thrown !== undefined) return
    try {
      this.#meter.allocate(ITEM_BYTES + bytes)
      // A long string is decoded in pieces, which are then joined.
      this.#meter.reserve(2 * bytes)
      let value = make()
      for (let list = this.#open.at(-1); list !== undefined; list = this.#open.at(-1)) {
        const { length } = list.items
        if (length % CHECKED_ITEMS === 0) this.#meter.reserve(GROWTH_BYTES * length)
        if (list.items.push(value) < list.count) return
        this.#open.pop()
        value = this.#tableOf(list)
      }
      this.#value = value
    } catch (thrown) {
      this.#thrown = thrown
    }
  }

  #tableOf({ items, kind }: Open): Table {
    if (kind === "array") return new Table(this.#meter, items)
    const table = new Table(this.#meter)
    if (kind === "set") items.forEach((item) => table.set(item, true))
    else for (let at = 0; at < items.length; at += 2) table.set(items[at], items[at + 1])
    return this.#tagged(kind, table)
  }

  #tagged(tag: string, value: Value): Table {
    const table = new Table(this.#meter, [], 1)
    table.set(tag, value)
    return table
  }
}
