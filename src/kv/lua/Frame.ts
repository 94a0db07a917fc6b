/** The functions of a script at run time: closures, and the frames of their calls. */
import type { Instruction, Prototype } from "./Bytecode.ts"
import { ALL } from "./Bytecode.ts"
import { runtimeError } from "./Errors.ts"
import type { Meter } from "./Meter.ts"
import { VALUES_LIMIT } from "./Native.ts"
import { Table } from "./Table.ts"
import type { Value } from "./Value.ts"
import { LuaFunction } from "./Value.ts"

/** The most arguments or results of any call. */
export const LIST_LIMIT = 2 * VALUES_LIMIT

/** Estimates of the memory in V8. */
const VALUE_BYTES = 8
const FRAME_BYTES = 160

const NONE: ReadonlyArray<Value> = []

/** A captured local: a register of its frame while its scope lasts, and then a cell of its own. */
export interface Upvalue {
  cells: Array<Value>
  at: number
}

export class Closure extends LuaFunction {
  readonly prototype: Prototype
  readonly upvalues: ReadonlyArray<Upvalue>

  constructor(prototype: Prototype, upvalues: ReadonlyArray<Upvalue>) {
    super()
    this.prototype = prototype
    this.upvalues = upvalues
  }
}

export class Frame {
  readonly closure: Closure
  readonly registers: Array<Value>
  readonly varargs: ReadonlyArray<Value> = NONE
  /** The position of the next instruction. */
  next = 0
  /**
   * The values of a call or of `...` at the end of a list, until the next instruction takes them.
   */
  rest: ReadonlyArray<Value> = NONE
  /** How many frames this one has replaced by tail calls. */
  tailCalls = 0
  readonly #constants: ReadonlyArray<Value>
  #resultsAt = 0
  #resultCount = 0
  /** The upvalues that point into `registers`, by register. */
  #open: Array<Upvalue | undefined> | undefined = undefined

  constructor(closure: Closure, args: ReadonlyArray<Value>, meter: Meter) {
    const { blankRegisters, constants, parameters, varargs } = closure.prototype
    meter.charge(blankRegisters.length >> 2)
    const registers = blankRegisters.slice()
    for (let at = Math.min(parameters, args.length) - 1; at >= 0; at--) registers[at] = args[at]
    this.closure = closure
    this.registers = registers
    this.#constants = constants
    if (varargs === "none") return
    const further = args.slice(parameters)
    meter.allocate(further.length * VALUE_BYTES)
    if (varargs === "dots") this.varargs = further
    else {
      const table = registers[parameters] = new Table(meter, further, 1)
      table.set("n", further.length)
    }
  }

  /** The instruction that is running, or whose call is. */
  get current(): Instruction {
    return this.closure.prototype.code[Math.max(0, this.next - 1)]!
  }

  /** Counted only if the frame waits in a coroutine, because the stack has a limit of its own. */
  get sizeBytes(): number {
    return FRAME_BYTES + this.registers.length * VALUE_BYTES
  }

  operand(operand: number): Value {
    return operand >= 0 ? this.registers[operand] : this.#constants[~operand]
  }

  /** Takes `count` registers and then `rest`. */
  list(first: number, count: number, meter: Meter): Array<Value> {
    const { registers, rest } = this
    const length = count + rest.length
    meter.charge(length)
    if (length > LIST_LIMIT) throw runtimeError("stack overflow")
    const values = new Array<Value>(length)
    for (let at = 0; at < count; at++) values[at] = registers[first + at]
    for (let at = count; at < length; at++) values[at] = rest[at - count]
    this.rest = NONE
    return values
  }

  /** Says where `receive` puts values. */
  expect(first: number, count: number): void {
    this.#resultsAt = first
    this.#resultCount = count
  }

  receive(results: Value | ReadonlyArray<Value>): void {
    const { registers } = this
    const first = this.#resultsAt
    const count = this.#resultCount
    if (count === 1 && !isList(results)) {
      registers[first] = results
      return
    }
    const values = isList(results) ? results : [results]
    if (count === ALL) this.rest = values
    for (let at = 0; at < count; at++) {
      registers[first + at] = at < values.length ? values[at] : undefined
    }
  }

  capture(register: number): Upvalue {
    return (this.#open ??= [])[register] ??= { cells: this.registers, at: register }
  }

  /** Ends the locals from the register `level` on. */
  close(level: number): void {
    const open = this.#open
    if (open === undefined) return
    while (open.length > level) {
      const upvalue = open.pop()
      if (upvalue === undefined) continue
      upvalue.cells = [upvalue.cells[upvalue.at]]
      upvalue.at = 0
    }
  }
}

export const isList = (results: unknown): results is ReadonlyArray<Value> => Array.isArray(results)
