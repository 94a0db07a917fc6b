/**
 * SET and its relatives, which write strings under a condition or with a TTL. Arguments, options,
 * replies and errors are those of Redis 7.0, https://redis.io/docs/latest/commands/set. DELEX and
 * the conditions IFEQ and IFNE are those of Redis 8.4, DELIFEQ and MSETEX those of Valkey 9.1.
 */
import * as Integer from "../../../../base/bytes/Integer.ts"
import { inParts } from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import type { Key } from "../../../../contract/Key.ts"
import * as Levels from "../../../../contract/Levels.ts"
import { keyAt, matches, wrongArity } from "../../../../contract/Words.ts"
import * as CommandCost from "../../../commands/CommandCost.ts"
import type { Context, DataCommand, Run } from "../../../commands/DataCommand.ts"
import {
  access,
  bulkOrNil,
  entriesOf,
  equals,
  erase,
  INSERTS,
  OVERWRITES,
  READS_AND_CHANGES,
  SYNTAX_ERROR,
  WRONG_TYPE
} from "../../../commands/DataCommand.ts"
import * as ExpiryOptions from "../../../commands/ExpiryOptions.ts"
import { andThen } from "../../../commands/Items.ts"
import { isString } from "../../Types.ts"
import { put, stringAt } from "./StringAccess.ts"

const NOTHING = new Uint8Array(0)

/**
 * When to write. `NX`: only if the key does not exist. `XX`: only if it exists. `IFEQ` and `IFNE`:
 * only if its value equals, or does not equal, the operand.
 */
type Condition = "nx" | "xx" | "ifeq" | "ifne"

interface SetOptions {
  readonly condition: Condition | undefined
  readonly operand: Uint8Array
  readonly get: boolean
  readonly expiry: ExpiryOptions.Option | undefined
}

const CONDITIONS: ReadonlyArray<Condition> = ["nx", "xx", "ifeq", "ifne"]

const setOptions = (words: Words, first: number): SetOptions | undefined => {
  let condition: Condition | undefined
  let operand: Uint8Array = NOTHING
  let get = false
  let expiry: ExpiryOptions.Option | undefined
  for (let at = first; at < words.length; at++) {
    const word = words[at]!
    const named = CONDITIONS.find((each) => matches(word, each))
    if (named !== undefined) {
      const takesOperand = named === "ifeq" || named === "ifne"
      const next = words[at + 1]
      if (condition !== undefined && (condition !== named || takesOperand)) return undefined
      if (takesOperand && next === undefined) return undefined
      condition = named
      if (next !== undefined && takesOperand) {
        operand = next
        at++
      }
    } else if (matches(word, "get")) {
      get = true
    } else {
      const found = ExpiryOptions.option(words, at, expiry, "keepttl")
      if (found === undefined || found === SYNTAX_ERROR) return undefined
      expiry = found
      if (expiry._tag === "Due") at++
    }
  }
  return { condition, operand, get, expiry }
}

/** The expiration time that the options give, if any, or the error to reply. */
const dueOf = ({ expiry }: SetOptions, { store }: Context, name: string) =>
  expiry?._tag === "Due" ? ExpiryOptions.momentOf(expiry, store.timeMillis, name) : undefined

const putKeepingTtl = ({ index, store }: Context, key: Key, value: Uint8Array): void => {
  store.replace(key, value, index)
  store.notify("string", "set", key)
}

const set: Run = (words, context) => {
  const { reply, store } = context
  const key = keyAt(words, 1)
  if (words.length === 3) {
    put(context, key, words[2]!)
    return reply.simple("OK")
  }
  const options = setOptions(words, 3)
  if (options === undefined) return reply.error(SYNTAX_ERROR)
  const { condition, expiry, operand } = options
  const due = dueOf(options, context, "set")
  if (typeof due === "string") return reply.error(due)
  if (options.get) store.lookUp(key)
  const record = store.find(key)
  const before = record && store.get(key, record)
  const compares = condition === "ifeq" || condition === "ifne"
  const isOtherType = before !== undefined && !isString(before.value)
  const isRefused = (options.get || compares) && isOtherType
  const holds = !isRefused && (condition === undefined ||
    isMet(condition, before?.value as Uint8Array | undefined, operand, before !== undefined))
  // A write counts its own access.
  if (!holds && record !== undefined) store.countAccess(record)
  if (isRefused) return reply.error(WRONG_TYPE)
  if (options.get) bulkOrNil(context, before?.value as Uint8Array | undefined)
  else if (holds) reply.simple("OK")
  else reply.nil()
  if (holds) {
    if (expiry?._tag !== "Keep") return put(context, key, words[2]!, due)
    putKeepingTtl(context, key, words[2]!)
  }
}

const KEY_COUNT_LIMIT = 2 ** 31 - 1

const setMany: Run = (words, context) => {
  const { reply } = context
  const count = Number(Integer.parse(words[1]!) ?? 0)
  if (count < 1 || count > KEY_COUNT_LIMIT) {
    return reply.error("ERR invalid numkeys value or out of range")
  }
  const pairs = { length: 2 + 2 * count }
  const options = pairs.length <= words.length ? setOptions(words, pairs.length) : undefined
  if (options === undefined || options.get) return reply.error(SYNTAX_ERROR)
  const { condition, expiry } = options
  if (condition === "ifeq" || condition === "ifne") return reply.error(SYNTAX_ERROR)
  const due = dueOf(options, context, "msetex")
  if (typeof due === "string") return reply.error(due)
  let holds = true
  const check = (from: number, to: number): void => {
    for (let at = from; at < to && holds; at += 2) {
      holds = (access(context, keyAt(words, at)) !== undefined) === (condition === "xx")
    }
  }
  const putSome = (from: number, to: number): void => {
    for (let at = from; at < to && holds; at += 2) {
      if (expiry?._tag === "Keep") putKeepingTtl(context, keyAt(words, at), words[at + 1]!)
      else put(context, keyAt(words, at), words[at + 1]!, due)
    }
  }
  return andThen(
    condition && inParts(pairs, 2, check, () => {}),
    () => inParts(pairs, 2, putSome, () => reply.integer(holds ? 1 : 0))
  )
}

const isMet = (
  condition: Condition,
  value: Uint8Array | undefined,
  operand: Uint8Array,
  isThere: boolean
): boolean => {
  switch (condition) {
    case "nx":
      return !isThere
    case "xx":
      return isThere
    case "ifeq":
      return value !== undefined && equals(value, operand)
    case "ifne":
      return value === undefined || !equals(value, operand)
  }
}

const setIfAbsent: Run = (words, context) => {
  const key = keyAt(words, 1)
  const isThere = context.store.get(key) !== undefined
  if (isThere) access(context, key)
  else put(context, key, words[2]!)
  context.reply.integer(isThere ? 0 : 1)
}

const setFor = (name: "setex" | "psetex", unit: ExpiryOptions.Unit): Run => (words, context) => {
  const { reply, store } = context
  const due = ExpiryOptions.momentOf({ _tag: "Due", unit, word: words[2]! }, store.timeMillis, name)
  if (typeof due === "string") return reply.error(due)
  put(context, keyAt(words, 1), words[3]!, due)
  reply.simple("OK")
}

/**
 * Sets the key only if it has the given revision. Replies with `OK`, or with the revision that the
 * key has.
 */
const compareAndSet: Run = (words, context) => {
  const { reply, store } = context
  const key = keyAt(words, 1)
  const revision = store.revision(key)
  if (revision !== Integer.parse(words[2]!)) {
    access(context, key)
    return reply.integer(revision)
  }
  put(context, key, words[3]!)
  reply.simple("OK")
}

const deleteIf: Run = (words, context) => {
  const { reply } = context
  const key = keyAt(words, 1)
  if (words.length === 2) return reply.integer(erase(context, key) ? 1 : 0)
  const condition = CONDITIONS.find((each) => matches(words[2]!, each))
  if (words.length !== 4 || (condition !== "ifeq" && condition !== "ifne")) {
    return reply.error(words.length === 4 ? "ERR Invalid condition" : wrongArity("delex"))
  }
  eraseIf(condition, key, words[3]!, context)
}

const eraseIf = (condition: Condition, key: Key, operand: Uint8Array, context: Context): void => {
  const value = stringAt(context, key)
  if (typeof value === "string") return context.reply.error(value)
  const holds = value !== undefined && isMet(condition, value, operand, true)
  context.reply.integer(holds && erase(context, key) ? 1 : 0)
}

const revision: Run = (words, { reply, store }) => reply.integer(store.revision(keyAt(words, 1)))

const { read, write } = entriesOf("string")
const OVERWRITE = {
  flags: ["write", "denyoom"],
  access: OVERWRITES,
  work: CommandCost.little
} as const
const DELETE = { flags: ["write", "fast"], access: "RW access delete" } as const
const TTL = "[EX seconds | PX milliseconds | EXAT unix-time-seconds | " +
  "PXAT unix-time-milliseconds | KEEPTTL]"
const SET = `key value [NX | XX | IFEQ comparison | IFNE comparison] [GET] ${TTL}`
const FOR_SECONDS = "key seconds value"
const FOR_MILLISECONDS = "key milliseconds value"

/** GET returns the old value, and the outcome of a comparison reveals it. */
const accessOfSet = (words: Words): string =>
  words.some((word, at) => at > 2 && ["get", "ifeq", "ifne"].some((name) => matches(word, name)))
    ? READS_AND_CHANGES
    : OVERWRITES

export const commands: ReadonlyArray<DataCommand> = [
  write("set", SET, "OK | string | nil", "1.0.0", set, "Sets the string value of a key.", {
    flags: ["write", "denyoom"],
    access: "RW access update variable_flags",
    accessIn: accessOfSet,
    work: CommandCost.little,
    differs: "Also supports IFEQ and IFNE of Redis 8.4."
  }),
  write(
    "setnx",
    "key value",
    "integer",
    "1.0.0",
    setIfAbsent,
    "Sets a key only if it does not exist.",
    {
      access: INSERTS
    }
  ),
  write(
    "setex",
    FOR_SECONDS,
    "OK",
    "2.0.0",
    setFor("setex", "ex"),
    "Sets a key with an expiration in seconds.",
    OVERWRITE
  ),
  write(
    "psetex",
    FOR_MILLISECONDS,
    "OK",
    "2.6.0",
    setFor("psetex", "px"),
    "Sets a key with an expiration in milliseconds.",
    OVERWRITE
  ),
  write(
    "delex",
    "key [IFEQ comparison | IFNE comparison]",
    "integer",
    "8.4.0",
    deleteIf,
    "Deletes a key, optionally only if its value equals or differs from a given one.",
    DELETE
  ),
  write(
    "delifeq",
    "key value",
    "integer",
    "9.0.0",
    (words, context) => eraseIf("ifeq", keyAt(words, 1), words[2]!, context),
    "Deletes a key only if it has the given value.",
    {
      ...DELETE,
      featureLevel: Levels.ALL_COMMANDS,
      differs: "From Valkey 9.0. The user must also be allowed to read the key."
    }
  ),
  write(
    "msetex",
    `numkeys key value [key value ...] [NX | XX] ${TTL}`,
    "integer",
    "9.1.0",
    setMany,
    "Atomically sets several keys, with one condition and one expiration for all.",
    {
      ...OVERWRITE,
      featureLevel: Levels.ALL_COMMANDS,
      tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
      differs: "From Valkey 9.1."
    }
  )
]

/** Commands that Redis does not have, for programs that embed the cache. */
export const ownCommands: ReadonlyArray<DataCommand> = [
  write(
    "cas",
    "key revision value",
    "OK | integer",
    "0.1.0",
    compareAndSet,
    "Sets a key only if it has the given revision."
  ),
  read("revision", "key", "integer", "0.1.0", revision, "Returns the revision of a key.")
]
