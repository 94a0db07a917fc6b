/**
 * The library `coroutine` of Lua 5.1. A coroutine runs on top of the stack of whoever resumes it.
 * When it yields, its frames are taken off that stack, and wait here.
 */
import { Resumption, StackFunction } from "./CallStack.ts"
import type { Context } from "./Context.ts"
import { ArgumentError, libraryError, LuaError } from "./Errors.ts"
import { Closure } from "./Frame.ts"
import type { Meter } from "./Meter.ts"
import type { Arguments, Body, Call, Task } from "./Native.ts"
import { library, Native } from "./Native.ts"
import { toText } from "./Numbers.ts"
import type { LuaFunction, Value } from "./Value.ts"
import { Reference } from "./Value.ts"

/** An estimate of the memory in V8, without frames. */
const COROUTINE_BYTES = 256

class Coroutine extends Reference {
  status: "suspended" | "running" | "normal" | "dead" = "suspended"
  /** What resuming calls: at first the body, and later what puts its frames back. */
  next: LuaFunction
  /** The most memory that its frames have had while it was suspended. That much is counted. */
  framesBytes = 0

  constructor(args: Arguments, meter: Meter) {
    super()
    const body = args.at(1)
    if (!(body instanceof Closure)) throw new ArgumentError(1, "Lua function expected")
    meter.allocate(COROUTINE_BYTES)
    this.next = body
  }

  get type(): "thread" {
    return "thread"
  }
}

const schedule = (): { running: Coroutine | undefined } => ({ running: undefined })

/** Runs a coroutine until it yields, returns or fails. */
function* resumed(
  coroutine: Coroutine,
  args: ReadonlyArray<Value>,
  context: Context
): Task<Pick<Call, "hasFailed" | "results">> {
  if (coroutine.status !== "suspended") {
    return { hasFailed: true, results: [`cannot resume ${coroutine.status} coroutine`] }
  }
  const state = context.state(schedule)
  const resumer = state.running
  if (resumer !== undefined) resumer.status = "normal"
  state.running = coroutine
  coroutine.status = "running"
  const call = new Resumption(coroutine.next, args)
  yield call
  state.running = resumer
  if (resumer !== undefined) resumer.status = "running"
  const { frames } = call
  coroutine.status = frames === undefined ? "dead" : "suspended"
  if (frames === undefined) return call
  const bytes = frames.reduce((sum, frame) => sum + frame.sizeBytes, 0)
  context.meter.allocate(Math.max(0, bytes - coroutine.framesBytes))
  coroutine.framesBytes = Math.max(bytes, coroutine.framesBytes)
  coroutine.next = new StackFunction((stack, values) => stack.restore(frames.splice(0), values))
  return call
}

const coroutineIn = (args: Arguments): Coroutine => {
  const value = args.at(1)
  if (value instanceof Coroutine) return value
  throw new ArgumentError(1, "coroutine expected")
}

const resume: Body = function*(args, context) {
  const { hasFailed, results } = yield* resumed(coroutineIn(args), args.values.slice(1), context)
  return [!hasFailed, ...results]
}

/** Resumes a coroutine of `wrap`, and raises its error again. */
function* unprotected(coroutine: Coroutine, args: Arguments, context: Context): Task {
  const { hasFailed, results } = yield* resumed(coroutine, args.values, context)
  if (!hasFailed) return results
  const message = toText(results[0], context.meter)
  throw message === undefined ? new LuaError(results[0]) : libraryError(message)
}

const wrap: Body = (args, { meter }) => {
  const wrapped = new Coroutine(args, meter)
  return new Native((given, context) => unprotected(wrapped, given, context))
}

export const coroutine = library({
  create: (args, { meter }) => new Coroutine(args, meter),
  resume,
  running: (_, context) => context.state(schedule).running,
  status: (args) => coroutineIn(args).status,
  wrap,
  yield: new StackFunction((stack, values) => stack.suspend(values))
})
