/** The global functions of Lua 5.1, as far as Redis 7.0 has them. */
import type { Context } from "./Context.ts"
import { ArgumentError, libraryError, LuaError } from "./Errors.ts"
import { apply, index, isSame, isText, metamethodOf, metatableOf } from "./Metamethods.ts"
import { INSTRUCTION_WORK } from "./Meter.ts"
import type { Body } from "./Native.ts"
import { library, Native, tryCall, VALUES_LIMIT } from "./Native.ts"
import { isBlankFrom, toNumber, toText } from "./Numbers.ts"
import { Table } from "./Table.ts"
import type { Value } from "./Value.ts"
import { isTruthy, LuaFunction, Reference, typeOf } from "./Value.ts"

/** How often `xpcall` calls a handler that fails with the handler's own error. */
const HANDLER_TRIES = 200

const DESCRIPTION_BYTES = 64

const next: Body = (args) => args.table(1).next(args.at(2))

const nextPair = new Native(next)

const nextItem = new Native((args) => {
  const key = args.int(2) + 1
  const value = args.table(1).get(key)
  return value === undefined ? [] : [key, value]
})

/** Redis's own `pcall`, which turns the error of a command, `{err = "..."}`, into its message. */
const pcall: Body = function*({ values }, context) {
  const { hasFailed, results } = yield* tryCall(values[0], values.slice(1))
  if (!hasFailed) return [true, ...results]
  const [error] = results
  if (!(error instanceof Table)) return [false, error]
  const message = yield* index(error, "err", context)
  return isText(message) ? [false, message] : [false, error, message]
}

const xpcall: Body = function*(args) {
  const handler = args.value(2)
  let outcome = yield* tryCall(args.at(1), [])
  if (!outcome.hasFailed) return [true, ...outcome.results]
  for (let tries = 0; tries < HANDLER_TRIES && handler instanceof LuaFunction; tries++) {
    outcome = yield* tryCall(handler, outcome.results)
    if (!outcome.hasFailed) return [false, outcome.results[0]]
  }
  return [false, "error in error handling"]
}

const error: Body = (args, { meter }) => {
  const level = args.int(2, 1)
  const message = level > 0 ? toText(args.at(1), meter) : undefined
  throw message === undefined ? new LuaError(args.at(1)) : new LuaError(message, level)
}

const assert: Body = (args) => {
  if (isTruthy(args.value(1))) return args.values
  throw libraryError(args.string(2, "assertion failed!").split("\0", 1)[0]!)
}

const select: Body = (args) => {
  const first = args.at(1)
  if (typeof first === "string" && first.startsWith("#")) return args.count - 1
  const position = args.int(1)
  const from = position < 0 ? args.count + position : position
  if (from < 1) throw new ArgumentError(1, "index out of range")
  return args.values.slice(from)
}

const unpack: Body = (args, { meter }) => {
  const table = args.table(1)
  const first = args.int(2, 1)
  const count = (args.at(3) === undefined ? table.length() : args.int(3)) - first + 1
  if (count + args.count > VALUES_LIMIT) throw libraryError("too many results to unpack")
  const values: Array<Value> = []
  for (let at = 0; at < count; at++) values.push(table.get(first + at))
  meter.charge(values.length)
  return values
}

const UNSIGNED_BITS = 64

/** For each base, a pattern for the sign and for the digits after the leading zeros. */
const INTEGERS = Array.from({ length: 37 }, (_, base) => {
  const digit = `[${"0123456789abcdefghijklmnopqrstuvwxyz".slice(0, base)}]`
  return new RegExp(
    `^[ \\t-\\r]*([+-]?)${base === 16 ? "(?:0x)?" : ""}(?=${digit})0*(${digit}*)`,
    "i"
  )
})

/** C's `strtoul` of the whole text. */
const parseUnsigned = (text: string, base: number): number | undefined => {
  const [all, sign, digits = ""] = INTEGERS[base]!.exec(text) ?? []
  if (all === undefined || !isBlankFrom(text, all.length)) return undefined
  let value = 0n
  for (const digit of digits.slice(0, UNSIGNED_BITS + 1)) {
    value = value * BigInt(base) + BigInt(Number.parseInt(digit, base))
  }
  const greatest = BigInt.asUintN(UNSIGNED_BITS, -1n)
  if (value > greatest) return Number(greatest)
  return Number(sign === "-" ? BigInt.asUintN(UNSIGNED_BITS, -value) : value)
}

const tonumber: Body = (args, { meter }) => {
  const base = args.int(2, 10)
  if (base === 10) return toNumber(args.value(1), meter)
  const text = args.string(1)
  if (base < 2 || base > 36) throw new ArgumentError(2, "base out of range")
  meter.charge((text.length + 4) * 4 * INSTRUCTION_WORK)
  return parseUnsigned(text, base)
}

const describe = (value: Value, context: Context): string => {
  if (!(value instanceof Reference)) return toText(value, context.meter) ?? String(value ?? "nil")
  context.meter.allocate(DESCRIPTION_BYTES)
  return `${value.type}: 0x${context.addressOf(value).toString(16).padStart(12, "0")}`
}

const tostring: Body = (args, context) => {
  const value = args.value(1)
  const method = metamethodOf(value, "__tostring", context)
  return method === undefined ? describe(value, context) : apply(method, value)
}

const getmetatable: Body = (args, context) => {
  const metatable = metatableOf(args.value(1), context)
  return metatable?.get("__metatable") ?? metatable
}

const setmetatable: Body = (args) => {
  const table = args.table(1)
  const metatable = args.at(2)
  if (args.count < 2 || !(metatable === undefined || metatable instanceof Table)) {
    throw new ArgumentError(2, "nil or table expected")
  }
  if (table.metatable?.get("__metatable") !== undefined) {
    throw libraryError("cannot change a protected metatable")
  }
  table.checkWritable()
  table.metatable = metatable
  return table
}

const refused = (name: string, advice: string): Body => () => {
  throw libraryError(`'${name}' is not supported by raftcache: ${advice}`)
}

const NO_LOADING = "send the code with EVAL or SCRIPT LOAD"

/** For hosts that do not offer Coroutines.ts. */
const coroutine = library(Object.fromEntries(
  ["create", "resume", "running", "status", "wrap", "yield"]
    .map((name) => [name, refused(`coroutine.${name}`, "use closures instead of coroutines")])
))

export const base: Readonly<Record<string, Body | Value>> = {
  _VERSION: "Lua 5.1",
  assert,
  // What the engine has allocated differs between replicas.
  collectgarbage: () => 0,
  coroutine,
  error,
  gcinfo: () => 0,
  getmetatable,
  ipairs: (args) => [nextItem, args.table(1), 0],
  load: refused("load", NO_LOADING),
  loadstring: refused("loadstring", NO_LOADING),
  next,
  pairs: (args) => [nextPair, args.table(1), undefined],
  pcall,
  rawequal: (args, { meter }) => isSame(args.value(1), args.value(2), meter),
  rawget: (args) => args.table(1).get(args.value(2)),
  rawset: (args) => {
    args.table(1).set(args.value(2), args.value(3))
    return args.at(1)
  },
  select,
  setmetatable,
  tonumber,
  tostring,
  type: (args) => typeOf(args.value(1)),
  unpack,
  xpcall
}
