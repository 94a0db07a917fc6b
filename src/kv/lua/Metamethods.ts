/**
 * The operations of Lua that may call a metamethod, as tasks. The interpreter handles plain values
 * by itself and leaves the rest to these. Libraries use them where C does, as in `table.sort`.
 */
import type { Instruction, Variable } from "./Bytecode.ts"
import type { Context } from "./Context.ts"
import type { LuaError } from "./Errors.ts"
import { runtimeError } from "./Errors.ts"
import { flattened } from "./JoinedStrings.ts"
import type { Meter } from "./Meter.ts"
import { INSTRUCTION_WORK } from "./Meter.ts"
import type { Task } from "./Native.ts"
import { call } from "./Native.ts"
import { toText } from "./Numbers.ts"
import { checkKey, Table } from "./Table.ts"
import type { Value } from "./Value.ts"
import { isTruthy, LuaFunction, typeOf } from "./Value.ts"

/** The longest chain of `__index` or `__newindex`: C's `MAXTAGLOOP`. */
const CHAIN_LIMIT = 100

/** What each part of a concatenation counts besides its bytes. */
const JOINT_BYTES = 8

export const metatableOf = (value: Value, { environment }: Context): Table | undefined => {
  if (value instanceof Table) return value.metatable
  return typeof value === "string" ? environment.stringMetatable : undefined
}

export const metamethodOf = (value: Value, event: string, context: Context): Value =>
  metatableOf(value, context)?.get(event)

/** The metamethod of a binary operator: that of the left operand, or else of the right one. */
export const eitherOf = (left: Value, right: Value, event: string, context: Context): Value =>
  metamethodOf(left, event, context) ?? metamethodOf(right, event, context)

export const typeError = (action: string, value: Value, variable?: Variable): LuaError =>
  runtimeError(
    variable === undefined
      ? `attempt to ${action} a ${typeOf(value)} value`
      : `attempt to ${action} ${variable.kind} '${variable.name}' (a ${typeOf(value)} value)`
  )

/** Calls a metamethod and returns its first result. */
export function* apply(method: Value, ...args: ReadonlyArray<Value>): Task<Value> {
  return (yield* call(method, ...args))[0]
}

/** `object[key]` */
export function* index(object: Value, key: Value, context: Context): Task<Value> {
  for (let links = 0; links < CHAIN_LIMIT; links++) {
    const value = object instanceof Table ? object.get(key) : undefined
    if (value !== undefined) return value
    const handler = metamethodOf(object, "__index", context)
    if (handler instanceof LuaFunction) return yield* apply(handler, object, key)
    if (handler === undefined) {
      if (object instanceof Table) return undefined
      throw typeError("index", object)
    }
    context.meter.charge(INSTRUCTION_WORK)
    object = handler
  }
  throw runtimeError("loop in gettable")
}

/** `object[key] = value` */
export function* assign(object: Value, key: Value, value: Value, context: Context): Task<Value> {
  for (let links = 0; links < CHAIN_LIMIT; links++) {
    const handler = metamethodOf(object, "__newindex", context)
    if (object instanceof Table) {
      object.checkWritable()
      checkKey(key)
      if (handler === undefined || object.get(key) !== undefined) {
        object.set(key, value)
        return undefined
      }
    } else if (handler === undefined) throw typeError("index", object)
    if (handler instanceof LuaFunction) return yield* apply(handler, object, key, value)
    context.meter.charge(INSTRUCTION_WORK)
    object = handler
  }
  throw runtimeError("loop in settable")
}

export const isText = (value: Value): value is string | number =>
  typeof value === "string" || typeof value === "number"

/** Concatenates the strings and numbers from `from` up to but not including `to`. */
export const join = (
  values: ReadonlyArray<Value>,
  from: number,
  to: number,
  meter: Meter
): string => {
  let joined = ""
  for (let at = from; at < to; at++) {
    const text = toText(values[at], meter)!
    meter.allocate(JOINT_BYTES + text.length, joined.length)
    joined += text
  }
  return flattened(joined)
}

/** `values[0] .. values[1] .. ...`, from the right. */
export function* concat(
  values: ReadonlyArray<Value>,
  variables: Instruction["variables"],
  context: Context
): Task<Value> {
  let right = values.at(-1)
  for (let at = values.length - 2; at >= 0; at--) {
    const left = values[at]
    if (isText(left) && isText(right)) {
      right = join([left, right], 0, 2, context.meter)
      continue
    }
    const method = eitherOf(left, right, "__concat", context)
    if (method === undefined) {
      throw isText(left)
        ? typeError("concatenate", right, variables?.[at + 1])
        : typeError("concatenate", left, variables?.[at])
    }
    right = yield* apply(method, left, right)
  }
  return right
}

/** `rawequal`. Strings of the same length are compared byte by byte. */
export const isSame = (left: Value, right: Value, meter: Meter): boolean => {
  if (typeof left === "string" && typeof right === "string" && left.length === right.length) {
    meter.charge(left.length >> 2)
  }
  return left === right
}

/** The metamethod of a comparison, if both operands have the same. */
const comparisonOf = (left: Value, right: Value, event: string, context: Context): Value => {
  if (typeOf(left) !== typeOf(right)) return undefined
  const method = metamethodOf(left, event, context)
  return isSame(method, metamethodOf(right, event, context), context.meter) ? method : undefined
}

/** `(left == right) == expected`, for two tables that are not the same. */
export function* isEqual(
  left: Table,
  right: Table,
  expected: boolean,
  context: Context
): Task<boolean> {
  const method = comparisonOf(left, right, "__eq", context)
  return (method !== undefined && isTruthy(yield* apply(method, left, right))) === expected
}

/** `left < right` for two numbers or two strings, which compare as in the locale "C". */
export const isPlainlyLess = (left: Value, right: Value, meter: Meter): boolean | undefined => {
  if (typeof left === "number" && typeof right === "number") return left < right
  if (typeof left !== "string" || typeof right !== "string") return undefined
  meter.charge(Math.min(left.length, right.length))
  return left < right
}

/** `left < right` */
export function* isLess(left: Value, right: Value, context: Context): Task<boolean> {
  const plainly = isPlainlyLess(left, right, context.meter)
  if (plainly !== undefined) return plainly
  const method = comparisonOf(left, right, "__lt", context)
  if (method === undefined) throw orderError(left, right)
  return isTruthy(yield* apply(method, left, right))
}

/**
 * `left <= right`, unless both are numbers or strings. Without `__le` it is `not (right < left)`.
 */
export function* isAtMost(left: Value, right: Value, context: Context): Task<boolean> {
  const method = comparisonOf(left, right, "__le", context)
  if (method !== undefined) return isTruthy(yield* apply(method, left, right))
  const reverse = comparisonOf(right, left, "__lt", context)
  if (reverse === undefined) throw orderError(left, right)
  return !isTruthy(yield* apply(reverse, right, left))
}

const orderError = (left: Value, right: Value): LuaError =>
  runtimeError(
    typeOf(left) === typeOf(right)
      ? `attempt to compare two ${typeOf(left)} values`
      : `attempt to compare ${typeOf(left)} with ${typeOf(right)}`
  )
