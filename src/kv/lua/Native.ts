/**
 * Functions of the libraries. A plain one returns its results:
 *
 *     new Native((args, { meter }) => {
 *       const text = args.string(1)
 *       meter.allocate(text.length)
 *       return reverse(text)
 *     })
 *
 * One that may run long or calls back is a generator, or returns one when it must:
 *
 *     new Native(function*(args, { meter }) {
 *       for (const [key, value] of args.table(1).entries()) {
 *         yield* call(args.function(2), key, value)
 *         if (meter.isDue) yield
 *       }
 *       return []
 *     })
 *
 * The interpreter counts the call, its arguments and its results. The function counts the rest.
 */
import type { Context } from "./Context.ts"
import { ArgumentError } from "./Errors.ts"
import type { Meter } from "./Meter.ts"
import { toNumber, toText } from "./Numbers.ts"
import { Table } from "./Table.ts"
import type { Value } from "./Value.ts"
import { LuaFunction, typeOf } from "./Value.ts"

/** The most arguments and results of a library function together: C's `LUAI_MAXCSTACK`. */
export const VALUES_LIMIT = 8_000

/** One value, or any number of them. `undefined` is one nil, and `[]` is no result. */
export type Results = Value | Array<Value>

/**
 * Work that yields `undefined` to pause, or a call for the interpreter to make. It may delegate to
 * `Steps`. If the call raises an error, the task is closed: only its `finally` blocks run.
 */
export type Task<A = Results> = Generator<Call | undefined, A, undefined>

export type Body = (args: Arguments, context: Context) => Results | Task

export class Native extends LuaFunction {
  readonly body: Body

  constructor(body: Body) {
    super()
    this.body = body
  }
}

/** A read-only table of functions and constants, which all runs share. */
export const library = (members: Readonly<Record<string, Body | Value>>): Table =>
  Table.shared(Object.fromEntries(
    Object.entries(members).map((
      [name, member]
    ) => [name, typeof member === "function" ? new Native(member) : member])
  ))

export interface Call {
  readonly callee: Value
  readonly args: ReadonlyArray<Value>
  /** Whether an error ends at this call. */
  readonly isProtected: boolean
  /** Set by the interpreter: the results, or the error. */
  results: Array<Value>
  hasFailed: boolean
}

export const callOf = (callee: Value, args: ReadonlyArray<Value>, isProtected: boolean): Call => ({
  callee,
  args,
  isProtected,
  results: [],
  hasFailed: false
})

/** Calls a value and returns its results. */
export function* call(callee: Value, ...args: ReadonlyArray<Value>): Task<Array<Value>> {
  const request = callOf(callee, args, false)
  yield request
  return request.results
}

/** Calls a value and catches its errors. */
export function* tryCall(callee: Value, args: ReadonlyArray<Value>): Task<Call> {
  const request = callOf(callee, args, true)
  yield request
  return request
}

/**
 * The arguments of a call, by their position from 1, with the checks and conversions of C's
 * `luaL_check*`. With a fallback, which stands for nil, they are `luaL_opt*`.
 */
export class Arguments {
  /** The function may keep or change this array. */
  readonly values: Array<Value>
  readonly #meter: Meter

  constructor(values: Array<Value>, meter: Meter) {
    this.values = values
    this.#meter = meter
  }

  get count(): number {
    return this.values.length
  }

  /** Nil if the argument is missing. */
  at(position: number): Value {
    return this.values[position - 1]
  }

  /** Any value, also nil, but it must be there. */
  value(position: number): Value {
    if (position > this.count) throw new ArgumentError(position, "value expected")
    return this.at(position)
  }

  string(position: number, fallback?: string): string {
    return toText(this.at(position) ?? fallback, this.#meter) ?? this.#refuse(position, "string")
  }

  number(position: number, fallback?: number): number {
    return toNumber(this.at(position) ?? fallback, this.#meter) ?? this.#refuse(position, "number")
  }

  /** `luaL_checkinteger`: 64 bits. A number that does not fit is -2^63, as on x86. */
  integer(position: number, fallback?: number): number {
    const number = this.number(position, fallback)
    return Math.abs(number) < 2 ** 63 ? Math.trunc(number) + 0 : -(2 ** 63)
  }

  /** `luaL_checkint`: the low 32 bits of `integer`. */
  int(position: number, fallback?: number): number {
    return this.integer(position, fallback) | 0
  }

  table(position: number): Table {
    const value = this.at(position)
    return value instanceof Table ? value : this.#refuse(position, "table")
  }

  function(position: number): LuaFunction {
    const value = this.at(position)
    return value instanceof LuaFunction ? value : this.#refuse(position, "function")
  }

  /** `luaL_typerror`. */
  mismatch(position: number, expected: string): ArgumentError {
    const found = position > this.count ? "no value" : typeOf(this.at(position))
    return new ArgumentError(position, `${expected} expected, got ${found}`)
  }

  #refuse(position: number, expected: string): never {
    throw this.mismatch(position, expected)
  }
}
