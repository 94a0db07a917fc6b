/**
 * Reads expressions and emits their instructions in the same pass. There is no tree of syntax, so
 * only nesting uses JavaScript's stack, and `nested` bounds that.
 */
import type { Variable } from "../Bytecode.ts"
import { Op } from "../Bytecode.ts"
import type { Expression, Place } from "./FunctionBuilder.ts"
import { FunctionBuilder, variableOf } from "./FunctionBuilder.ts"
import { Lexer } from "./Lexer.ts"

/** The deepest nesting of blocks and expressions, as in Lua 5.1. */
export const NESTING_LIMIT = 200

/** A constructor stores its items in batches of this size, so that it needs few registers. */
const ITEMS_AT_ONCE = 50

interface Operator {
  readonly op: Op
  /** How strongly it binds the operand on each side. */
  readonly left: number
  readonly right: number
  /** `a > b` is `b < a`. */
  readonly isSwapped?: true
}

const BINARY = new Map<string, Operator>([
  ["or", { op: Op.JUMP_IF, left: 1, right: 1 }],
  ["and", { op: Op.JUMP_UNLESS, left: 2, right: 2 }],
  ["==", { op: Op.EQUAL, left: 3, right: 3 }],
  ["~=", { op: Op.UNEQUAL, left: 3, right: 3 }],
  ["<", { op: Op.LESS, left: 3, right: 3 }],
  ["<=", { op: Op.AT_MOST, left: 3, right: 3 }],
  [">", { op: Op.LESS, left: 3, right: 3, isSwapped: true }],
  [">=", { op: Op.AT_MOST, left: 3, right: 3, isSwapped: true }],
  ["..", { op: Op.CONCAT, left: 5, right: 4 }],
  ["+", { op: Op.ADD, left: 6, right: 6 }],
  ["-", { op: Op.SUBTRACT, left: 6, right: 6 }],
  ["*", { op: Op.MULTIPLY, left: 7, right: 7 }],
  ["/", { op: Op.DIVIDE, left: 7, right: 7 }],
  ["%", { op: Op.MODULO, left: 7, right: 7 }],
  ["^", { op: Op.POWER, left: 10, right: 9 }]
])

const UNARY = new Map<string, Op>([["-", Op.NEGATE], ["not", Op.NOT], ["#", Op.LENGTH]])
const UNARY_PRIORITY = 8

const LITERALS = new Map([["nil", undefined], ["true", true], ["false", false]])

/** Lua keeps four significant bits of a constructor's size, rounded up. `#` can tell. */
const roundedSize = (size: number): number => size < 16 ? size : 2 * roundedSize((size + 1) >> 1)

export abstract class ExpressionParser {
  protected readonly lexer: Lexer
  protected builder: FunctionBuilder
  #depth = 0

  constructor(source: string, chunkName: string) {
    this.lexer = new Lexer(source, chunkName)
    this.builder = new FunctionBuilder(this.lexer, undefined, 0)
  }

  /** Reads the parameters and the body of a function. */
  protected abstract functionBody(line: number, isMethod: boolean): Expression

  protected nested<A>(read: () => A): A {
    if (++this.#depth >= NESTING_LIMIT) throw this.lexer.error("chunk has too many syntax levels")
    const result = read()
    this.#depth--
    return result
  }

  /** Reads up to the first operator that binds no more strongly than `priority`. */
  protected expression(priority = 0): Expression {
    return this.nested(() => {
      let left = this.#unary()
      for (;;) {
        const operator = BINARY.get(this.lexer.token.kind)
        if (operator === undefined || operator.left <= priority) return left
        this.lexer.advance()
        left = this.#binary(left, operator)
      }
    })
  }

  /** Pushes all expressions of a list but the last, which it returns. */
  protected list(first = this.expression()): Expression {
    let last = first
    while (this.lexer.accept(",")) {
      this.builder.push(last)
      last = this.expression()
    }
    return last
  }

  /** A name or an expression in parentheses, with the fields and calls that follow it. */
  protected suffixed(): Expression {
    const { builder, lexer } = this
    for (let left = this.#prefix();;) {
      switch (lexer.token.kind) {
        case ".":
          left = this.namedField(left)
          break
        case "[":
          left = this.#field(left, () => this.#bracketed())
          break
        case ":":
          left = this.#methodCall(left)
          break
        case "(":
        case "{":
        case "<string>":
          left = this.#call(builder.push(left), variableOf(left))
          break
        default:
          return left
      }
    }
  }

  /** Reads `.name` or `:name`. */
  protected namedField(table: Expression): Place {
    return this.#field(table, () => {
      this.lexer.advance()
      return { kind: "constant", value: this.lexer.name() }
    })
  }

  #field(object: Expression, readKey: () => Expression): Place {
    const table = this.builder.register(object)
    const key = readKey()
    const text = key.kind === "constant" && typeof key.value === "string" ? key.value : "?"
    // As in C, a name in an error ends at its first zero byte.
    const name = text.split("\0", 1)[0]!
    return {
      kind: "field",
      table,
      key: this.builder.operand(key),
      variable: { kind: "field", name },
      tableVariable: variableOf(object)
    }
  }

  #bracketed(): Expression {
    this.lexer.advance()
    const key = this.builder.evaluate(this.expression())
    this.lexer.expect("]")
    return key
  }

  #prefix(): Expression {
    const { builder, lexer } = this
    const { line } = lexer
    if (lexer.token.kind === "<name>") return builder.resolve(lexer.name())
    if (!lexer.accept("(")) throw lexer.errorNear("unexpected symbol")
    const inner = this.expression()
    lexer.expectClosing(")", "(", line)
    return builder.evaluate(inner)
  }

  #methodCall(object: Expression): Expression {
    const { builder, lexer } = this
    lexer.advance()
    const name = lexer.name()
    const source = builder.register(object)
    builder.release(source)
    const callee = builder.reserve(2)
    builder.emit(Op.GET_METHOD, callee, source, builder.constant(name), [variableOf(object)])
    return this.#call(callee, { kind: "method", name })
  }

  /** Reads the arguments for the function in the register `callee`. */
  #call(callee: number, variable: Variable | undefined): Expression {
    const { builder, lexer } = this
    const { line, token: { kind } } = lexer
    if (kind === "{" || kind === "<string>") builder.push(this.#simple())
    else if (kind !== "(") throw lexer.errorNear("function arguments expected")
    else if (line !== lexer.lastLine) {
      throw lexer.errorNear("ambiguous syntax (function call x new statement)")
    } else {
      lexer.advance()
      const last = lexer.token.kind === ")" ? undefined : this.list()
      lexer.expectClosing(")", "(", line)
      if (last !== undefined) builder.pushLast(last)
    }
    const instruction = builder.emit(Op.CALL, callee, builder.free - callee - 1, 1, [variable])
    instruction.line = line
    builder.free = callee + 1
    return { kind: "call", instruction }
  }

  #simple(): Expression {
    const { builder, lexer } = this
    const { kind } = lexer.token
    if (kind === "<number>" || kind === "<string>" || LITERALS.has(kind)) {
      return { kind: "constant", value: lexer.advance().value ?? LITERALS.get(kind) }
    }
    if (kind === "{") return this.#table()
    if (lexer.accept("function")) return this.functionBody(lexer.line, false)
    if (kind !== "...") return this.suffixed()
    if (builder.varargs === "none") {
      throw lexer.errorNear("cannot use '...' outside a vararg function")
    }
    builder.varargs = "dots"
    const instruction = builder.emit(Op.VARARG, 0, 0, 1)
    lexer.advance()
    return { kind: "vararg", instruction }
  }

  #unary(): Expression {
    const op = UNARY.get(this.lexer.token.kind)
    if (op === undefined) return this.#simple()
    this.lexer.advance()
    const inner = this.expression(UNARY_PRIORITY)
    if (op === Op.NEGATE && inner.kind === "constant" && typeof inner.value === "number") {
      return { kind: "constant", value: -inner.value }
    }
    const operand = this.builder.lastOperand(inner)
    return this.builder.result(op, operand, operand, [variableOf(inner)])
  }

  #binary(left: Expression, { isSwapped, op, right: priority }: Operator): Expression {
    if (op === Op.CONCAT) return this.#concatenation(left, priority)
    const { builder } = this
    if (op === Op.JUMP_IF || op === Op.JUMP_UNLESS) {
      const at = builder.push(left)
      const jump = builder.emit(op, at)
      builder.release(at)
      builder.push(this.expression(priority))
      builder.land(jump)
      return { kind: "held", at }
    }
    const first = builder.operand(left)
    const right = this.expression(priority)
    const second = builder.lastOperand(right)
    builder.release(first)
    return isSwapped
      ? builder.result(op, second, first)
      : builder.result(op, first, second, [variableOf(left), variableOf(right)])
  }

  /** A whole chain is one instruction, so that no string is made for a part of it. */
  #concatenation(left: Expression, priority: number): Expression {
    const { builder, lexer } = this
    const first = builder.push(left)
    const variables = [variableOf(left)]
    do {
      const next = this.expression(priority + 1)
      builder.push(next)
      variables.push(variableOf(next))
    } while (lexer.accept(".."))
    builder.free = first
    return builder.result(Op.CONCAT, first, first + variables.length - 1, variables)
  }

  #table(): Expression {
    const { builder, lexer } = this
    const { line } = lexer
    const table = builder.reserve(1)
    const creation = builder.emit(Op.NEW_TABLE, table)
    let stored = 0
    let item: Expression | undefined
    const storeItems = (): void => {
      const count = builder.free - table - 1
      builder.emit(Op.SET_LIST, table, count, stored)
      builder.free = table + 1
      stored += count
    }
    lexer.advance()
    while (lexer.token.kind !== "}") {
      if (item !== undefined && builder.push(item) === table + ITEMS_AT_ONCE) storeItems()
      item = this.#keyedField(table) ? undefined : this.expression()
      if (item === undefined) creation.c++
      if (!lexer.accept(",") && !lexer.accept(";")) break
    }
    lexer.expectClosing("}", "{", line)
    if (item !== undefined) builder.pushLast(item)
    if (item !== undefined || builder.free > table + 1) storeItems()
    creation.b = roundedSize(stored)
    return { kind: "held", at: table }
  }

  /** Reads `name = value` or `[key] = value` of a constructor, if one of them comes next. */
  #keyedField(table: number): boolean {
    const { builder, lexer } = this
    const isNamed = lexer.token.kind === "<name>" && lexer.peek().kind === "="
    if (!isNamed && lexer.token.kind !== "[") return false
    const key = isNamed ? builder.constant(lexer.name()) : builder.operand(this.#bracketed())
    lexer.expect("=")
    builder.emit(Op.SET, table, key, builder.lastOperand(this.expression()))
    builder.release(key)
    return true
  }
}
