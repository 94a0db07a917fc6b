/** Runs programs of Lua for tests, and shows what came of them as text. */
import { finish } from "../../../src/base/Steps.js"
import { Context } from "../../../src/kv/lua/Context.js"
import { LuaError } from "../../../src/kv/lua/Errors.js"
import { libraries } from "../../../src/kv/lua/library/Libraries.js"
import * as Lua from "../../../src/kv/lua/Lua.js"
import { Meter } from "../../../src/kv/lua/Meter.js"
import type { Value } from "../../../src/kv/lua/Value.js"
import { typeOf } from "../../../src/kv/lua/Value.js"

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
