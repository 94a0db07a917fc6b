/**
 * Lua 5.1 for a replicated state machine (docs/adr/0033-lua.md). What a run does and what it costs
 * depend only on the program and its input. It pauses between any two instructions, and reaches
 * nothing but the libraries that it is given.
 */
import type { StepsTo } from "../../base/Steps.ts"
import { base } from "./BaseLibrary.ts"
import type { Prototype } from "./Bytecode.ts"
import { SCRIPT_CHUNK } from "./Bytecode.ts"
import { CallStack } from "./CallStack.ts"
import type { Context, Environment } from "./Context.ts"
import { Exhausted, LuaError } from "./Errors.ts"
import { Closure, Frame } from "./Frame.ts"
import type { Call, Task } from "./Native.ts"
import { callOf, library } from "./Native.ts"
import { execute } from "./Operations.ts"
import { Table } from "./Table.ts"
import type { Value } from "./Value.ts"

export { compile } from "./compiler/Compiler.ts"

export type Program = Prototype

export type Outcome =
  | { readonly kind: "returned"; readonly value: Value }
  | { readonly kind: "failed"; readonly error: Value; readonly line: number }
  /** It has reached its limit of work or of memory. */
  | { readonly kind: "exhausted"; readonly line: number }

/** The base library and these read-only ones. The methods of strings are those of `string`. */
export const environmentOf = (libraries: Readonly<Record<string, Value>>): Environment => ({
  globals: library({ ...base, ...libraries }),
  stringMetatable: Table.shared({ __index: libraries["string"] }),
  chunkName: SCRIPT_CHUNK,
  showsGlobals: true
})

/** Runs a program in steps. Afterwards `context.meter.spent` is its work. */
export const run = (program: Program, context: Context): StepsTo<Outcome> =>
  runFunction(new Closure(program, []), [], context)

/** The same for a function that an earlier run has made, with the same meter. */
export function* runFunction(
  callee: Value,
  args: ReadonlyArray<Value>,
  context: Context
): StepsTo<Outcome> {
  const call = callOf(callee, args, true)
  const stack = new CallStack(context, only(call))
  try {
    for (step(stack); stack.top !== undefined; step(stack)) yield* context.meter.pause()
    const [value] = call.results
    return call.hasFailed
      ? { kind: "failed", error: value, line: stack.errorLine }
      : { kind: "returned", value }
  } catch (thrown) {
    if (thrown instanceof Exhausted) return { kind: "exhausted", line: stack.line }
    throw thrown
  } finally {
    stack.abandon()
  }
}

function* only(call: Call): Task {
  yield call
  return undefined
}

/** Runs until the program ends or a pause is due. */
const step = (stack: CallStack): void => {
  for (;;) {
    try {
      return advance(stack)
    } catch (thrown) {
      if (!(thrown instanceof LuaError)) throw thrown
      stack.raise(thrown)
    }
  }
}

const advance = (stack: CallStack): void => {
  const { meter } = stack
  for (let frame = stack.top; frame !== undefined && !meter.isDue; frame = stack.top) {
    if (frame instanceof Frame) execute(frame, stack)
    else if (!stack.resume(frame)) return
  }
}
