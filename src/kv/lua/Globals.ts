/**
 * The global variables. As in Redis 7.0 a script can neither set one nor read one that does not
 * exist. Most are shared by all runs, and the table `_G` is made only for a script that names it.
 */
import type { Context } from "./Context.ts"
import { libraryError, LuaError } from "./Errors.ts"
import { library } from "./Native.ts"
import { toText } from "./Numbers.ts"
import { Table } from "./Table.ts"
import type { Value } from "./Value.ts"

const missing = (name: string, level: number): LuaError =>
  new LuaError(`Script attempted to access nonexistent global variable '${name}'`, level)

/** The metatable of a table whose missing fields are errors. */
export const guard = library({
  __index: (args, { meter }) => {
    const name = toText(args.at(2), meter)
    if (name !== undefined) throw missing(name, 1)
    throw libraryError("Second argument to luaProtectedTableError must be a string or number")
  }
})

const tableOfGlobals = ({ environment, meter, variables }: Context): Table => {
  const table = new Table(meter)
  for (const [name, value] of [...environment.globals.entries(), ...variables]) {
    table.set(name, value)
  }
  table.set("_G", table)
  table.metatable = guard
  return table.freeze()
}

export const globalOf = (name: string, context: Context): Value => {
  const value = context.variables.get(name) ?? context.environment.globals.get(name)
  if (value !== undefined) return value
  if (name === "_G" && context.environment.showsGlobals) return context.state(tableOfGlobals)
  throw missing(name, 0)
}
