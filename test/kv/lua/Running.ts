/** Runs programs of Lua for tests, and shows what came of them as text. */
import { finish } from "../../../src/base/Steps.ts"
import { Context } from "../../../src/kv/lua/Context.ts"
import { LuaError } from "../../../src/kv/lua/Errors.ts"
import { libraries } from "../../../src/kv/lua/library/Libraries.ts"
import * as Lua from "../../../src/kv/lua/Lua.ts"
import { Meter } from "../../../src/kv/lua/Meter.ts"
import type { Value } from "../../../src/kv/lua/Value.ts"
import { typeOf } from "../../../src/kv/lua/Value.ts"

const standard = Lua.environmentOf(libraries)

export const contextOf = (limit = 2 ** 28, environment = standard): Context =>
  new Context(environment, new Meter(limit), () => 1)

const show = (value: Value): string =>
  typeof value === "object" || value === undefined ? typeOf(value) : String(value)

/** The result, or the message after "error: " or "syntax: ", or "exhausted". */
export const resultOf = (source: string, context = contextOf()): string => {
  let program: Lua.Program
  try {
    program = Lua.compile(source)
  } catch (thrown) {
    if (thrown instanceof LuaError) return `syntax: ${show(thrown.value)}`
    throw thrown
  }
  const outcome = finish(Lua.run(program, context))
  if (outcome.kind === "exhausted") return "exhausted"
  return outcome.kind === "failed" ? `error: ${show(outcome.error)}` : show(outcome.value)
}
