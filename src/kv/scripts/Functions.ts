/**
 * Loads libraries and calls their functions, as a part of a log entry. Each call runs the top level
 * of its library anew. So nothing survives a call that a snapshot would have to hold, or that would
 * have to be undone.
 */
import { sha1 } from "../../base/bytes/Sha1.ts"
import type { Steps, StepsTo } from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import type { Context } from "../commands/DataCommand.ts"
import { ofLimit } from "../commands/DataCommand.ts"
import type { Context as LuaContext } from "../lua/Context.ts"
import { coroutine } from "../lua/Coroutines.ts"
import { Exhausted, LuaError } from "../lua/Errors.ts"
import { libraries } from "../lua/library/Libraries.ts"
import * as Lua from "../lua/Lua.ts"
import { Meter } from "../lua/Meter.ts"
import type { Value } from "../lua/Value.ts"
import type { Found, Library as Loaded, Policy } from "../store/LibraryTable.ts"
import { FULL, LibraryTable } from "../store/LibraryTable.ts"
import { TEXT_LIMIT_BYTES } from "../store/ScriptTable.ts"
import type { Find } from "./Caller.ts"
import type { Input } from "./Evaluation.ts"
import { compiled, execute, messageOf, metered, supervised, textOf } from "./Evaluation.ts"
import * as Library from "./Library.ts"
import { HASH_WORK, redisOfFunctions } from "./RedisLibrary.ts"

/** The most work of the top level of a library. Redis allows it half a second. */
export const TOP_LEVEL_WORK = 16 * 1024 * 1024

/** Maximum bytes of a function's name that a verdict and INFO show. */
const SHOWN_NAME_BYTES = 128

const TOO_LONG = `ERR the library is longer than ${TEXT_LIMIT_BYTES} bytes. Divide it into several`
const TOO_SLOW = `ERR FUNCTION LOAD timeout: the top level does more than ${TOP_LEVEL_WORK} ` +
  "bytes of work, and would run again at each call. Do that work in the functions that need it"

const environment = {
  ...Lua.environmentOf({ ...libraries, redis: redisOfFunctions, coroutine }),
  chunkName: Library.CHUNK_NAME
}

/** A text that EVAL refuses must not be found among the compiled scripts. */
const sourceOf = (sha: string, text: string, isKnown: boolean) => ({
  id: `library ${sha}`,
  text,
  isKnown,
  compile: Library.compile
})

/** Finds the functions of a library, or throws the error to reply. */
function* examine(name: string, text: string, context: Context, meter: Meter): StepsTo<Loaded> {
  meter.charge(HASH_WORK * text.length)
  const sha = sha1(text)
  const { program } = yield* compiled(sourceOf(sha, text, false), context, meter)
  const registry: Library.Registry = new Map()
  const own = new Meter(TOP_LEVEL_WORK)
  const outcome = yield* Library.runTopLevel(program, registry, own)
  meter.charge(Math.min(own.spent, own.limit))
  if (outcome.kind !== "returned") {
    const message = outcome.kind === "failed" ? messageOf(outcome.error, meter) : TOO_SLOW
    throw new LuaError(`ERR Error registering functions: ${message}`)
  }
  if (registry.size === 0) throw new LuaError("ERR No functions registered")
  const functions = [...registry.values()]
    .map(({ description, flags, name }) => ({ name, description, flags }))
  return { name, text, sha, functions }
}

const refused = (error: string, context: Context): LuaError =>
  new LuaError(error === FULL ? ofLimit(context, error) : error)

/** Examines libraries without changing the store. The names in `taken` are an error. */
function* gather(
  texts: Words,
  taken: LibraryTable | undefined,
  context: Context,
  meter: Meter
): StepsTo<LibraryTable | LuaError | undefined> {
  const gathered = new LibraryTable()
  try {
    for (const word of texts) {
      if (word.length > TEXT_LIMIT_BYTES) return new LuaError(ofLimit(context, TOO_LONG))
      const text = textOf(word)
      const name = Library.nameOf(text)
      if (gathered.has(name) || taken?.has(name) === true) {
        return new LuaError(`ERR Library '${name}' already exists`)
      }
      const refusal = gathered.add([yield* examine(name, text, context, meter)], "append")
      if (refusal !== undefined) return refused(refusal, context)
      if (meter.isDue) yield* meter.pause()
    }
    return gathered
  } catch (thrown) {
    if (thrown instanceof LuaError) return thrown
    if (thrown instanceof Exhausted) return undefined
    throw thrown
  }
}

/** Adds all libraries or none. Many top levels may take long, so this can be stopped, too. */
const install = (
  texts: Words,
  policy: Policy,
  taken: LibraryTable | undefined,
  context: Context,
  reply: (added: ReadonlyArray<Loaded>) => void
): Steps =>
  metered(context, function*(meter) {
    const once = () => gather(texts, taken, context, meter)
    const gathered = yield* supervised({ sha: "function|load" }, once, context, meter)
    if (gathered === undefined) return
    if (gathered instanceof LuaError) throw gathered
    const refusal = context.store.shared.scripts.libraries.add(gathered.all(), policy)
    if (refusal !== undefined) throw refused(refusal, context)
    reply(gathered.all())
  })

/** FUNCTION LOAD. */
export const load = (text: Uint8Array, replaces: boolean, context: Context): Steps => {
  const taken = replaces ? undefined : context.store.shared.scripts.libraries
  return install([text], "replace", taken, context, ([added]) => context.reply.text(added!.name))
}

/** FUNCTION RESTORE. */
export const restore = (texts: Words, policy: Policy, context: Context): Steps =>
  install(texts, policy, undefined, context, () => context.reply.simple("OK"))

function* invoke(
  program: Lua.Program,
  name: string,
  args: ReadonlyArray<Value>,
  lua: LuaContext
): StepsTo<Lua.Outcome> {
  const registry: Library.Registry = new Map()
  const outcome = yield* Library.runTopLevel(program, registry, lua.meter)
  if (outcome.kind !== "returned") return outcome
  return yield* Lua.runFunction(registry.get(name.toLowerCase())?.callback, args, lua)
}

function* run(found: Found, input: Input, context: Context, find: Find, meter: Meter): Steps {
  const { flags, library: { sha, text }, name } = found
  const { program } = yield* compiled(sourceOf(sha, text, true), context, meter)
  yield* execute(
    {
      input,
      subject: { sha: name.slice(0, SHOWN_NAME_BYTES), call: input.words },
      flags,
      environment,
      start: (lua, keys, args) => invoke(program, name, [keys, args], lua)
    },
    context,
    find,
    meter
  )
}

/** FCALL and FCALL_RO. */
export const call = (found: Found, input: Input, context: Context, find: Find): Steps =>
  metered(context, (meter) => run(found, input, context, find, meter))
