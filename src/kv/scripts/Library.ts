/**
 * The text of a library of functions: its first line, and its top level, which registers the
 * functions (https://redis.io/docs/latest/develop/programmability/functions-intro/). As in Redis,
 * the top level reaches no data, no time and no random numbers. So it does the same each time.
 */
import type { StepsTo } from "../../base/Steps.ts"
import type { Environment } from "../lua/Context.ts"
import { Context } from "../lua/Context.ts"
import { LuaError } from "../lua/Errors.ts"
import { guard } from "../lua/Globals.ts"
import { libraries } from "../lua/library/Libraries.ts"
import * as Lua from "../lua/Lua.ts"
import type { Meter } from "../lua/Meter.ts"
import { INSTRUCTION_WORK } from "../lua/Meter.ts"
import type { Arguments, Body } from "../lua/Native.ts"
import { library, Native } from "../lua/Native.ts"
import { toText } from "../lua/Numbers.ts"
import { Table } from "../lua/Table.ts"
import type { Value } from "../lua/Value.ts"
import { LuaFunction } from "../lua/Value.ts"
import type { LibraryFunction } from "../store/LibraryTable.ts"
import { failure, log, LOG_LEVELS, VERSION } from "./RedisLibrary.ts"
import * as Script from "./Script.ts"

export const CHUNK_NAME = "user_function"

const NAME = /^\w+$/
const BAD_NAME = "ERR Library names can only contain letters, numbers, or underscores(_) and " +
  "must be at least one character long"
const BAD_FIRST_LINE = "ERR Invalid library metadata"
const NAME_OPTION = "name="

/** Returns the name of the library from its first line, or throws the error to reply. */
export const nameOf = (text: string): string => {
  if (!text.startsWith("#!")) throw new LuaError("ERR Missing library metadata")
  const end = text.indexOf("\n")
  if (end < 0) throw new LuaError(BAD_FIRST_LINE)
  const words = Script.wordsOf(text.slice(0, end))
    .map((word) => word.replace(/^([^"']*)(["'])(.*)\2$/, "$1$3"))
  if (words.some((word) => /["']/.test(word))) throw new LuaError(BAD_FIRST_LINE)
  let name: string | undefined
  for (const option of words.slice(1)) {
    if (!option.toLowerCase().startsWith(NAME_OPTION)) {
      throw new LuaError(`ERR Invalid metadata value given: ${option}`)
    }
    if (name !== undefined) {
      throw new LuaError("ERR Invalid metadata value, name argument was given multiple times")
    }
    name = option.slice(NAME_OPTION.length)
  }
  if (name === undefined) throw new LuaError("ERR Library name was not given")
  if (!NAME.test(name)) throw new LuaError(BAD_NAME)
  const engine = words[0]!.slice("#!".length)
  if (engine.toLowerCase() !== "lua") throw new LuaError(`ERR Engine '${engine}' not found`)
  return name
}

/** Compiles a text that `nameOf` accepts. The line break stays, so lines keep their numbers. */
export const compile: Script.Compile = (text) => {
  const program = Script.programOf(text.slice(text.indexOf("\n")), CHUNK_NAME)
  return typeof program === "string"
    ? `ERR Error compiling function: ${program}`
    : { program, flags: undefined }
}

export interface Registered extends LibraryFunction {
  readonly callback: LuaFunction
}

/** The functions of a top level, by their names in lower case. */
export type Registry = Map<string, Registered>

const registryOf = (): Registry | undefined => undefined

/** An estimate of the memory of one entry in V8, without its texts. */
const REGISTERED_BYTES = 128

const NO_FLAGS: ReadonlySet<string> = new Set()

/** Raises an error about the arguments of `redis.register_function`. */
const refuse = (meter: Meter, problem: string): never => {
  throw failure(meter, `ERR ${problem}`)
}

const flagsIn = (list: Table, meter: Meter): ReadonlySet<string> => {
  const given = new Set<string>()
  for (let at = 1; list.get(at) !== undefined; at++) {
    meter.charge(8 * INSTRUCTION_WORK)
    const flag = toText(list.get(at), meter)?.toLowerCase() ?? ""
    given.add(Script.FLAGS.includes(flag) ? flag : refuse(meter, "unknown flag given"))
  }
  return new Set(Script.FLAGS.filter((flag) => given.has(flag)))
}

const named = (table: Value, meter: Meter): Registered => {
  const fail = (problem: string): never => refuse(meter, problem)
  if (!(table instanceof Table)) {
    return fail(
      "calling redis.register_function with a single argument is only applicable to Lua table " +
        "(representing named arguments)."
    )
  }
  const textOf = (value: Value, what: string): string =>
    toText(value, meter) ?? fail(`${what} given to redis.register_function must be a string`)
  let name: string | undefined
  let description: string | undefined
  let callback: LuaFunction | undefined
  let flags = NO_FLAGS
  for (const [key, value] of table.entries()) {
    meter.charge(8 * INSTRUCTION_WORK)
    const field = toText(key, meter)?.toLowerCase() ??
      fail("named argument key given to redis.register_function is not a string")
    if (field === "function_name") name = textOf(value, "function_name argument")
    else if (field === "description") description = textOf(value, "description argument")
    else if (field === "callback") {
      callback = value instanceof LuaFunction
        ? value
        : fail("callback argument given to redis.register_function must be a function")
    } else if (field !== "flags") fail("unknown argument given to redis.register_function")
    else if (value instanceof Table) flags = flagsIn(value, meter)
    else {
      fail(
        "flags argument to redis.register_function must be a table representing function flags"
      )
    }
  }
  return {
    name: name ?? fail("redis.register_function must get a function name argument"),
    callback: callback ?? fail("redis.register_function must get a callback argument"),
    description,
    flags
  }
}

const positional = (args: Arguments, meter: Meter): Registered => {
  if (args.count !== 2) refuse(meter, "wrong number of arguments to redis.register_function")
  const name = toText(args.at(1), meter) ??
    refuse(meter, "first argument to redis.register_function must be a string")
  const callback = args.at(2)
  return callback instanceof LuaFunction
    ? { name, callback, description: undefined, flags: NO_FLAGS }
    : refuse(meter, "second argument to redis.register_function must be a function")
}

const register: Body = (args, context) => {
  const { meter } = context
  const registry = context.state(registryOf) ??
    refuse(meter, "redis.register_function can only be called on FUNCTION LOAD command")
  const registered = args.count === 1 ? named(args.at(1), meter) : positional(args, meter)
  meter.allocate(REGISTERED_BYTES + registered.name.length)
  if (!NAME.test(registered.name)) throw failure(meter, BAD_NAME)
  const key = registered.name.toLowerCase()
  if (registry.has(key)) refuse(meter, "Function already exists in the library")
  registry.set(key, registered)
  return []
}

const redis = Table.shared({
  register_function: new Native(register),
  log: new Native(log),
  ...LOG_LEVELS,
  ...VERSION
}, guard)

const environment: Environment = {
  ...Lua.environmentOf(libraries),
  globals: library({ redis }),
  chunkName: CHUNK_NAME,
  showsGlobals: false
}

/** Runs the top level of a library, which fills `registry`. */
export const runTopLevel = (
  program: Lua.Program,
  registry: Registry,
  meter: Meter
): StepsTo<Lua.Outcome> => {
  const context = new Context(environment, meter, () => 0)
  context.provide(registryOf, registry)
  return Lua.run(program, context)
}
