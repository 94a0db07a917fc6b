/**
 * What each instruction does (Bytecode.ts). Plain values are handled at once. What may need a
 * metamethod is left to a task, which the call stack runs like a call.
 */
import type { Instruction } from "./Bytecode.ts"
import { Op } from "./Bytecode.ts"
import type { CallStack } from "./CallStack.ts"
import { runtimeError } from "./Errors.ts"
import type { Frame } from "./Frame.ts"
import { Closure } from "./Frame.ts"
import { globalOf } from "./Globals.ts"
import { power } from "./library/MathLibrary.ts"
import * as Metamethods from "./Metamethods.ts"
import type { Meter } from "./Meter.ts"
import { INSTRUCTION_WORK } from "./Meter.ts"
import { toNumber } from "./Numbers.ts"
import { readonlyError, Table } from "./Table.ts"
import type { Value } from "./Value.ts"
import { isTruthy } from "./Value.ts"

type Operation = (frame: Frame, instruction: Instruction, stack: CallStack) => void

/** Estimates of the memory in V8. */
const CLOSURE_BYTES = 64
const UPVALUE_BYTES = 64

const get: Operation = (frame, { a, b, c, variables }, stack) => {
  const object = frame.registers[b]
  const key = frame.operand(c)
  if (object instanceof Table) {
    const value = object.get(key)
    if (value !== undefined || object.metatable === undefined) {
      frame.registers[a] = value
      return
    }
  } else if (typeof object !== "string") {
    throw Metamethods.typeError("index", object, variables?.[0])
  }
  stack.perform(frame, Metamethods.index(object, key, stack.context), a)
}

const set: Operation = (frame, { a, b, c, variables }, stack) => {
  const object = frame.registers[a]
  if (!(object instanceof Table)) throw Metamethods.typeError("index", object, variables?.[0])
  const key = frame.operand(b)
  const value = frame.operand(c)
  if (object.metatable?.get("__newindex") === undefined) object.set(key, value)
  else stack.perform(frame, Metamethods.assign(object, key, value, stack.context))
}

const arithmetic =
  (event: string, compute: (left: number, right: number, meter: Meter) => number): Operation =>
  (frame, { a, b, c, variables }, stack) => {
    const left = frame.operand(b)
    const right = frame.operand(c)
    const x = typeof left === "number" ? left : toNumber(left, stack.meter)
    const y = typeof right === "number" ? right : toNumber(right, stack.meter)
    if (x !== undefined && y !== undefined) {
      frame.registers[a] = compute(x, y, stack.meter)
      return
    }
    const method = Metamethods.eitherOf(left, right, event, stack.context)
    if (method !== undefined) return stack.perform(frame, Metamethods.apply(method, left, right), a)
    const blamed = x === undefined ? 0 : 1
    throw Metamethods.typeError("perform arithmetic on", [left, right][blamed], variables?.[blamed])
  }

const equality = (ifEqual: boolean): Operation => (frame, { a, b, c }, stack) => {
  const left = frame.operand(b)
  const right = frame.operand(c)
  const isSame = Metamethods.isSame(left, right, stack.meter)
  if (!isSame && left instanceof Table && right instanceof Table && left.metatable !== undefined) {
    stack.perform(frame, Metamethods.isEqual(left, right, ifEqual, stack.context), a)
  } else frame.registers[a] = isSame === ifEqual
}

const order = (orEqual: boolean): Operation => (frame, { a, b, c }, stack) => {
  const left = frame.operand(b)
  const right = frame.operand(c)
  const isLess = Metamethods.isPlainlyLess(left, right, stack.meter)
  if (isLess !== undefined) frame.registers[a] = isLess || (orEqual && left === right)
  else {
    const compare = orEqual ? Metamethods.isAtMost : Metamethods.isLess
    stack.perform(frame, compare(left, right, stack.context), a)
  }
}

const length: Operation = (frame, { a, b, variables }) => {
  const value = frame.operand(b)
  if (typeof value === "string") frame.registers[a] = value.length
  else if (value instanceof Table) frame.registers[a] = value.length()
  else throw Metamethods.typeError("get length of", value, variables?.[0])
}

const concat: Operation = (frame, { a, b, c, variables }, stack) => {
  const { registers } = frame
  let at = b
  while (at <= c && Metamethods.isText(registers[at])) at++
  if (at > c) registers[a] = Metamethods.join(registers, b, c + 1, stack.meter)
  else {
    stack.perform(frame, Metamethods.concat(registers.slice(b, c + 1), variables, stack.context), a)
  }
}

const call: Operation = (frame, { a, b, c, variables }, stack) => {
  frame.expect(a, c)
  stack.call(frame.registers[a], frame.list(a + 1, b, stack.meter), variables?.[0])
}

const tailCall: Operation = (frame, instruction, stack) => {
  const { a, b } = instruction
  const callee = frame.registers[a]
  if (callee instanceof Closure) stack.tailCall(frame, callee, frame.list(a + 1, b, stack.meter))
  else call(frame, instruction, stack)
}

const forStart: Operation = (frame, { a, b }, { meter }) => {
  const { registers } = frame
  const checked = (register: number, what: string): number => {
    const number = registers[register] = toNumber(registers[register], meter)
    if (number === undefined) throw runtimeError(`'for' ${what} must be a number`)
    return number
  }
  const start = checked(a, "initial value")
  checked(a + 1, "limit")
  registers[a] = start - checked(a + 2, "step")
  frame.next = b
}

const forStep: Operation = (frame, { a, b }) => {
  const { registers } = frame
  const limit = registers[a + 1] as number
  const step = registers[a + 2] as number
  const index = registers[a] as number + step
  if (step > 0 ? index <= limit : limit <= index) {
    registers[a + 3] = registers[a] = index
    frame.next = b
  }
}

const closure: Operation = (frame, { a, b }, { meter }) => {
  const { prototype: { inner }, upvalues } = frame.closure
  const prototype = inner[b]!
  meter.allocate(CLOSURE_BYTES + prototype.captures.length * UPVALUE_BYTES)
  const captured = prototype.captures.map((at) => at >= 0 ? frame.capture(at) : upvalues[~at]!)
  frame.registers[a] = new Closure(prototype, captured)
}

const rare = {
  [Op.SET_UPVALUE]: (frame, { b, c }) => {
    const { at, cells } = frame.closure.upvalues[b]!
    cells[at] = frame.operand(c)
  },
  [Op.SET_GLOBAL]: () => {
    throw readonlyError()
  },
  [Op.SET]: set,
  [Op.GET_METHOD]: (frame, instruction, stack) => {
    frame.registers[instruction.a + 1] = frame.registers[instruction.b]
    get(frame, instruction, stack)
  },
  [Op.NEW_TABLE]: (frame, { a, b, c }, { meter }) => {
    frame.registers[a] = new Table(meter, b === 0 ? [] : new Array<Value>(b).fill(undefined), c)
  },
  [Op.SET_LIST]: (frame, { a, b, c }, { meter }) => {
    const table = frame.registers[a] as Table
    table.setList(c, frame.list(a + 1, b, meter))
  },
  [Op.ADD]: arithmetic("__add", (x, y) => x + y),
  [Op.SUBTRACT]: arithmetic("__sub", (x, y) => x - y),
  [Op.MULTIPLY]: arithmetic("__mul", (x, y) => x * y),
  [Op.DIVIDE]: arithmetic("__div", (x, y) => x / y),
  [Op.MODULO]: arithmetic("__mod", (x, y) => x - Math.floor(x / y) * y),
  [Op.POWER]: arithmetic("__pow", power),
  [Op.EQUAL]: equality(true),
  [Op.UNEQUAL]: equality(false),
  [Op.LESS]: order(false),
  [Op.AT_MOST]: order(true),
  [Op.NEGATE]: arithmetic("__unm", (x) => -x),
  [Op.NOT]: (frame, { a, b }) => {
    frame.registers[a] = !isTruthy(frame.operand(b))
  },
  [Op.LENGTH]: length,
  [Op.CONCAT]: concat,
  [Op.TAIL_CALL]: tailCall,
  [Op.RETURN]: (frame, { a, b }, stack) => {
    const isSingle = b === 1 && frame.rest.length === 0
    stack.return(isSingle ? frame.registers[a] : frame.list(a, b, stack.meter))
  },
  [Op.FOR_START]: forStart,
  [Op.FOR_STEP]: forStep,
  [Op.ITERATE]: (frame, { a, c }, stack) => {
    frame.expect(a + 3, c)
    stack.call(frame.registers[a], frame.list(a + 1, 2, stack.meter))
  },
  [Op.ITERATE_STEP]: (frame, { a, b }) => {
    const control = frame.registers[a + 2] = frame.registers[a + 3]
    if (control !== undefined) frame.next = b
  },
  [Op.CLOSE]: (frame, { a }) => frame.close(a),
  [Op.VARARG]: (frame, { a, c }) => {
    frame.expect(a, c)
    frame.receive(frame.varargs)
  }
} satisfies Partial<Record<Op, Operation>>

/**
 * Runs the frame on top until another one is, or until a pause is due. V8 can inline the frequent
 * instructions, which are named here. It makes a jump table only of cases that are literals.
 */
export const execute = (frame: Frame, stack: CallStack): void => {
  const { meter } = stack
  const { closure: { prototype: { code }, upvalues }, registers } = frame
  do {
    const instruction = code[frame.next++]!
    meter.charge(INSTRUCTION_WORK)
    const { a, b, op } = instruction
    switch (op) {
      case 0 satisfies typeof Op.MOVE:
        registers[a] = frame.operand(b)
        break
      case 1 satisfies typeof Op.GET_UPVALUE:
        registers[a] = upvalues[b]!.cells[upvalues[b]!.at]
        break
      case 3 satisfies typeof Op.GET_GLOBAL:
        registers[a] = globalOf(frame.operand(b) as string, stack.context)
        break
      case 5 satisfies typeof Op.GET:
        get(frame, instruction, stack)
        break
      case 24 satisfies typeof Op.JUMP:
        frame.next = b
        break
      case 25 satisfies typeof Op.JUMP_IF:
        if (isTruthy(frame.operand(a))) frame.next = b
        break
      case 26 satisfies typeof Op.JUMP_UNLESS:
        if (!isTruthy(frame.operand(a))) frame.next = b
        break
      case 27 satisfies typeof Op.CALL:
        call(frame, instruction, stack)
        break
      case 34 satisfies typeof Op.CLOSURE:
        closure(frame, instruction, stack)
        break
      default:
        rare[op](frame, instruction, stack)
    }
  } while (stack.top === frame && !meter.isDue)
}
