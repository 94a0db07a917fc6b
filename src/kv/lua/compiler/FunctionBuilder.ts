/**
 * The function that is being compiled: its instructions, registers and variables. Registers are a
 * stack, with the locals at the bottom and intermediate results above them.
 */
import type { Instruction, Prototype, Variable } from "../Bytecode.ts"
import { ALL, Op } from "../Bytecode.ts"
import type { LuaError } from "../Errors.ts"
import type { Value } from "../Value.ts"
import type { Lexer } from "./Lexer.ts"

/** The limits of one function, as in Lua 5.1. */
export const LOCALS_LIMIT = 200
export const UPVALUES_LIMIT = 60
export const REGISTERS_LIMIT = 250

/**
 * An expression that has been read. Its last instruction is held back, or its target is left open,
 * until the parser knows where the value is needed, or that it is assigned to.
 */
export type Expression = Place | Computed | Constant

export type Place =
  | { readonly kind: "local" | "upvalue"; readonly at: number; readonly variable: Variable }
  | { readonly kind: "global"; readonly variable: Variable }
  | Field

interface Field {
  readonly kind: "field"
  table: number
  key: number
  readonly variable: Variable
  readonly tableVariable: Variable | undefined
}

type Computed =
  /** In a register. */
  | { readonly kind: "held"; readonly at: number; readonly variable?: Variable | undefined }
  /** `a` of the instruction is open. For a call or `...` the number of values is, too. */
  | { readonly kind: "result" | "call" | "vararg"; readonly instruction: Instruction }

interface Constant {
  readonly kind: "constant"
  readonly value: Value
}

export const variableOf = (expression: Expression): Variable | undefined =>
  "variable" in expression ? expression.variable : undefined

interface Local {
  readonly owner: FunctionBuilder
  readonly at: number
  readonly name: string
  /** The local of the same name that this one hides. */
  readonly hidden: Local | undefined
  isCaptured: boolean
}

export class FunctionBuilder {
  readonly enclosing: FunctionBuilder | undefined
  parameters = 0
  varargs: Prototype["varargs"] = "none"
  /** The first free register. */
  free = 0
  /** The jumps out of the innermost loop, if there is a loop. */
  breaks: Array<Instruction> | undefined = undefined
  readonly #lexer: Lexer
  readonly #line: number
  readonly #code: Array<Instruction> = []
  readonly #constants: Array<Value> = []
  readonly #inner: Array<Prototype> = []
  readonly #locals: Array<Local> = []
  /** The locals in scope, also those of enclosing functions, which share this map. */
  readonly #visible: Map<string, Local | undefined>
  readonly #upvalues = new Map<Local, number>()
  readonly #captures: Array<number> = []
  #registers = 0

  constructor(lexer: Lexer, enclosing: FunctionBuilder | undefined, line: number) {
    this.enclosing = enclosing
    this.#lexer = lexer
    this.#line = line
    this.#visible = enclosing === undefined ? new Map() : enclosing.#visible
  }

  finish(): Prototype {
    this.emit(Op.RETURN)
    this.#forgetLocals(0)
    return {
      code: this.#code,
      constants: this.#constants,
      inner: this.#inner,
      captures: this.#captures,
      parameters: this.parameters,
      varargs: this.varargs,
      blankRegisters: Array.from({ length: this.#registers })
    }
  }

  // Instructions

  /** The position of the next instruction. */
  get here(): number {
    return this.#code.length
  }

  get last(): Instruction {
    return this.#code.at(-1)!
  }

  emit(op: Op, a = 0, b = 0, c = 0, variables?: Instruction["variables"]): Instruction {
    const instruction = { op, a, b, c, line: this.#lexer.lastLine, variables }
    this.#code.push(instruction)
    return instruction
  }

  /** Emits an instruction whose target is left open. */
  result(op: Op, b: number, c = 0, variables?: Instruction["variables"]): Expression {
    return { kind: "result", instruction: this.emit(op, 0, b, c, variables) }
  }

  closure(prototype: Prototype): Expression {
    return this.result(Op.CLOSURE, this.#inner.push(prototype) - 1)
  }

  /** Lets the jump go to the next instruction. */
  land(jump: Instruction): void {
    jump.b = this.here
  }

  constant(value: Value): number {
    return ~(this.#constants.push(value) - 1)
  }

  // Registers

  /** Returns the first of `count` new registers. */
  reserve(count: number): number {
    this.free += count
    if (this.free >= REGISTERS_LIMIT) {
      throw this.#lexer.errorNear("function or expression too complex")
    }
    this.#registers = Math.max(this.#registers, this.free)
    return this.free - count
  }

  /** Frees an operand if it is an intermediate result. It must be among the last. */
  release(operand: number): void {
    if (operand >= this.#locals.length) this.free--
  }

  // Variables

  /** The number of locals, and so the register of the next one. */
  get level(): number {
    return this.#locals.length
  }

  /** Gives the next registers these names. */
  declare(...names: ReadonlyArray<string>): void {
    for (const name of names) {
      const hidden = this.#visible.get(name)
      const local = { owner: this, at: this.level, name, hidden, isCaptured: false }
      this.#locals.push(local)
      this.#visible.set(name, local)
    }
  }

  checkRoomForLocals(count: number): void {
    if (this.level + count > LOCALS_LIMIT) throw this.limitError(LOCALS_LIMIT, "local variables")
  }

  /** Ends the scope of the locals from `level` on. */
  leave(level: number): void {
    if (this.#forgetLocals(level)) this.emit(Op.CLOSE, level)
    this.free = level
  }

  resolve(name: string): Place {
    const local = this.#visible.get(name)
    if (local === undefined) return { kind: "global", variable: { kind: "global", name } }
    const kind = local.owner === this ? "local" : "upvalue"
    return {
      kind,
      at: kind === "local" ? local.at : this.#capture(local),
      variable: { kind, name }
    }
  }

  limitError(limit: number, what: string): LuaError {
    const who = this.enclosing === undefined ? "main function" : `function at line ${this.#line}`
    return this.#lexer.error(`${who} has more than ${limit} ${what}`)
  }

  /** Returns whether a closure has captured one of them. */
  #forgetLocals(level: number): boolean {
    const ended = this.#locals.splice(level).toReversed()
    for (const { hidden, name } of ended) this.#visible.set(name, hidden)
    return ended.some(({ isCaptured }) => isCaptured)
  }

  /** The upvalue for a local of an enclosing function. */
  #capture(local: Local): number {
    const known = this.#upvalues.get(local)
    if (known !== undefined) return known
    const enclosing = this.enclosing!
    const source = local.owner === enclosing ? local.at : ~enclosing.#capture(local)
    if (this.#captures.length === UPVALUES_LIMIT) throw this.limitError(UPVALUES_LIMIT, "upvalues")
    local.isCaptured = true
    this.#upvalues.set(local, this.#captures.length)
    return this.#captures.push(source) - 1
  }

  // Expressions

  /** Makes the expression one value that cannot be assigned to, as parentheses do. */
  evaluate(expression: Expression): Expression {
    switch (expression.kind) {
      case "local":
        return { ...expression, kind: "held" }
      case "upvalue":
      case "global":
      case "field":
      case "vararg":
        return { kind: "held", at: this.push(expression), variable: variableOf(expression) }
      case "call":
        return { kind: "held", at: expression.instruction.a }
      default:
        return expression
    }
  }

  /** Puts the value into a new register, and returns that. */
  push(expression: Expression): number {
    this.#releaseAll(expression)
    const register = this.reserve(1)
    this.#load(expression, register)
    return register
  }

  /** Puts the value into a register that is reserved already. */
  move(expression: Expression, register: number): void {
    this.#releaseAll(expression)
    this.#load(expression, register)
  }

  /** A register with the value: a new one, unless it is in one. */
  register(expression: Expression): number {
    const { kind } = expression
    return kind === "local" || kind === "held" ? expression.at : this.push(expression)
  }

  /** A register or a constant with the value. */
  operand(expression: Expression): number {
    return expression.kind === "constant"
      ? this.constant(expression.value)
      : this.register(expression)
  }

  /** An operand for the very next instruction. Its register is free again. */
  lastOperand(expression: Expression): number {
    const operand = this.operand(expression)
    this.release(operand)
    return operand
  }

  /** Pushes the last expression of a list. All values of a call or of `...` go to `Frame.rest`. */
  pushLast(expression: Expression): void {
    if (!this.#spread(expression, ALL)) this.push(expression)
  }

  /** Pushes the last expression of a list, and fills or cuts the list to end before `end`. */
  pushUpTo(expression: Expression | undefined, end: number): void {
    if (expression !== undefined) {
      const first = expression.kind === "call" ? expression.instruction.a : this.free
      const count = Math.max(0, end - first)
      if (this.#spread(expression, count)) this.reserve(count)
      else this.push(expression)
    }
    while (this.free < end) this.push({ kind: "constant", value: undefined })
    this.free = end
  }

  assign(place: Place, expression: Expression): void {
    if (place.kind === "local") return this.move(expression, place.at)
    const value = this.lastOperand(expression)
    if (place.kind === "field") {
      this.emit(Op.SET, place.table, place.key, value, [place.tableVariable])
    } else if (place.kind === "upvalue") this.emit(Op.SET_UPVALUE, 0, place.at, value)
    else this.emit(Op.SET_GLOBAL)
  }

  /** Lets a call or `...` give `count` values from the first free register on. */
  #spread(expression: Expression, count: number): boolean {
    if (expression.kind !== "call" && expression.kind !== "vararg") return false
    this.#releaseAll(expression)
    expression.instruction.a = this.free
    expression.instruction.c = count
    return true
  }

  #releaseAll(expression: Expression): void {
    if (expression.kind === "held") this.release(expression.at)
    else if (expression.kind === "call") this.release(expression.instruction.a)
    else if (expression.kind === "field") {
      this.release(expression.key)
      this.release(expression.table)
    }
  }

  #load(expression: Expression, register: number): void {
    switch (expression.kind) {
      case "constant":
        return this.#copy(this.constant(expression.value), register)
      case "local":
      case "held":
        return this.#copy(expression.at, register)
      case "call":
        return this.#copy(expression.instruction.a, register)
      case "upvalue":
        this.emit(Op.GET_UPVALUE, register, expression.at)
        return
      case "global":
        this.emit(Op.GET_GLOBAL, register, this.constant(expression.variable.name))
        return
      case "field":
        this.emit(Op.GET, register, expression.table, expression.key, [expression.tableVariable])
        return
      default:
        expression.instruction.a = register
    }
  }

  #copy(operand: number, register: number): void {
    if (operand !== register) this.emit(Op.MOVE, register, operand)
  }
}
