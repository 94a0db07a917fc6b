/**
 * FCALL, and the subcommands of FUNCTION that use the table of libraries:
 * https://redis.io/docs/latest/commands/function-load.
 */
import * as Patterns from "../../base/bytes/Pattern.ts"
import * as Steps from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import * as Levels from "../../contract/Levels.ts"
import type { Reply } from "../../contract/replies/Reply.ts"
import { lower, matches } from "../../contract/Words.ts"
import type { CommandCost } from "../commands/CommandCost.ts"
import { little } from "../commands/CommandCost.ts"
import type { Context, DataCommand, Run } from "../commands/DataCommand.ts"
import { entriesOf, quotableAtEnd, subcommandSyntaxError } from "../commands/DataCommand.ts"
import type { Library } from "../store/LibraryTable.ts"
import type { Find } from "./Caller.ts"
import { textOf } from "./Evaluation.ts"
import * as Functions from "./Functions.ts"
import * as LibraryPayload from "./LibraryPayload.ts"
import { calling, inputOf, isFlushMode, killing } from "./ScriptCommands.ts"

export const ENGINE = "LUA"

const fcall = (isReadOnly: boolean, find: Find): Run => (words, context) => {
  const { reply, store } = context
  const found = store.shared.scripts.libraries.find(textOf(words[1]!))
  if (found === undefined) return reply.error("ERR Function not found")
  const input = inputOf(words, isReadOnly, "ERR Bad number of keys provided")
  if (typeof input === "string") return reply.error(input)
  return Functions.call(found, input, context, find)
}

const load: Run = (words, context) => {
  const options = words.slice(2, -1)
  const unknown = options.find((word) => !matches(word, "replace"))
  if (unknown === undefined) return Functions.load(words.at(-1)!, options.length > 0, context)
  context.reply.error(`ERR Unknown option given: ${quotableAtEnd(unknown)}`)
}

const remove: Run = (words, { reply, store }) =>
  store.shared.scripts.libraries.delete(textOf(words[2]!))
    ? reply.simple("OK")
    : reply.error("ERR Library not found")

const flush: Run = (words, { reply, store }) => {
  if (words.length > 3) return reply.error(subcommandSyntaxError(words))
  if (!isFlushMode(words[2])) {
    return reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
  }
  store.shared.scripts.libraries.add([], "flush")
  reply.simple("OK")
}

interface Listing {
  pattern?: Patterns.Pattern
  hasCode?: true
}

const listingOf = (words: Words): Listing | string => {
  const listing: Listing = {}
  for (let at = 2; at < words.length; at++) {
    const word = words[at]!
    if (listing.hasCode === undefined && matches(word, "withcode")) listing.hasCode = true
    else if (listing.pattern !== undefined || !matches(word, "libraryname")) {
      return `ERR Unknown argument ${quotableAtEnd(word)}`
    } else if (++at === words.length) return "ERR library name argument was not given"
    else listing.pattern = Patterns.fromWord(Uint8Array.from(words[at]!, lower))
  }
  return listing
}

const describe = ({ functions, name, text }: Library, hasCode: boolean, reply: Reply): void => {
  reply.map(hasCode ? 4 : 3)
  for (const each of ["library_name", name, "engine", ENGINE, "functions"]) reply.text(each)
  reply.array(functions.length)
  for (const { description, flags, name } of functions) {
    reply.map(3)
    for (const each of ["name", name, "description"]) reply.text(each)
    if (description === undefined) reply.nil()
    else reply.text(description)
    reply.text("flags")
    reply.set(flags.size)
    for (const flag of flags) reply.simple(flag)
  }
  if (hasCode) { for (const each of ["library_code", text]) reply.text(each) }
}

function* listed(all: ReadonlyArray<Library>, listing: Listing, reply: Reply): Steps.Steps {
  const { hasCode = false, pattern } = listing
  const chosen: Array<Library> = []
  yield* Steps.over([all], (library) => {
    if (pattern?.isMatch(library.name.toLowerCase()) !== false) chosen.push(library)
    return pattern?.steps ?? 0
  })
  reply.array(chosen.length)
  yield* Steps.over([chosen], (library) => {
    describe(library, hasCode, reply)
    return library.text.length + library.functions.length * Steps.VISIT_BYTES
  })
}

const list: Run = (words, { reply, store }) => {
  const listing = listingOf(words)
  if (typeof listing === "string") return reply.error(listing)
  return listed(store.shared.scripts.libraries.all(), listing, reply)
}

function* replyPayload(all: ReadonlyArray<Library>, reply: Reply): Steps.Steps {
  reply.bulk(yield* LibraryPayload.write(all))
}

const dump: Run = (_, { reply, store }) => replyPayload(store.shared.scripts.libraries.all(), reply)

const POLICIES = ["append", "replace", "flush"] as const

function* restore(words: Words, context: Context): Steps.Steps {
  const { reply } = context
  if (words.length > 4) return reply.error(subcommandSyntaxError(words))
  const policy = POLICIES.find((name) => words[3] === undefined || matches(words[3], name))
  if (policy === undefined) {
    return reply.error(
      "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE."
    )
  }
  const texts = yield* LibraryPayload.read(words[2]!)
  if (typeof texts === "string") return reply.error(texts)
  yield* Functions.restore(texts, policy, context)
}

const { read, write } = entriesOf("scripting")

const ofLibraries: CommandCost = (_, { shared }) => shared.scripts.libraries.sizeBytes

const LEVEL = { featureLevel: Levels.FUNCTIONS }
const READS = { ...LEVEL, work: ofLibraries, flags: ["noscript"] }
const DELETES = {
  ...LEVEL,
  work: little,
  flags: ["write", "noscript"],
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"]
}
/** Loading counts its own work, as a script does. */
const LOADS = { ...DELETES, flags: ["write", "denyoom", "noscript"] }

const CALLS = {
  ...LEVEL,
  differs: "A library keeps nothing between calls ([functions](../scripts.md#functions))."
}

const SINCE = "7.0.0"

/** `find` looks up the commands that functions call. */
export const commands = (find: Find): ReadonlyArray<DataCommand> => [
  calling("fcall", "function", SINCE, fcall(false, find), "Calls a function of a library.", CALLS),
  calling("fcall_ro", "function", SINCE, fcall(true, find), "Calls a read-only function.", CALLS),
  write("function|delete", "library-name", "OK", SINCE, remove, "Deletes a library.", DELETES),
  read("function|dump", "", "string", SINCE, dump, "Returns all libraries for FUNCTION RESTORE.", {
    ...READS,
    differs: "The bytes are not those of Redis, but Redis restores them."
  }),
  write("function|flush", "[ASYNC | SYNC]", "OK", SINCE, flush, "Deletes all libraries.", DELETES),
  killing("function|kill", SINCE),
  read(
    "function|list",
    "[LIBRARYNAME library-name-pattern] [WITHCODE]",
    "array",
    SINCE,
    list,
    "Describes the libraries and their functions.",
    { ...READS, tips: ["nondeterministic_output_order"] }
  ),
  write(
    "function|load",
    "[REPLACE] function-code",
    "string",
    SINCE,
    load,
    "Stores a library on all nodes, and returns its name.",
    LOADS
  ),
  write(
    "function|restore",
    "serialized-value [FLUSH | APPEND | REPLACE]",
    "OK",
    SINCE,
    restore,
    "Loads the libraries of FUNCTION DUMP: all of them, or none.",
    LOADS
  )
]
