/**
 * What the compiler makes and the interpreter runs: instructions of a register machine, much like
 * those of Lua 5.1. Bytecode is never stored or sent, but the number of instructions is the work of
 * a script, so it may change only with the feature level.
 */
import type { Value } from "./Value.ts"

/** How messages name the text of a script. */
export const SCRIPT_CHUNK = "user_script"

/** As a number of values: as many as there are. They are in `Frame.rest`, not in registers. */
export const ALL = -1

/**
 * R[x] is a register and U[x] an upvalue. X[x] is an operand: the register x, or the constant ~x if
 * x is negative. A list is the b registers from a given one on, then `Frame.rest`. The target of a
 * jump is always b.
 */
export const Op = {
  /** R[a] = X[b] */
  MOVE: 0,
  /** R[a] = U[b] */
  GET_UPVALUE: 1,
  /** U[b] = X[c] */
  SET_UPVALUE: 2,
  /** R[a] = the global named X[b] */
  GET_GLOBAL: 3,
  /** Fails, because globals are read-only. */
  SET_GLOBAL: 4,
  /** R[a] = R[b][X[c]] */
  GET: 5,
  /** R[a][X[b]] = X[c] */
  SET: 6,
  /** R[a + 1] = R[b]; R[a] = R[b][X[c]] */
  GET_METHOD: 7,
  /** R[a] = a table with room for b items and c fields */
  NEW_TABLE: 8,
  /** R[a][c + 1], ... = the list from R[a + 1] */
  SET_LIST: 9,
  /** R[a] = X[b] + X[c], and so on */
  ADD: 10,
  SUBTRACT: 11,
  MULTIPLY: 12,
  DIVIDE: 13,
  MODULO: 14,
  POWER: 15,
  EQUAL: 16,
  UNEQUAL: 17,
  LESS: 18,
  AT_MOST: 19,
  /** R[a] = -X[b], and so on */
  NEGATE: 20,
  NOT: 21,
  LENGTH: 22,
  /** R[a] = R[b] .. ... .. R[c] */
  CONCAT: 23,
  JUMP: 24,
  /** Jumps if X[a] is neither nil nor false. */
  JUMP_IF: 25,
  JUMP_UNLESS: 26,
  /** c registers from R[a] = R[a](the list from R[a + 1]) */
  CALL: 27,
  /** The same, but a function of the script takes the place of this one. */
  TAIL_CALL: 28,
  /** Returns the list from R[a]. */
  RETURN: 29,
  /** Checks the start R[a], the limit R[a + 1] and the step R[a + 2], and jumps to `FOR_STEP`. */
  FOR_START: 30,
  /** R[a] += R[a + 2]; unless that is past the limit, R[a + 3] = R[a] and jumps. */
  FOR_STEP: 31,
  /** c registers from R[a + 3] = R[a](R[a + 1], R[a + 2]) */
  ITERATE: 32,
  /** Unless R[a + 3] is nil, R[a + 2] = R[a + 3] and jumps. */
  ITERATE_STEP: 33,
  /** R[a] = a closure of the inner function b */
  CLOSURE: 34,
  /** The locals from R[a] on end: the closures that captured them keep them for themselves. */
  CLOSE: 35,
  /** c registers from R[a] = ... */
  VARARG: 36
} as const

export type Op = typeof Op[keyof typeof Op]

/** Where a script has a value from. Only messages of errors need this. */
export interface Variable {
  readonly kind: "local" | "upvalue" | "global" | "field" | "method"
  readonly name: string
}

export interface Instruction {
  op: Op
  a: number
  b: number
  c: number
  line: number
  /** For each operand that an error may blame, in order. */
  readonly variables: ReadonlyArray<Variable | undefined> | undefined
}

/** A compiled function. It never changes, so all runs share it. */
export interface Prototype {
  readonly code: ReadonlyArray<Instruction>
  readonly constants: ReadonlyArray<Value>
  readonly inner: ReadonlyArray<Prototype>
  /** For each upvalue, the register x or the upvalue ~x of the enclosing function. */
  readonly captures: ReadonlyArray<number>
  readonly parameters: number
  /** Where further arguments go: nowhere, to `...`, or as in Lua 5.0 to a table named `arg`. */
  readonly varargs: "none" | "dots" | "table"
  /** A nil for each register. */
  readonly blankRegisters: ReadonlyArray<Value>
}
