/**
 * The table `redis` of a script, with the errors of Redis 7.0:
 * https://redis.io/docs/latest/develop/programmability/lua-api/#redis_object.
 */
import { Sha1 } from "../../base/bytes/Sha1.ts"
import { STEP_BYTES } from "../../base/Steps.ts"
import { LuaError } from "../lua/Errors.ts"
import { flattened } from "../lua/JoinedStrings.ts"
import type { Meter } from "../lua/Meter.ts"
import type { Body } from "../lua/Native.ts"
import { library } from "../lua/Native.ts"
import { toNumber, toText } from "../lua/Numbers.ts"
import { Table } from "../lua/Table.ts"
import type { Caller } from "./Caller.ts"
import { trimmed } from "./ValueToReply.ts"

/** The key by which a run gets its caller (`Context.provide`). */
export const callerOf = (): Caller => {
  throw new Error("a script runs without a caller")
}

/** The work of hashing one byte, and of beginning and finishing a hash. */
export const HASH_WORK = 4
const DIGEST_WORK = 1024

export const failure = (meter: Meter, err: string): LuaError =>
  new LuaError(Table.of(meter, { err }))

/**
 * Always a generator, because starting one costs work. That cost must not depend on whether this
 * replica runs the command in steps, and must not stop the script within a command.
 */
const call = (raises: boolean): Body =>
  function*(args, context) {
    const caller = context.state(callerOf)
    const steps = caller.call(args.values)
    if (steps !== undefined) yield* steps
    const value = caller.reply.take()
    if (raises && caller.reply.isError) throw new LuaError(value)
    return value
  }

/** A function that wraps its one string in a table. */
const wrapping =
  (fieldsOf: (text: string) => Record<string, string>): Body => (args, { meter }) => {
    const text = args.at(1)
    if (args.count !== 1 || typeof text !== "string") {
      return Table.of(meter, { err: "ERR wrong number or type of arguments" })
    }
    meter.allocate(text.length)
    return Table.of(meter, fieldsOf(text))
  }

/** The first word of an error is its code. A single word gets the code ERR. */
const errorOf = (given: string): string => {
  const text = given.split("\0", 1)[0]!.replace(/^-/, "")
  const space = text.indexOf(" ")
  return `${space < 0 ? "ERR" : text.slice(0, space)} ${trimmed(text.slice(space + 1))}`
}

const sha1hex: Body = function*(args, { meter }) {
  if (args.count !== 1) throw failure(meter, "ERR wrong number of arguments")
  const text = toText(args.at(1), meter) ?? ""
  meter.charge(DIGEST_WORK)
  const hash = new Sha1()
  for (let at = 0; at < text.length; at += STEP_BYTES) {
    const piece = text.slice(at, at + STEP_BYTES)
    meter.charge(HASH_WORK * piece.length)
    hash.add(piece)
    if (meter.isDue) yield
  }
  return hash.finish()
}

export const LOG_LEVELS = { LOG_DEBUG: 0, LOG_VERBOSE: 1, LOG_NOTICE: 2, LOG_WARNING: 3 }

/** Writes nothing: every node would repeat the line, and again when it replays its log. */
export const log: Body = (args, { meter }) => {
  if (args.count < 2) throw failure(meter, "ERR redis.log() requires two arguments or more.")
  const level = toNumber(args.at(1), meter)
  if (level === undefined) throw failure(meter, "ERR First argument must be a number (log level).")
  if (level > -1 && level < LOG_LEVELS.LOG_WARNING + 1) return []
  throw failure(meter, "ERR Invalid debug level.")
}

const setresp: Body = (args, context) => {
  const { meter } = context
  if (args.count !== 1) throw failure(meter, "ERR redis.setresp() requires one argument.")
  const protocol = Math.trunc(toNumber(args.at(1), meter) ?? 0)
  if (protocol !== 2 && protocol !== 3) throw failure(meter, "ERR RESP version must be 2 or 3.")
  context.state(callerOf).reply.protocol = protocol
  return []
}

const REPLICATION = { REPL_NONE: 0, REPL_AOF: 1, REPL_SLAVE: 2, REPL_REPLICA: 2, REPL_ALL: 3 }

/** Has no effect: all replicas run the whole script. */
const setRepl: Body = (args, { meter }) => {
  if (args.count !== 1) throw failure(meter, "ERR redis.set_repl() requires two arguments.")
  if (((toNumber(args.at(1), meter) ?? 0) & ~REPLICATION.REPL_ALL) === 0) return []
  throw failure(
    meter,
    "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."
  )
}

const aclCheckCmd: Body = (args, context) => {
  const isPermitted = context.state(callerOf).isPermitted(args.values)
  if (typeof isPermitted === "string") throw failure(context.meter, isPermitted)
  return isPermitted
}

export const VERSION = { REDIS_VERSION: "7.0.15", REDIS_VERSION_NUM: 0x07_00_0f }

const FUNCTIONS = {
  call: call(true),
  pcall: call(false),
  error_reply: wrapping((text) => ({ err: flattened(errorOf(text)) })),
  status_reply: wrapping((ok) => ({ ok })),
  sha1hex,
  log,
  setresp,
  set_repl: setRepl,
  acl_check_cmd: aclCheckCmd
}

const CONSTANTS = { ...LOG_LEVELS, ...REPLICATION, ...VERSION }

export const redisOfFunctions = library({ ...FUNCTIONS, ...CONSTANTS })

export const redis = library({
  ...FUNCTIONS,
  replicate_commands: () => true,
  breakpoint: () => false,
  debug: () => [],
  ...CONSTANTS
})
