/**
 * The commands on keys of any type: https://redis.io/docs/latest/commands/?group=generic.
 * Arguments, options, replies and errors are those of Redis 7.0.
 */
import * as Steps from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import type { Key } from "../../contract/Key.ts"
import * as Keys from "../../contract/Key.ts"
import { keyAt, matches } from "../../contract/Words.ts"
import type { Database } from "../store/Database.ts"
import type { KeyRecord } from "../store/KeyRecord.ts"
import type { Stored } from "../store/Stored.ts"
import * as Usage from "../store/Usage.ts"
import { typeOf, types } from "../types/Types.ts"
import * as Size from "../values/Size.ts"
import * as CommandCost from "./CommandCost.ts"
import { SAME_OBJECT } from "./DatabaseCommands.ts"
import type { Context, DataCommand, Run } from "./DataCommand.ts"
import {
  access,
  entriesOf,
  erase,
  INSERTS,
  LOOKS,
  OVERWRITES,
  READS_VALUE,
  SUMMED,
  SYNTAX_ERROR,
  UNCERTAIN,
  UNORDERED
} from "./DataCommand.ts"
import type { ReplyTypes } from "./Description.ts"
import * as Growth from "./Growth.ts"
import * as KeyReads from "./KeyReads.ts"
import * as Scanning from "./Scanning.ts"
import * as Selection from "./Selection.ts"

const NO_SUCH_KEY = "ERR no such key"

const remove: Run = (words, context) => {
  let removed = 0
  return Steps.inParts(words, 1, (from, to) => {
    for (let at = from; at < to; at++) if (erase(context, keyAt(words, at))) removed++
  }, () => context.reply.integer(removed))
}

/** Stores a value under the key `to`, and replaces whatever this key holds. */
const move = (
  store: Database,
  to: Key,
  { expiresAtMillis, value }: Stored,
  index: number
): void => {
  store.drop(to)
  store.put(to, value, index, expiresAtMillis)
}

const rename = (words: Words, { index, store }: Context): "Renamed" | "Absent" | "Same" => {
  const [from, to] = [keyAt(words, 1), keyAt(words, 2)]
  const stored = store.read(from)
  if (stored === undefined) return "Absent"
  if (from === to) return "Same"
  store.drop(from)
  move(store, to, stored, index)
  store.notify("generic", "rename_from", from)
  store.notify("generic", "rename_to", to)
  return "Renamed"
}

const renameAlways: Run = (words, context) => {
  if (rename(words, context) === "Absent") context.reply.error(NO_SUCH_KEY)
  else context.reply.simple("OK")
}

const renameIfAbsent: Run = (words, context) => {
  const { reply } = context
  if (access(context, keyAt(words, 1)) === undefined) return reply.error(NO_SUCH_KEY)
  if (access(context, keyAt(words, 2)) !== undefined) return reply.integer(0)
  reply.integer(rename(words, context) === "Renamed" ? 1 : 0)
}

const copy: Run = (words, { featureLevel, index, reply, store }) => {
  let replaces = false
  let target = store
  for (let at = 3; at < words.length; at++) {
    if (matches(words[at]!, "replace")) {
      replaces = true
    } else if (matches(words[at]!, "db") && at + 1 < words.length) {
      const number = Selection.numberOf(words[++at]!, featureLevel)
      if (typeof number === "string") return reply.error(number)
      target = store.shared.database(number)
    } else {
      return reply.error(SYNTAX_ERROR)
    }
  }
  const [from, to] = [keyAt(words, 1), keyAt(words, 2)]
  if (from === to && target === store) return reply.error(SAME_OBJECT)
  store.lookUp(from)
  const stored = store.read(from)
  if (stored === undefined) return reply.integer(0)
  if (!replaces && access({ store: target }, to) !== undefined) return reply.integer(0)
  const { value } = stored
  move(target, to, { ...stored, value: typeOf(value).copy(value) }, index)
  target.notify("generic", "copy_to", to)
  reply.integer(1)
}

const inspect =
  (describe: (record: KeyRecord, context: Context) => void): Run => (words, context) => {
    const key = keyAt(words, 2)
    const record = context.store.find(key)
    context.store.countLookup(key, record !== undefined, false)
    if (record === undefined) context.reply.nil()
    else describe(record, context)
  }

const SWITCHED = "Please note that when switching between policies at runtime LRU and LFU data " +
  "will take some time to adjust."
const NO_FREQUENCY =
  `ERR An LFU maxmemory policy is not selected, access frequency not tracked. ${SWITCHED}`
const NO_IDLE_TIME = `ERR An LFU maxmemory policy is selected, idle time not tracked. ${SWITCHED}`

/**
 * Whether the access frequencies of keys are available. They are not available in a transaction,
 * because they differ between nodes, and a transaction must get the same reply on all nodes.
 */
const hasFrequencies = ({ index, store }: Context): boolean =>
  index === 0 && (store.shared.order === "frequency" || store.shared.order === "weighted")

const idleTime = ({ usage }: KeyRecord, context: Context): void => {
  const { index, reply, store } = context
  if (hasFrequencies(context)) reply.error(NO_IDLE_TIME)
  else reply.integer(index === 0 ? Usage.idleSeconds(usage, store.shared.ownMillis) : 0)
}

const frequency = ({ usage }: KeyRecord, context: Context): void => {
  const { reply, store } = context
  if (!hasFrequencies(context)) reply.error(NO_FREQUENCY)
  else if (store.shared.order === "weighted") reply.integer(Usage.uses(usage))
  else reply.integer(Usage.frequency(usage, store.shared.ownMillis))
}

const { read, write } = entriesOf("generic")
const READS = { flags: ["readonly"] } as const
const TAKES = { flags: ["write"], work: CommandCost.little } as const
const KEYS = "key [key ...]"
const COUNTED = { access: LOOKS, tips: SUMMED, sparesEdits: true } as const
const DELETED = { access: "RM delete", tips: SUMMED } as const
const SCAN = "cursor [MATCH pattern] [COUNT count] [TYPE type]"
const EVERYWHERE = "request_policy:all_shards"

/**
 * The cost of COPY: the estimated size of the new key, divided by `SHARED_BYTES`. The estimate is
 * always `Size.ofObjects`, so that the cost is the same at every feature level.
 */
const added: CommandCost.CommandCost = (words, store) => {
  const [from, to] = [words[1]!, words[2]!]
  const record = store.find(Keys.fromBytes(from))
  if (record === undefined) return 0
  const sizeBytes = record.sizeIn(Size.ofObjects)
  return Math.ceil((sizeBytes - from.length + to.length) / SHARED_BYTES)
}

/**
 * COPY is charged one byte of work for every `SHARED_BYTES` bytes. It is cheap because both keys
 * share a long value until one of them is written to.
 */
const SHARED_BYTES = 8

/** Properties of RENAME and RENAMENX, which delete the first key and write the second. */
const renamed = (access: string) => ({ access: ["RW access delete", access] }) as const

const object = (
  name: string,
  reply: ReplyTypes,
  since: string,
  describe: (record: KeyRecord, context: Context) => void,
  summary: string,
  others: { readonly differs?: string } = {}
): DataCommand =>
  read(`object|${name}`, "key", reply, since, inspect(describe), summary, {
    flags: ["readonly"],
    access: LOOKS,
    tips: UNCERTAIN,
    work: CommandCost.little,
    ...others
  })

export const commands: ReadonlyArray<DataCommand> = [
  write("del", KEYS, "integer", "1.0.0", remove, "Deletes one or more keys.", {
    ...TAKES,
    ...DELETED
  }),
  write("unlink", KEYS, "integer", "4.0.0", remove, "Deletes one or more keys.", {
    ...DELETED,
    flags: ["write", "fast"]
  }),
  read(
    "exists",
    KEYS,
    "integer",
    "1.0.0",
    KeyReads.count,
    "Returns how many of the given keys exist.",
    COUNTED
  ),
  read(
    "touch",
    KEYS,
    "integer",
    "3.2.1",
    KeyReads.touch,
    "Updates the last access time of keys and returns how many exist.",
    COUNTED
  ),
  read("type", "key", "status", "1.0.0", KeyReads.type, "Returns the type of the value of a key.", {
    access: LOOKS,
    sparesEdits: true
  }),
  read(
    "keys",
    "pattern",
    "array",
    "1.0.0",
    KeyReads.keys,
    "Returns all keys that match a pattern.",
    {
      ...READS,
      categories: ["keyspace", "dangerous"],
      tips: [EVERYWHERE, ...UNORDERED]
    }
  ),
  read("scan", SCAN, "array", "2.8.0", KeyReads.scan, "Iterates over the keys.", {
    ...READS,
    tips: [...UNCERTAIN, "request_policy:special"],
    values: { type: types.map(({ name }) => name) },
    work: Scanning.work
  }),
  read("randomkey", "", "string | nil", "1.0.0", KeyReads.randomKey, "Returns a random key.", {
    ...READS,
    isRandom: true,
    tips: [EVERYWHERE, ...UNCERTAIN]
  }),
  write("rename", "key newkey", "OK", "1.0.0", renameAlways, "Renames a key.", {
    ...TAKES,
    ...renamed(OVERWRITES)
  }),
  write(
    "renamenx",
    "key newkey",
    "integer",
    "1.0.0",
    renameIfAbsent,
    "Renames a key only if the new name does not exist.",
    { flags: ["write", "fast"], ...renamed(INSERTS) }
  ),
  write(
    "copy",
    "source destination [DB destination-db] [REPLACE]",
    "integer",
    "6.2.0",
    copy,
    "Copies the value of a key to another key.",
    {
      flags: ["write", "denyoom"],
      access: [READS_VALUE, OVERWRITES],
      growth: Growth.largestKey(0, 1),
      work: added,
      values: { "destination-db": Selection.SOME_NUMBERS }
    }
  ),
  object(
    "encoding",
    "string | nil",
    "2.2.3",
    ({ type, value }, { reply }) => reply.text(type.encodingOf(value)),
    "Returns the encoding that Redis would use for the value.",
    { differs: "Depends only on the value, not on the commands that wrote it." }
  ),
  object(
    "refcount",
    "integer | nil",
    "2.2.3",
    (_, { reply }) => reply.integer(1),
    "Returns the reference count, which is always 1."
  ),
  object(
    "idletime",
    "integer | nil",
    "2.2.3",
    idleTime,
    "Returns the time since the last access to a key, in seconds.",
    {
      differs: "Reads at other nodes count only under LRU, LFU or LRFU; 0 in a transaction."
    }
  ),
  object(
    "freq",
    "integer | nil",
    "4.0.0",
    frequency,
    "Returns the access frequency of a key, on a logarithmic scale.",
    {
      differs: "Each node counts by itself, so they may differ; an error in a transaction."
    }
  )
]
