/**
 * What the interpreter and the libraries throw. None of these is an `Error`: a script may raise
 * millions of them, and a stack trace of JavaScript would cost more than all else.
 */
import type { Value } from "./Value.ts"

/** An error that `pcall` catches. */
export class LuaError {
  readonly value: Value
  /**
   * The interpreter puts the position of this function before the message, if it is a function of
   * the script: 0 is the running function, 1 its caller. Without a level the value stays as it is.
   */
  readonly level: number | undefined

  constructor(value: Value, level?: number) {
    this.value = value
    this.level = level
  }
}

/** The error of a library function, with the position of its call: C's `luaL_error`. */
export const libraryError = (message: string): LuaError => new LuaError(message, 1)

/** The error of an operation of the language: C's `luaG_runerror`. */
export const runtimeError = (message: string): LuaError => new LuaError(message, 0)

/**
 * C's `luaL_argerror`. The interpreter completes the message, because it names the function as the
 * script did.
 */
export class ArgumentError extends LuaError {
  /** Counted from 1. */
  readonly position: number

  constructor(position: number, problem: string) {
    super(problem, 1)
    this.position = position
  }
}

/**
 * The run has reached its limit of work, or has no room for what it wants to allocate. `pcall` does
 * not catch this.
 */
export class Exhausted {
  readonly _tag = "Exhausted"
}
