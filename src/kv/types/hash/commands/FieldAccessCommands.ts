/**
 * HGETEX, HGETDEL and HSETEX, which read or write fields of a hash and change their TTLs at once:
 * https://redis.io/docs/latest/commands/hsetex. Arguments, replies and errors are those of Redis
 * 8.0.
 */
import * as Integer from "../../../../base/bytes/Integer.ts"
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import * as Levels from "../../../../contract/Levels.ts"
import { tooLong } from "../../../../contract/replies/Reply.ts"
import { keyAt, matches, wrongArity } from "../../../../contract/Words.ts"
import type { Context, DataCommand } from "../../../commands/DataCommand.ts"
import {
  bulkOrNil,
  entriesOf,
  ofLimit,
  quotableAtEnd,
  READS_AND_CHANGES
} from "../../../commands/DataCommand.ts"
import * as ExpiryOptions from "../../../commands/ExpiryOptions.ts"
import { NEVER } from "../FieldValue.ts"
import type { Hash } from "../Hash.ts"
import { hashes } from "../Hashes.ts"
import type { FieldEvent } from "./FieldExpiryCommands.ts"
import { changeEach, firstField, momentOf, NO_COUNT } from "./FieldExpiryCommands.ts"
import { toHash } from "./HashCommands.ts"
import { fieldAt, fieldOf } from "./HashReads.ts"

const TWO_CONDITIONS = "ERR Only one of FXX or FNX arguments can be specified"
const TWO_TTLS = "ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified"
const NO_PAIRS = "ERR invalid number of fields"

/**
 * The expiration time that an option such as `EX seconds` at `at` gives, or the error to reply.
 * Undefined if there is no such option.
 */
const momentAt = (
  name: string,
  words: Words,
  at: number,
  nowMillis: number
): number | string | undefined => {
  const option = ExpiryOptions.option(words, at, undefined, "persist")
  if (typeof option !== "object" || option._tag !== "Due") return undefined
  const { unit, word } = option
  const unitMillis = unit.startsWith("e") ? ExpiryOptions.SECOND_MILLIS : 1
  return momentOf(name, word, unitMillis, unit.endsWith("at") ? 0 : nowMillis)
}

/** A change of a field that exists. `change` returns whether it has changed anything. */
interface Change {
  readonly event: FieldEvent
  readonly change: (hash: Hash, field: string) => boolean
}

const DELETE: Change = { event: "hdel", change: (hash, field) => hash.delete(field) }

const PERSIST: Change = {
  event: "hpersist",
  change: (hash, field) => {
    if (hash.expiryOf(field) === NEVER) return false
    hash.set(field, hash.get(field)!)
    return true
  }
}

const KEEP: Change = { ...PERSIST, change: () => false }

const expireAt = (moment: number): Change => ({
  event: "hexpire",
  change: (hash, field) => {
    hash.set(field, hash.get(field)!, moment)
    return true
  }
})

/**
 * Replies with the values of the fields from `first` on, and changes them. Every replica builds the
 * reply of a write, so it may be no longer than what a write may copy.
 */
function* getAndChange(
  before: Hash,
  words: Words,
  first: number,
  { change, event }: Change,
  context: Context
): Steps.Steps {
  const { reply, store: { limits: { copied } } } = context
  let lengthBytes = 0
  yield* Steps.over([words.slice(first)], (word) => {
    lengthBytes += before.get(fieldOf(word))?.length ?? 0
    return word.length
  })
  if (lengthBytes > copied.one) return reply.error(ofLimit(context, tooLong(copied.one)))
  reply.array(words.length - first)
  yield* changeEach(words, first, event, context, (hash, field, isThere) => {
    bulkOrNil(context, isThere ? hash.get(field) : undefined)
    return isThere && change(hash, field)
  }) ?? []
}

const getAndDelete = toHash((hash, words, context) => {
  const first = firstField(words, 2, NO_COUNT)
  if (typeof first === "string") return context.reply.error(first)
  return getAndChange(hash, words, first, DELETE, context)
})

const getAndExpire = toHash((hash, words, context) => {
  const { reply, store: { timeMillis } } = context
  const moment = momentAt("hgetex", words, 2, timeMillis)
  const persists = matches(words[2]!, "persist")
  const first = firstField(words, moment === undefined ? 2 + Number(persists) : 4, NO_COUNT)
  if (typeof first === "string") return reply.error(first)
  if (typeof moment === "string") return reply.error(moment)
  const timed = (millis: number) => millis <= timeMillis ? DELETE : expireAt(millis)
  const change = moment === undefined ? (persists ? PERSIST : KEEP) : timed(moment)
  return getAndChange(hash, words, first, change, context)
})

interface Setting {
  /** Whether all fields must exist, or none. Undefined without a condition. */
  readonly mustExist: boolean | undefined
  /** The expiration time. Undefined if the fields lose their TTLs. */
  readonly ttl: number | "keep" | undefined
  /** The position of the first field. */
  readonly first: number
}

const settingOf = (words: Words, nowMillis: number): Setting | string => {
  let mustExist: Setting["mustExist"]
  let ttl: Setting["ttl"]
  for (let at = 2; at < words.length; at++) {
    const word = words[at]!
    const moment = momentAt("hsetex", words, at, nowMillis)
    if (matches(word, "fields")) {
      const count = words.length - at > 3 ? Integer.parse(words[at + 1]!) : Infinity
      if (count === undefined || count < 1) return NO_PAIRS
      if (2 * Number(count) === words.length - at - 2) return { mustExist, ttl, first: at + 2 }
      break
    } else if (matches(word, "fnx") || matches(word, "fxx")) {
      if (mustExist !== undefined) return TWO_CONDITIONS
      mustExist = matches(word, "fxx")
    } else if (moment !== undefined || matches(word, "keepttl")) {
      if (ttl !== undefined) return TWO_TTLS
      if (typeof moment === "string") return moment
      ttl = moment ?? "keep"
      if (moment !== undefined) at++
    } else return `ERR unknown argument: ${quotableAtEnd(word)}`
  }
  return wrongArity("hsetex")
}

function* setAll(before: Hash, words: Words, setting: Setting, context: Context): Steps.Steps {
  const { first, mustExist, ttl = NEVER } = setting
  const { index, reply, store } = context
  const key = keyAt(words, 1)
  const names = words.filter((_, at) => at >= first && (at - first) % 2 === 0)
  let isAllowed = true
  yield* Steps.over(mustExist === undefined ? [] : [names], (name) => {
    isAllowed &&= before.has(fieldOf(name)) === mustExist
    return name.length
  })
  if (!isAllowed) return reply.integer(0)
  const isPast = ttl !== "keep" && ttl <= store.timeMillis
  const setSome = (from: number, to: number) =>
    store.change(hashes, key, index, (hash) => {
      for (let at = from; at < to; at += 2) {
        const field = fieldAt(words, at)
        hash.dropExpired(field, store.timeMillis)
        hash.set(
          field,
          words[at + 1]!,
          ttl === "keep" ? hash.expiryOf(field) : isPast ? NEVER : ttl
        )
      }
    })
  yield* Steps.inParts(words, first, setSome, () => store.notify("hash", "hset", key)) ?? []
  if (isPast) {
    const deleting = [...words.slice(0, 2), ...names]
    yield* changeEach(deleting, 2, "hdel", context, DELETE.change) ?? []
  } else if (typeof setting.ttl === "number") store.notify("hash", "hexpire", key)
  reply.integer(1)
}

const setAndExpire = toHash((hash, words, context) => {
  const setting = settingOf(words, context.store.timeMillis)
  if (typeof setting === "string") return context.reply.error(setting)
  return setAll(hash, words, setting, context)
})

const { write } = entriesOf("hash")
const LEVEL = { featureLevel: Levels.DATA_TYPES } as const
const FREES = { ...LEVEL, flags: ["write", "fast"] } as const
const SINCE = "8.0.0"
const FIELDS = "<FIELDS numfields field [field ...]>"
const TTL = "EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds"

export const commands: ReadonlyArray<DataCommand> = [
  write(
    "hgetdel",
    `key ${FIELDS}`,
    "array",
    SINCE,
    getAndDelete,
    "Returns the values of fields of a hash, and deletes the fields.",
    { ...FREES, access: "RW access delete", hasLimit: true }
  ),
  write(
    "hgetex",
    `key [${TTL} | PERSIST] ${FIELDS}`,
    "array",
    SINCE,
    getAndExpire,
    "Returns the values of fields of a hash, and sets or removes their expiration.",
    { ...FREES, access: READS_AND_CHANGES, hasLimit: true }
  ),
  write(
    "hsetex",
    `key [FNX | FXX] [${TTL} | KEEPTTL] <FIELDS numfields field value [field value ...]>`,
    "integer",
    SINCE,
    setAndExpire,
    "Sets the values of fields of a hash, and their expiration.",
    LEVEL
  )
]
