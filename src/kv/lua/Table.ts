/**
 * A table of Lua, without its metamethods. It counts its own work and memory.
 *
 * As in Lua 5.1 it has an array part and a hash part, and divides its keys between them by the same
 * rule at the same moments, because `#` of a table with holes depends on that. Unlike there, the
 * hash part is in the order of insertion, so that `pairs` depends on no address.
 */
import type { LuaError } from "./Errors.ts"
import { Exhausted, runtimeError } from "./Errors.ts"
import { INSTRUCTION_WORK, Meter } from "./Meter.ts"
import type { Value } from "./Value.ts"
import { Reference } from "./Value.ts"

/** The most entries of each part. A `Map` of V8 holds twice as many. */
export const ENTRIES_LIMIT = 2 ** 23

/** Estimates of the memory in V8. */
const TABLE_BYTES = 96
const HASH_PART_BYTES = 256
const ITEM_BYTES = 16
const ENTRY_BYTES = 64

/** V8 hashes a longer string by its length alone. */
const HASHED_LENGTH = 16_383

/** The work of a look-up under another name (`nameOf`), which is mostly that of making the name. */
const RENAMING_WORK = 8 * INSTRUCTION_WORK

/** For the tables that all runs share. They never grow, so no access to them takes long. */
const unmetered = new Meter(Infinity)

type Key = Exclude<Value, undefined>

export class Table extends Reference {
  metatable: Table | undefined = undefined
  readonly #meter: Meter
  #isReadonly = false
  /** The values of the keys 1 to `length`, of which any may be nil. */
  #array: Array<Value>
  #hash: HashPart | undefined = undefined
  /** A new key that finds this many keys in the hash part divides all keys anew. */
  #capacity: number

  /** The table owns `items`, the values of the keys from 1 on, and expects `fields` other keys. */
  constructor(meter: Meter, items: Array<Value> = [], fields = 0) {
    super()
    meter.allocate(TABLE_BYTES + items.length * ITEM_BYTES)
    this.#meter = meter
    this.#array = items
    this.#capacity = powerOfTwoFrom(fields)
  }

  /** A table with these fields. */
  static of(meter: Meter, fields: Readonly<Record<string, Value>>): Table {
    const entries = Object.entries(fields)
    const table = new Table(meter, [], entries.length)
    for (const [name, value] of entries) table.set(name, value)
    return table
  }

  /** A read-only table that all runs may share, such as a library. */
  static shared(fields: Readonly<Record<string, Value>>, metatable?: Table): Table {
    const table = Table.of(unmetered, fields)
    table.metatable = metatable
    return table.freeze()
  }

  get type(): "table" {
    return "table"
  }

  freeze(): this {
    this.#isReadonly = true
    return this
  }

  checkWritable(): void {
    if (this.#isReadonly) throw readonlyError()
  }

  get(key: Value): Value {
    if (this.#isInArray(key)) return this.#array[key - 1]
    return key === undefined ? undefined : this.#hash?.get(key)
  }

  set(key: Value, value: Value): void {
    this.checkWritable()
    if (this.#isInArray(key)) {
      this.#array[key - 1] = value
      return
    }
    checkKey(key)
    if (this.#hash?.replace(key, value) === true) return
    if ((this.#hash?.keys.length ?? 0) >= this.#capacity) this.#makeRoom(key)
    this.#insert(key, value)
  }

  /** Sets the keys after `offset` to these values, in the array part, as a constructor does. */
  setList(offset: number, values: ReadonlyArray<Value>): void {
    const size = offset + values.length
    if (size > this.#array.length) this.#resize(size)
    for (let at = 0; at < values.length; at++) this.#array[offset + at] = values[at]
  }

  /** Lua's `#`: a key with a value whose successor has none, or 0. */
  length(): number {
    const array = this.#array
    let low = 0
    let high = array.length
    if (high === 0 || array[high - 1] !== undefined) {
      if (this.#hash === undefined) return high
      for (low = high++; this.get(high) !== undefined; high *= 2) {
        if (high > 2 ** 30) return this.#firstBorder()
        low = high
      }
    }
    while (high - low > 1) {
      const middle = (low + high) >>> 1
      if (this.get(middle) === undefined) high = middle
      else low = middle
    }
    return low
  }

  /** Lua's `next`: the entry after that of `key`, or the first one after nil. */
  next(key: Value): [key: Value, value: Value] | undefined {
    const array = this.#array
    const hash = this.#hash
    const first = this.#positionAfter(key)
    const end = array.length + (hash?.keys.length ?? 0)
    let value: Value
    let at = first
    for (; at < end; at++) {
      value = at < array.length ? array[at] : hash!.values[at - array.length]
      if (value !== undefined) break
    }
    this.#meter.charge(at - first)
    if (at === end) return undefined
    return [at < array.length ? at + 1 : hash!.keys[at - array.length], value]
  }

  /** All entries in the order of `next`. The table must not get new keys meanwhile. */
  *entries(): Generator<[key: Value, value: Value]> {
    for (let entry = this.next(undefined); entry !== undefined; entry = this.next(entry[0])) {
      yield entry
    }
  }

  /** The brand tells TypeScript that a key for which this is false may still be a number. */
  #isInArray(key: Value): key is number & { readonly inArray: true } {
    return typeof key === "number" && (key | 0) === key && key >= 1 && key <= this.#array.length
  }

  #positionAfter(key: Value): number {
    if (key === undefined) return 0
    if (this.#isInArray(key)) return key
    const slot = this.#hash?.slotOf(key)
    if (slot === undefined) throw runtimeError("invalid key to 'next'")
    return this.#array.length + slot + 1
  }

  #firstBorder(): number {
    let border = 0
    for (; this.get(border + 1) !== undefined; border++) this.#meter.charge(1)
    return border
  }

  #insert(key: Key, value: Value): void {
    if (this.#isInArray(key)) this.#array[key - 1] = value
    else (this.#hash ??= new HashPart(this.#meter)).add(key, value)
  }

  /** Lua's `rehash`, for a new key that finds the hash part full. */
  #makeRoom(key: Key): void {
    const slots = this.#hash?.keys.length ?? 0
    // V8 is about to double the `Map`, and holds the old one meanwhile.
    this.#meter.reserve(2 * slots * ENTRY_BYTES)
    const keys = this.#hash?.liveKeys() ?? []
    const hasDeleted = keys.length < slots
    keys.push(key)
    // With room to spare, keys that come and go cause this work only now and then.
    const spare = hasDeleted ? keys.length >> 2 : 0
    if (keys.length + spare <= this.#capacity) return this.#resize(this.#array.length)
    const size = this.#bestSize(keys)
    const staying = keys.filter((each) => !isIndex(each) || each > size).length
    const moving = this.#array.slice(size).filter((value) => value !== undefined).length
    if (staying + moving > ENTRIES_LIMIT) throw new Exhausted()
    if (hasDeleted || size !== this.#array.length) this.#resize(size)
    this.#capacity = powerOfTwoFrom(staying + moving + (hasDeleted ? staying >> 2 : 0))
  }

  /** The greatest power of two such that more than half of the keys up to it have a value. */
  #bestSize(otherKeys: ReadonlyArray<Key>): number {
    const array = this.#array
    this.#meter.charge(array.length + otherKeys.length * INSTRUCTION_WORK)
    const counts = NO_COUNTS.slice()
    for (let at = 0; at < array.length; at++) {
      if (array[at] !== undefined) counts[ceilLog2(at + 1)]!++
    }
    for (const key of otherKeys) if (isIndex(key)) counts[ceilLog2(key)]!++
    let best = 0
    for (let bits = 0, used = 0; bits < counts.length; bits++) {
      used += counts[bits]!
      if (2 * used > 1 << bits) best = 1 << bits
    }
    return best
  }

  /** Gives the array part this size, and drops the deleted keys of the hash part. */
  #resize(size: number): void {
    const array = this.#array
    const hash = this.#hash
    this.#meter.allocate(Math.max(0, size - array.length) * ITEM_BYTES)
    const cut = size < array.length ? array.splice(size) : undefined
    while (array.length < size) array.push(undefined)
    this.#hash = undefined
    hash?.values.forEach((value, slot) => {
      if (value !== undefined) this.#insert(hash.keys[slot]!, value)
    })
    cut?.forEach((value, at) => {
      if (value !== undefined) this.#insert(size + at + 1, value)
    })
  }
}

/** Entries in the order of insertion. A deleted key keeps its slot, so that `next` can find it. */
class HashPart {
  readonly keys: Array<Key> = []
  readonly values: Array<Value> = []
  readonly #slots = new Map<Key, number>()
  readonly #meter: Meter
  /** The number of keys that are longer than `HASHED_LENGTH`. A look-up may compare them all. */
  #longKeys = 0

  constructor(meter: Meter) {
    meter.allocate(HASH_PART_BYTES)
    this.#meter = meter
  }

  slotOf(key: Key): number | undefined {
    return this.#slots.get(this.#nameOf(key))
  }

  get(key: Key): Value {
    const slot = this.slotOf(key)
    return slot === undefined ? undefined : this.values[slot]
  }

  /** Returns false if the key has no slot. */
  replace(key: Key, value: Value): boolean {
    const slot = this.slotOf(key)
    if (slot !== undefined) this.values[slot] = value
    return slot !== undefined
  }

  add(key: Key, value: Value): void {
    this.#meter.allocate(ENTRY_BYTES)
    this.#slots.set(this.#nameOf(key), this.keys.length)
    this.keys.push(key)
    this.values.push(value)
    if (typeof key === "string" && key.length > HASHED_LENGTH) this.#longKeys++
  }

  liveKeys(): Array<Key> {
    return this.keys.filter((_, slot) => this.values[slot] !== undefined)
  }

  /**
   * The key's name in the `Map`. V8 hashes numbers, and strings of digits, without a secret seed,
   * so a script could choose keys that all collide. They get names that no string of bytes has.
   */
  #nameOf(key: Key): Key {
    if (typeof key === "string") {
      const { length } = key
      this.#meter.charge(length > HASHED_LENGTH ? length * (this.#longKeys + 1) : length >> 2)
      const first = length === 0 || length > 16 ? 0 : key.charCodeAt(0)
      if (first < 0x30 || first > 0x39) return key
    } else if (typeof key !== "number") return key
    this.#meter.charge(RENAMING_WORK)
    return typeof key === "number" ? `\u0100${key}` : `\u0101${key}`
  }
}

export const readonlyError = (): LuaError => runtimeError("Attempt to modify a readonly table")

export function checkKey(key: Value): asserts key is Key {
  if (key === undefined) throw runtimeError("table index is nil")
  if (Number.isNaN(key)) throw runtimeError("table index is NaN")
}

/** Whether the key could be in an array part. */
const isIndex = (key: Key): key is number =>
  typeof key === "number" && (key | 0) === key && key >= 1 && key <= ENTRIES_LIMIT

const ceilLog2 = (count: number): number => 32 - Math.clz32(count - 1)

const powerOfTwoFrom = (count: number): number => count === 0 ? 0 : 1 << ceilLog2(count)

/**
 * A counter for each result of `ceilLog2`, up to the longest array part that a library can make.
 */
const NO_COUNTS: ReadonlyArray<number> = Array.from({ length: 26 }, () => 0)
