/** Lua's `table`. As in Lua 5.1, its functions ignore `__index` and `__newindex`. */
import type { Context } from "../Context.ts"
import { libraryError } from "../Errors.ts"
import { apply, isLess, isPlainlyLess } from "../Metamethods.ts"
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import type { Results, Task } from "../Native.ts"
import { library } from "../Native.ts"
import { toText } from "../Numbers.ts"
import type { Table } from "../Table.ts"
import type { LuaFunction, Value } from "../Value.ts"
import { isTruthy, typeOf } from "../Value.ts"
import { TextBuilder } from "./TextBuilder.ts"

/**
 * The quicksort of Lua 5.1, comparison for comparison. It is not stable, so no other algorithm
 * would leave equal items in the same order as Redis.
 */
class Quicksort {
  readonly #table: Table
  readonly #order: LuaFunction | undefined
  readonly #context: Context

  constructor(table: Table, order: LuaFunction | undefined, context: Context) {
    this.#table = table
    this.#order = order
    this.#context = context
  }

  *sort(): Task {
    const ranges: Array<readonly [number, number]> = [[1, this.#table.length()]]
    for (let range = ranges.pop(); range !== undefined; range = ranges.pop()) {
      const [low, high] = range
      if (low >= high) continue
      yield* this.#arrange(low, high)
      if (high - low === 1) continue
      const middle = (low + high) >>> 1
      if (!(yield* this.#arrange(low, middle))) yield* this.#arrange(middle, high)
      if (high - low === 2) continue
      const pivot = yield* this.#partition(low, middle, high)
      const halves = [[low, pivot - 1], [pivot + 1, high]] as const
      // The smaller half is sorted first.
      ranges.push(...pivot - low < high - pivot ? halves.toReversed() : halves)
    }
    return []
  }

  /** Returns the final position of the item at `middle`. */
  *#partition(low: number, middle: number, high: number): Task<number> {
    const table = this.#table
    const pivot = table.get(middle)
    this.#swap(middle, high - 1)
    for (let up = low, down = high - 1;; this.#swap(up, down)) {
      while (yield* this.#isLess(table.get(++up), pivot)) {
        if (up > high) throw libraryError("invalid order function for sorting")
      }
      while (yield* this.#isLess(pivot, table.get(--down))) {
        if (down < low) throw libraryError("invalid order function for sorting")
      }
      if (down >= up) continue
      this.#swap(high - 1, up)
      return up
    }
  }

  /** Swaps two items if the second is less, and returns whether it did. */
  *#arrange(first: number, second: number): Task<boolean> {
    const isWrong = yield* this.#isLess(this.#table.get(second), this.#table.get(first))
    if (isWrong) this.#swap(first, second)
    return isWrong
  }

  *#isLess(left: Value, right: Value): Task<boolean> {
    const { meter } = this.#context
    meter.charge(2 * INSTRUCTION_WORK)
    if (meter.isDue) yield
    if (this.#order !== undefined) return isTruthy(yield* apply(this.#order, left, right))
    return isPlainlyLess(left, right, meter) ?? (yield* isLess(left, right, this.#context))
  }

  #swap(one: number, other: number): void {
    const value = this.#table.get(one)
    this.#table.set(one, this.#table.get(other))
    this.#table.set(other, value)
  }
}

/** Moves each item up to `last` by one position towards `gap`, and then sets `last` to `value`. */
function* shift(
  table: Table,
  [gap, last]: readonly [number, number],
  value: Value,
  results: Results,
  meter: Meter
): Task {
  const step = Math.sign(last - gap)
  for (let at = gap; at !== last; at += step) {
    meter.charge(INSTRUCTION_WORK / 2)
    table.set(at, table.get(at + step))
    if (meter.isDue) yield
  }
  table.set(last, value)
  return results
}

export const table: Table = library({
  *concat(args, { meter }) {
    const separator = args.string(2, "")
    const list = args.table(1)
    const first = args.int(3, 1)
    const last = args.int(4, list.length())
    const output = new TextBuilder(meter)
    for (let at = first; at <= last; at++) {
      const item = list.get(at)
      const text = toText(item, meter)
      if (text === undefined) {
        throw libraryError(`invalid value (${typeOf(item)}) at index ${at} in table for 'concat'`)
      }
      output.add(text)
      if (at < last && separator !== "") output.add(separator)
      if (meter.isDue) yield
    }
    return output.toString()
  },
  *foreach(args) {
    const entries = args.table(1).entries()
    const visit = args.function(2)
    for (const [key, value] of entries) {
      const result = yield* apply(visit, key, value)
      if (result !== undefined) return result
    }
    return []
  },
  *foreachi(args) {
    const list = args.table(1)
    const visit = args.function(2)
    for (let at = 1, last = list.length(); at <= last; at++) {
      const result = yield* apply(visit, at, list.get(at))
      if (result !== undefined) return result
    }
    return []
  },
  getn: (args) => args.table(1).length(),
  insert: (args, { meter }) => {
    const list = args.table(1)
    const end = list.length() + 1
    if (args.count === 2) {
      list.set(end, args.at(2))
      return []
    }
    if (args.count !== 3) throw libraryError("wrong number of arguments to 'insert'")
    const position = args.int(2)
    return shift(list, [Math.max(end, position), position], args.at(3), [], meter)
  },
  *maxn(args, { meter }) {
    let max = 0
    for (const [key] of args.table(1).entries()) {
      if (typeof key === "number" && key > max) max = key
      meter.charge(2 * INSTRUCTION_WORK)
      if (meter.isDue) yield
    }
    return max
  },
  remove: (args, { meter }) => {
    const list = args.table(1)
    const last = list.length()
    const position = args.int(2, last)
    if (position < 1 || position > last) return []
    return shift(list, [position, last], undefined, list.get(position), meter)
  },
  setn: (args) => {
    args.table(1)
    throw libraryError("'setn' is obsolete")
  },
  sort: (args, context) => {
    const list = args.table(1)
    return new Quicksort(list, args.at(2) === undefined ? undefined : args.function(2), context)
      .sort()
  }
})
