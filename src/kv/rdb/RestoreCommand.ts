/**
 * RESTORE: https://redis.io/docs/latest/commands/restore. It builds the value apart from the store,
 * so an error changes nothing. Every replica reads the payload, so which payloads are accepted may
 * change only with the feature level (docs/adr/0038-rdb.md).
 */
import * as Integer from "../../base/bytes/Integer.ts"
import type { Steps, StepsTo } from "../../base/Steps.ts"
import { STEP_BYTES } from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import * as Levels from "../../contract/Levels.ts"
import { OUT_OF_MEMORY } from "../../contract/replies/ErrorTexts.ts"
import { keyAt, matches } from "../../contract/Words.ts"
import type { CommandCost } from "../commands/CommandCost.ts"
import type { Context, DataCommand } from "../commands/DataCommand.ts"
import {
  access,
  entriesOf,
  erase,
  NOT_AN_INTEGER,
  ofLimit,
  OVERWRITES,
  SYNTAX_ERROR
} from "../commands/DataCommand.ts"
import * as ExpiryOptions from "../commands/ExpiryOptions.ts"
import * as LargeWrites from "../commands/LargeWrites.ts"
import type { KeyRecord } from "../store/KeyRecord.ts"
import * as Usage from "../store/Usage.ts"
import { Hash } from "../types/hash/Hash.ts"
import type { Value } from "../values/Value.ts"
import * as Footer from "./Footer.ts"
import { Version } from "./Format.ts"
import type { Reading } from "./Input.ts"
import { Input, RdbError } from "./Input.ts"
import type { Part } from "./Parts.ts"
import { ValueBuilder } from "./ValueBuilder.ts"
import { readerOf } from "./ValueReader.ts"

/**
 * Maximum work for one payload (`Input.workBytes`). Compression and the shared fields of a stream
 * let a short payload stand for gigabytes.
 */
export const WORK_LIMIT_BYTES = 512 * 1024 * 1024

const FREQUENCY_LIMIT = 255

const BUSY = "BUSYKEY Target key name already exists."
const NEGATIVE_TTL = "ERR Invalid TTL value, must be >= 0"
const NEGATIVE_IDLE_TIME = "ERR Invalid IDLETIME value, must be >= 0"
const BAD_FREQUENCY = `ERR Invalid FREQ value, must be >= 0 and <= ${FREQUENCY_LIMIT}`
const TOO_LARGE = "ERR the payload expands to more than RESTORE takes. Write the value in parts, " +
  "or use raftcache import"

const open = (payload: Uint8Array): { input: Input; parts: Reading<void, Part> } => {
  const body = payload.subarray(0, -Footer.BYTES)
  const input = new Input(body.length)
  input.feed(body)
  function* read(): Reading<void, Part> {
    // A payload has no magic word.
    const isValkey = Footer.versionOf(payload) === Version.VALKEY_9
    yield* readerOf(input, yield* input.byte(), isValkey).read(input)
    if (input.offset < body.length) input.fail("more bytes follow the value")
  }
  return { input, parts: read() }
}

/**
 * Only reading a payload shows what it expands to. One that takes too long to read without a pause
 * counts as the most that it may cost.
 */
const work: CommandCost = (words, { limits }) => {
  const payload = words[3]!
  const { input, parts } = open(payload)
  try {
    while (parts.next().done !== true) {
      if (input.workBytes > limits.copiedAtOnceBytes) return WORK_LIMIT_BYTES
    }
  } catch (error) {
    if (!(error instanceof RdbError)) throw error
  }
  return payload.length + input.workBytes
}

/** Returns the value, or the error to reply. */
function* valueIn(payload: Uint8Array, context: Context): StepsTo<Value | string> {
  if (!(yield* Footer.isValid(payload))) return Footer.INVALID
  const { limits, shared: { limitBytes, usedBytes } } = context.store
  // As for other large writes, the result must fit below the memory limit (LargeWrites.ts).
  const roomBytes = limitBytes === 0
    ? Infinity
    : Math.max(limits.copied.one, limitBytes - usedBytes)
  const { input, parts } = open(payload)
  const builder = new ValueBuilder(input, context)
  let pausedAt = 0
  try {
    for (const part of parts) {
      if (input.refusal !== undefined) break
      if (input.workBytes > WORK_LIMIT_BYTES) return ofLimit(context, TOO_LARGE)
      if (input.workBytes > roomBytes) return ofLimit(context, OUT_OF_MEMORY)
      if (part !== undefined) builder.add(part)
      if (input.workBytes - pausedAt < STEP_BYTES) continue
      pausedAt = input.workBytes
      yield
    }
    if (input.refusal !== undefined) {
      return ofLimit(context, `ERR raftcache cannot hold ${input.refusal}`)
    }
    return builder.value ?? input.fail("the collection is empty")
  } catch (error) {
    if (error instanceof RdbError) return `ERR Bad data format ${error.message}`
    throw error
  }
}

interface Options {
  replaces?: boolean
  isAbsolute?: boolean
  idleSeconds?: number
  frequency?: number
}

const optionsIn = (words: Words): Options | string => {
  const options: Options = {}
  for (let at = 4; at < words.length; at++) {
    const word = words[at]!
    const isIdleTime = matches(word, "idletime") && options.frequency === undefined
    const isFrequency = matches(word, "freq") && options.idleSeconds === undefined
    if (matches(word, "replace")) options.replaces = true
    else if (matches(word, "absttl")) options.isAbsolute = true
    else if ((isIdleTime || isFrequency) && at + 1 < words.length) {
      const number = Integer.parse(words[++at]!)
      if (number === undefined) return NOT_AN_INTEGER
      if (isIdleTime && number < 0) return NEGATIVE_IDLE_TIME
      if (isFrequency && (number < 0 || number > FREQUENCY_LIMIT)) return BAD_FREQUENCY
      options[isIdleTime ? "idleSeconds" : "frequency"] = Number(number)
    } else return SYNTAX_ERROR
  }
  return options
}

/** As in Redis, only the option that suits this node's eviction policy has an effect. */
const setUsage = (record: KeyRecord, options: Options, { store }: Context): void => {
  const { frequency, idleSeconds } = options
  const { order, ownMillis, turnover } = store.shared
  if (order === "frequency" && frequency !== undefined) {
    record.usage += frequency - Usage.frequency(record.usage, ownMillis)
  } else if (order !== "frequency" && idleSeconds !== undefined) {
    record.usage = Usage.first({
      order,
      turnover,
      ownMillis: ownMillis - 1_000 * Math.min(idleSeconds, IDLE_LIMIT_SECONDS)
    })
  }
}

/** Far below the time at which the idle time of a key wraps around (store/Usage.ts). */
const IDLE_LIMIT_SECONDS = 2 ** 29

function* restore(words: Words, context: Context): Steps {
  const { index, reply, store } = context
  const options = optionsIn(words)
  if (typeof options === "string") return reply.error(options)
  const key = keyAt(words, 1)
  if (options.replaces !== true && access(context, key) !== undefined) return reply.error(BUSY)
  const ttl = Integer.parse(words[2]!)
  if (ttl === undefined) return reply.error(NOT_AN_INTEGER)
  if (ttl < 0) return reply.error(NEGATIVE_TTL)
  const value = yield* valueIn(words[3]!, context)
  if (typeof value === "string") return reply.error(value)

  const fromMillis = options.isAbsolute === true ? 0 : store.timeMillis
  // In Redis 7.0, a time that overflows is in the past.
  const expiresAtMillis = ttl === 0 ? undefined : ExpiryOptions.after(ttl, 1, fromMillis) ?? 0
  const isEmpty = value instanceof Hash && value.size === 0
  if (isEmpty || (expiresAtMillis ?? Infinity) <= store.timeMillis) {
    erase(context, key)
  } else {
    store.drop(key)
    store.put(key, value, index, expiresAtMillis)
    const record = store.find(key)
    if (record !== undefined) setUsage(record, options, context)
    store.notify("generic", "restore", key)
  }
  reply.simple("OK")
}

const { write } = entriesOf("generic")

export const commands: ReadonlyArray<DataCommand> = [
  write(
    "restore",
    "key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]",
    "OK",
    "2.6.0",
    restore,
    "Creates a key from the reply of DUMP.",
    {
      flags: ["write", "denyoom"],
      categories: ["keyspace", "dangerous"],
      access: OVERWRITES,
      featureLevel: Levels.ALL_COMMANDS,
      work,
      // A higher cost only says that the size is not known yet.
      growth: ({ bytes, store }) => Math.min(bytes, store.limits.copiedAtOnceBytes),
      ifLarge: LargeWrites.visiting,
      differs: "Takes the payloads of Redis up to 8.8 and of Valkey up to 9.1, if raftcache can " +
        "hold all of the value. Checks them fully, and `Bad data format` goes on to say why."
    }
  )
]
