/**
 * The calls in progress of one run. They are data, not calls of JavaScript, so a run can pause at
 * any depth, and overflows at the same depth on every replica.
 */
import type { Variable } from "./Bytecode.ts"
import { Op } from "./Bytecode.ts"
import type { Context } from "./Context.ts"
import { ArgumentError, LuaError, runtimeError } from "./Errors.ts"
import { Closure, Frame, isList } from "./Frame.ts"
import { flattened } from "./JoinedStrings.ts"
import { metamethodOf, typeError } from "./Metamethods.ts"
import type { Meter } from "./Meter.ts"
import { INSTRUCTION_WORK } from "./Meter.ts"
import type { Call, Results, Task } from "./Native.ts"
import { Arguments, Native } from "./Native.ts"
import type { Value } from "./Value.ts"
import { LuaFunction, Reference } from "./Value.ts"

/** The deepest nesting of calls, and of those among them that libraries or metamethods make. */
export const CALLS_LIMIT = 20_000
export const TASKS_LIMIT = 200

const CALL_WORK = 4 * INSTRUCTION_WORK
const TASK_WORK = 8 * INSTRUCTION_WORK
/** JavaScript takes microseconds to throw. */
const ERROR_WORK = 256 * INSTRUCTION_WORK

/** The frame of a library function that is a generator, or of an instruction that needs one. */
class TaskFrame {
  readonly task: Task
  /** If so, it is no level of its own: it acts for the frame below. */
  readonly isInstruction: boolean
  /** The call that the task waits for. */
  call: Call | undefined = undefined

  constructor(task: Task, isInstruction: boolean) {
    this.task = task
    this.isInstruction = isInstruction
  }
}

/** The call by which a task runs a coroutine (Coroutines.ts). It also ends when that yields. */
export class Resumption implements Call {
  readonly callee: Value
  readonly args: ReadonlyArray<Value>
  readonly isProtected = true
  results: Array<Value> = []
  hasFailed = false
  /** The frames of the coroutine, if it has yielded. */
  frames: Array<Frame> | undefined = undefined

  constructor(callee: Value, args: ReadonlyArray<Value>) {
    this.callee = callee
    this.args = args
  }
}

/** A function that moves frames, and so decides which of them receives its results. */
export class StackFunction extends LuaFunction {
  readonly body: (stack: CallStack, args: Array<Value>) => void

  constructor(body: StackFunction["body"]) {
    super()
    this.body = body
  }
}

const isTask = (results: Results | Task): results is Task =>
  typeof results === "object" && !isList(results) && !(results instanceof Reference)

export class CallStack {
  readonly context: Context
  readonly meter: Meter
  /** Undefined once the first task has ended. */
  top: Frame | TaskFrame | undefined = undefined
  /** The line in which the last error was raised. */
  errorLine = 0
  readonly #frames: Array<Frame | TaskFrame> = []
  #tasks = 0
  /** Whether the body of a library function is running. It has no frame. */
  #isInNative = false

  /** `main` must protect its calls. */
  constructor(context: Context, main: Task) {
    this.context = context
    this.meter = context.meter
    this.#tasks++
    this.#push(new TaskFrame(main, false))
  }

  /** The line that the innermost function of the script has reached. */
  get line(): number {
    return this.#frames.findLast((frame) => frame instanceof Frame)?.current.line ?? 0
  }

  /** Starts a call, which owns `args`. The frame on top receives the results, now or later. */
  call(callee: Value, args: Array<Value>, variable?: Variable): void {
    this.meter.charge(CALL_WORK)
    if (callee instanceof Closure) return this.#push(new Frame(callee, args, this.meter))
    if (callee instanceof Native) {
      this.#isInNative = true
      const results = callee.body(new Arguments(args, this.meter), this.context)
      this.#isInNative = false
      return isTask(results) ? this.#start(results, false) : this.#deliver(results)
    }
    if (callee instanceof StackFunction) return callee.body(this, args)
    const handler = metamethodOf(callee, "__call", this.context)
    if (!(handler instanceof LuaFunction)) throw typeError("call", callee, variable)
    this.call(handler, [callee, ...args])
  }

  /** Replaces `frame`, which is on top, by a call. */
  tailCall(frame: Frame, callee: Closure, args: Array<Value>): void {
    this.meter.charge(CALL_WORK)
    const next = new Frame(callee, args, this.meter)
    next.tailCalls = frame.tailCalls + 1
    this.#pop()
    this.#push(next)
  }

  /** Ends the frame on top. */
  return(results: Results): void {
    this.#pop()
    this.#deliver(results)
  }

  /** Lets a task finish the instruction of `frame`. Its result goes to `register`, if any. */
  perform(frame: Frame, task: Task<Value>, register?: number): void {
    frame.expect(register ?? 0, register === undefined ? 0 : 1)
    this.#start(task, true)
  }

  /** Runs the task on top up to its next call or its end. Returns false if it pauses instead. */
  resume(frame: TaskFrame): boolean {
    frame.call = undefined
    const step = frame.task.next()
    if (step.done === true) this.return(step.value)
    else if (step.value === undefined) return false
    else {
      const { args, callee } = frame.call = step.value
      this.meter.charge(TASK_WORK + args.length)
      this.call(callee, args.slice())
    }
    return true
  }

  /**
   * Takes the frames of the running coroutine off the stack. As in Lua 5.1, it cannot yield from
   * within a library function, a metamethod or an iterator, so none of these frames is a task.
   */
  suspend(results: Array<Value>): void {
    const all = this.#frames
    const at = all.findLastIndex((each) =>
      each instanceof TaskFrame || each.current.op === Op.ITERATE
    )
    this.meter.charge((all.length - at) * INSTRUCTION_WORK)
    const resumer = all[at]
    if (!(resumer instanceof TaskFrame && resumer.call instanceof Resumption)) {
      throw new LuaError("attempt to yield across metamethod/C-call boundary")
    }
    resumer.call.frames = all.splice(at + 1) as Array<Frame>
    this.top = resumer
    this.#deliver(results)
  }

  /** Puts the frames of a coroutine back. Its call of `yield` returns `results`. */
  restore(frames: ReadonlyArray<Frame>, results: Array<Value>): void {
    this.meter.charge(frames.length * INSTRUCTION_WORK)
    for (const frame of frames) this.#push(frame)
    this.#deliver(results)
  }

  /** Ends all frames above the innermost protected call, and lets that call fail. */
  raise(error: LuaError): void {
    const value = this.#valueOf(error)
    this.errorLine = this.line
    this.#isInNative = false
    this.meter.charge(ERROR_WORK)
    for (let frame = this.top; frame !== undefined; frame = this.top) {
      if (frame instanceof TaskFrame && frame.call?.isProtected === true) {
        frame.call.hasFailed = true
        return this.#deliver(value)
      }
      this.#abandonTop()
    }
  }

  /** Ends all frames, so that tasks release what they hold. */
  abandon(): void {
    while (this.top !== undefined) this.#abandonTop()
  }

  #abandonTop(): void {
    const frame = this.#pop()
    if (frame instanceof TaskFrame) frame.task.return(undefined)
  }

  #start(task: Task, isInstruction: boolean): void {
    this.meter.charge(TASK_WORK)
    if (this.#tasks >= TASKS_LIMIT) throw runtimeError("C stack overflow")
    this.#push(new TaskFrame(task, isInstruction))
    this.#tasks++
  }

  #push(frame: Frame | TaskFrame): void {
    if (this.#frames.length >= CALLS_LIMIT) throw runtimeError("stack overflow")
    this.#frames.push(this.top = frame)
  }

  #pop(): Frame | TaskFrame {
    const frames = this.#frames
    const frame = frames.pop()!
    if (frame instanceof Frame) frame.close(0)
    else this.#tasks--
    this.top = frames.length === 0 ? undefined : frames[frames.length - 1]
    return frame
  }

  #deliver(results: Results): void {
    const { top } = this
    if (isList(results)) this.meter.charge(results.length)
    if (top instanceof Frame) top.receive(results)
    else if (top !== undefined) top.call!.results = Array.isArray(results) ? results : [results]
  }

  /** The value that the script sees of an error: its message with a position. */
  #valueOf(error: LuaError): Value {
    const { level, value } = error
    if (level === undefined || typeof value !== "string") return value
    const frame = this.#frameAt(level)
    const { chunkName } = this.context.environment
    const position = frame === undefined ? "" : `${chunkName}:${frame.current.line}: `
    this.meter.charge(value.length * INSTRUCTION_WORK)
    this.meter.reserve(value.length)
    const message = error instanceof ArgumentError ? this.#blame(error.position, value) : value
    return flattened(position + message)
  }

  /** The frame that is `level` calls below the running function, if it is one of the script. */
  #frameAt(level: number): Frame | undefined {
    let left = this.#isInNative ? level - 1 : level
    for (let at = this.#frames.length - 1; at >= 0 && left >= 0; at--) {
      const frame = this.#frames[at]!
      this.meter.spent++
      if (frame instanceof TaskFrame && frame.call instanceof Resumption) break
      if (frame instanceof TaskFrame) left -= frame.isInstruction ? 0 : 1
      else if (left === 0) return frame
      else left -= 1 + frame.tailCalls
    }
    return undefined
  }

  /** The message for a bad argument of the running library function. */
  #blame(position: number, problem: string): string {
    const caller = this.#frames.at(this.#isInNative ? -1 : -2)
    const variable = caller instanceof Frame ? caller.current.variables?.[0] : undefined
    const name = variable?.name ?? "?"
    const shown = variable?.kind === "method" ? position - 1 : position
    return shown === 0 && position === 1
      ? `calling '${name}' on bad self (${problem})`
      : `bad argument #${shown} to '${name}' (${problem})`
  }
}
