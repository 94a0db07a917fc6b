/**
 * Recursion for the codecs that does not use JavaScript's stack, whose size differs between nodes.
 * A codec has a generator for each value. It yields the generator of a nested value, and receives
 * that one's result.
 */
import type { Meter } from "../Meter.ts"
import { INSTRUCTION_WORK } from "../Meter.ts"
import type { Task } from "../Native.ts"
import type { Table } from "../Table.ts"
import type { Value } from "../Value.ts"
import type { Pausing } from "./TextBuilder.ts"

/** The deepest nesting of decoded or encoded tables. The stack of C's Lua holds about as many. */
export const NESTING_LIMIT = 4_000

const VALUE_WORK = 8 * INSTRUCTION_WORK

/** It may also yield `undefined`, to pause. */
export interface Nested extends Generator<Nested | undefined, Value, Value> {}

export function* run(outermost: Nested, meter: Meter): Task<Value> {
  const stack = [outermost]
  let result: Value
  while (stack.length > 0) {
    const step = stack[stack.length - 1]!.next(result)
    result = undefined
    if (step.done === true) {
      result = step.value
      stack.pop()
    } else if (step.value !== undefined) {
      meter.charge(VALUE_WORK)
      stack.push(step.value)
    }
    if (meter.isDue) yield
  }
  return result
}

export interface Shape {
  readonly count: number
  /** The greatest key, or 0, if all keys are positive integers of 32 bits. */
  readonly lastIndex: number | undefined
}

/** Examines the keys of a table, which decide whether it is encoded as an array. */
export function* shapeOf(table: Table, meter: Meter): Pausing<Shape> {
  let count = 0
  let lastIndex: number | undefined = 0
  for (const [key] of table.entries()) {
    count++
    const isIndex = typeof key === "number" && key >= 1 && key === (key | 0)
    lastIndex = isIndex && lastIndex !== undefined ? Math.max(lastIndex, key) : undefined
    meter.charge(2 * INSTRUCTION_WORK)
    if (meter.isDue) yield
  }
  return { count, lastIndex }
}
