/**
 * Compiles Lua 5.1 to bytecode in one pass, in time and memory proportional to the text. This file
 * reads statements and functions.
 */
import type { Instruction, Prototype, Variable } from "../Bytecode.ts"
import { Op, SCRIPT_CHUNK } from "../Bytecode.ts"
import { ExpressionParser, NESTING_LIMIT } from "./ExpressionParser.ts"
import type { Expression, Place } from "./FunctionBuilder.ts"
import { FunctionBuilder } from "./FunctionBuilder.ts"

const BLOCK_ENDS = new Set(["else", "elseif", "end", "until", "<eof>"])

/** The hidden locals of a `for` loop. No script can spell their names. */
const LOOP_STATE = ["(for generator)", "(for state)", "(for control)"] as const

/** Throws a `LuaError` with a message if the text is no program. */
export const compile = (source: string, chunkName = SCRIPT_CHUNK): Prototype =>
  new Compiler(source, chunkName).program()

class Compiler extends ExpressionParser {
  program(): Prototype {
    this.builder.varargs = "dots"
    this.#statements()
    this.lexer.expect("<eof>")
    return this.builder.finish()
  }

  protected functionBody(line: number, isMethod: boolean): Expression {
    const { builder: enclosing, lexer } = this
    const builder = this.builder = new FunctionBuilder(lexer, enclosing, line)
    lexer.expect("(")
    if (isMethod) builder.declare("self")
    if (lexer.token.kind !== ")") this.#parameters()
    builder.parameters = builder.level - (builder.varargs === "none" ? 0 : 1)
    builder.reserve(builder.level)
    lexer.expect(")")
    this.#statements()
    lexer.expectClosing("end", "function", line)
    this.builder = enclosing
    return enclosing.closure(builder.finish())
  }

  #parameters(): void {
    const { builder, lexer } = this
    do {
      if (lexer.accept("...")) builder.varargs = "table"
      else if (lexer.token.kind !== "<name>") throw lexer.errorNear("<name> or '...' expected")
      const name = builder.varargs === "none" ? lexer.name() : "arg"
      builder.checkRoomForLocals(1)
      builder.declare(name)
    } while (builder.varargs === "none" && lexer.accept(","))
  }

  #statements(): void {
    const { builder, lexer } = this
    this.nested(() => {
      for (let isLast = false; !isLast && !BLOCK_ENDS.has(lexer.token.kind);) {
        isLast = lexer.token.kind === "return" || lexer.token.kind === "break"
        this.#statement()
        lexer.accept(";")
        builder.free = builder.level
      }
    })
  }

  #block(): void {
    const { level } = this.builder
    this.#statements()
    this.builder.leave(level)
  }

  #statement(): void {
    const { lexer } = this
    const { line } = lexer
    if (lexer.accept("local")) {
      return lexer.accept("function")
        ? this.#localFunction()
        : this.#local()
    }
    if (lexer.accept("if")) return this.#if(line)
    if (lexer.accept("return")) return this.#return()
    if (lexer.accept("for")) return this.#loop(() => this.#for(line))
    if (lexer.accept("while")) return this.#loop(() => this.#while(line))
    if (lexer.accept("repeat")) return this.#loop(() => this.#repeat(line))
    if (lexer.accept("break")) return this.#break()
    if (lexer.accept("function")) return this.#function(line)
    if (lexer.accept("do")) {
      this.#block()
      return lexer.expectClosing("end", "do", line)
    }
    const first = this.suffixed()
    if (first.kind === "call") first.instruction.c = 0
    else this.#assignment(first)
  }

  /** Reads further names after a comma each, for new locals. */
  #names(names: Array<string>): Array<string> {
    for (;; names.push(this.lexer.name())) {
      this.builder.checkRoomForLocals(names.length)
      if (!this.lexer.accept(",")) return names
    }
  }

  #local(): void {
    const { builder, lexer } = this
    const names = this.#names([lexer.name()])
    builder.pushUpTo(lexer.accept("=") ? this.list() : undefined, builder.level + names.length)
    builder.declare(...names)
  }

  #localFunction(): void {
    const { builder, lexer } = this
    const name = lexer.name()
    builder.checkRoomForLocals(1)
    builder.declare(name)
    const register = builder.reserve(1)
    builder.move(this.functionBody(lexer.line, false), register)
  }

  #function(line: number): void {
    const { builder, lexer } = this
    let place = builder.resolve(lexer.name())
    while (lexer.token.kind === ".") place = this.namedField(place)
    const isMethod = lexer.token.kind === ":"
    if (isMethod) place = this.namedField(place)
    builder.assign(place, this.functionBody(line, isMethod))
    builder.last.line = line
  }

  #assignment(first: Expression): void {
    const { builder, lexer } = this
    const places = [this.#place(first)]
    while (lexer.accept(",")) {
      const place = this.#place(this.suffixed())
      if (place.kind === "local") this.#preserve(place, places)
      if (places.push(place) >= NESTING_LIMIT) {
        throw builder.limitError(NESTING_LIMIT - 2, "variables in assignment")
      }
    }
    lexer.expect("=")
    const values = builder.free
    const value = this.expression()
    if (places.length === 1 && lexer.token.kind !== ",") return builder.assign(places[0]!, value)
    builder.pushUpTo(this.list(value), values + places.length)
    while (places.length > 0) builder.assign(places.pop()!, { kind: "held", at: builder.free - 1 })
  }

  #place(expression: Expression): Place {
    const { kind } = expression
    if (kind === "local" || kind === "upvalue" || kind === "global" || kind === "field") {
      return expression
    }
    throw this.lexer.errorNear("syntax error")
  }

  /** In `t[i], i = ...` the field must use the old `i`, although `i` is assigned first. */
  #preserve(local: Place, earlier: ReadonlyArray<Place>): void {
    const register = this.builder.register(local)
    let copy: number | undefined
    for (const place of earlier) {
      if (place.kind !== "field") continue
      if (place.table === register) place.table = copy ??= this.builder.push(local)
      if (place.key === register) place.key = copy ??= this.builder.push(local)
    }
  }

  #return(): void {
    const { builder, lexer } = this
    const first = builder.free
    if (!BLOCK_ENDS.has(lexer.token.kind) && lexer.token.kind !== ";") {
      const last = this.list()
      builder.pushLast(last)
      if (last.kind === "call" && last.instruction.a === first) last.instruction.op = Op.TAIL_CALL
    }
    builder.emit(Op.RETURN, first, builder.free - first)
  }

  /** Reads a condition, and returns the jump that is taken unless it holds. */
  #condition(): Instruction {
    return this.builder.emit(Op.JUMP_UNLESS, this.builder.lastOperand(this.expression()))
  }

  #if(line: number): void {
    const { builder, lexer } = this
    const exits: Array<Instruction> = []
    do {
      const skip = this.#condition()
      lexer.expect("then")
      this.#block()
      if (lexer.token.kind !== "end") exits.push(builder.emit(Op.JUMP))
      builder.land(skip)
    } while (lexer.accept("elseif"))
    if (lexer.accept("else")) this.#block()
    lexer.expectClosing("end", "if", line)
    for (const exit of exits) builder.land(exit)
  }

  #loop(read: () => void): void {
    const { builder } = this
    const { breaks: outer, level } = builder
    const breaks: Array<Instruction> = builder.breaks = []
    read()
    builder.leave(level)
    builder.breaks = outer
    for (const jump of breaks) builder.land(jump)
    // A break skips the ends of the blocks that it leaves.
    if (breaks.length > 0) builder.emit(Op.CLOSE, level)
  }

  #break(): void {
    const { builder, lexer } = this
    if (builder.breaks === undefined) throw lexer.errorNear("no loop to break")
    builder.breaks.push(builder.emit(Op.JUMP))
  }

  #while(line: number): void {
    const { builder, lexer } = this
    const start = builder.here
    const exit = this.#condition()
    lexer.expect("do")
    this.#block()
    builder.emit(Op.JUMP, 0, start)
    lexer.expectClosing("end", "while", line)
    builder.land(exit)
  }

  /** The condition sees the locals of the body. */
  #repeat(line: number): void {
    const { builder, lexer } = this
    const { here: start, level } = builder
    this.#statements()
    lexer.expectClosing("until", "repeat", line)
    const condition = builder.operand(this.expression())
    builder.leave(level)
    builder.emit(Op.JUMP_UNLESS, condition, start)
  }

  #for(line: number): void {
    const { builder, lexer } = this
    const state = builder.level
    const names = [...LOOP_STATE, lexer.name()]
    const { kind } = lexer.token
    if (kind === "=") {
      builder.checkRoomForLocals(names.length)
      this.#range()
      const start = this.#forBody(Op.FOR_START, names)
      builder.emit(Op.FOR_STEP, state, start).line = line
    } else if (kind === "," || kind === "in") {
      this.#names(names)
      lexer.expect("in")
      const { line: listLine } = lexer
      builder.pushUpTo(this.list(), state + LOOP_STATE.length)
      const start = this.#forBody(Op.JUMP, names)
      const generator: Variable = { kind: "local", name: LOOP_STATE[0] }
      builder.emit(Op.ITERATE, state, 0, names.length - LOOP_STATE.length, [generator])
        .line = listLine
      builder.emit(Op.ITERATE_STEP, state, start)
    } else throw lexer.errorNear("'=' or 'in' expected")
    lexer.expectClosing("end", "for", line)
  }

  /** Reads `= start, limit, step`. */
  #range(): void {
    const { builder, lexer } = this
    lexer.expect("=")
    builder.push(this.expression())
    lexer.expect(",")
    builder.push(this.expression())
    builder.push(lexer.accept(",") ? this.expression() : { kind: "constant", value: 1 })
  }

  /** Reads the body, which `entry` jumps over, and returns the position of its start. */
  #forBody(entry: Op, names: ReadonlyArray<string>): number {
    const { builder, lexer } = this
    const state = builder.level
    lexer.expect("do")
    const jump = builder.emit(entry, state)
    const start = builder.here
    builder.reserve(names.length - LOOP_STATE.length)
    builder.declare(...names)
    this.#statements()
    builder.leave(state + LOOP_STATE.length)
    builder.land(jump)
    return start
  }
}
