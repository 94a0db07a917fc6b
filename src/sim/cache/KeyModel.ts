/**
 * Part of the cache model (CacheModel.ts): the expected behaviour of the commands on keys of any
 * type.
 */
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import * as Size from "../../kv/values/Size.ts"
import * as KeyPattern from "./KeyPattern.ts"
import * as LeaseModel from "./LeaseModel.ts"
import type { Costs } from "./ModelCosts.ts"
import { free, scannedBytes } from "./ModelCosts.ts"
import type { Call, Command, Commands, Entry, State, Value } from "./ModelState.ts"
import {
  bulk,
  bulks,
  find,
  integerOf,
  look,
  put,
  remove,
  reply,
  sizeOf,
  truth
} from "./ModelState.ts"

const typeOf = (value: Value): string => typeof value === "string" ? "string" : "hash"

const removeAll: Command = ({ state, words }) =>
  EncodedReply.integer(words.filter((key) => remove(state, key)).length)

const countThere: Command = ({ state, words }) =>
  EncodedReply.integer(words.filter((key) => look(state, key) !== undefined).length)

const type: Command = ({ state, words: [key] }) => {
  const entry = look(state, key!)
  return reply((writer) => writer.simple(entry === undefined ? "none" : typeOf(entry.value)))
}

const namesIn = ({ entries }: State): ReadonlyArray<string> => [...entries.keys()]

const storedIn = ({ entries, stored }: State): ReadonlyMap<string, Entry> => stored ?? entries

const keys: Command = ({ state, words: [pattern] }) =>
  bulks(
    KeyPattern.inOrder(namesIn(state)).filter((key) => KeyPattern.isMatch(pattern!, key))
  )

const scan: Command = ({ state, words: [cursor, ...options] }) => {
  const { count, isWanted, type } = KeyPattern.scanOptions(options)
  const { found, next } = KeyPattern.scan([...storedIn(state).keys()], Number(cursor), count)
  const wanted = found.filter((key) =>
    state.entries.has(key) && isWanted(key) &&
    (type === undefined || typeOf(find(state, key)!.value) === type)
  )
  return EncodedReply.array([bulk(String(next)), bulks(wanted)])
}

/** Stores `entry` at the key `to`. Emits the keyspace event `new` even if the key existed. */
const move = (state: State, to: string, entry: Entry): void => {
  state.entries.delete(to)
  put(state, to, entry)
}

const noSuchKey = EncodedReply.error("ERR no such key")

const rename: Command = ({ name, revision, state, words }) => {
  const [from, to] = words as [string, string]
  const entry = find(state, from)
  if (entry === undefined) return noSuchKey
  if (name === "renamenx" && find(state, to) !== undefined) return truth(false)
  if (from !== to) {
    LeaseModel.written(state.leases, from)
    state.entries.delete(from)
    move(state, to, { ...entry, revision })
    state.told.push(`rename_from ${from}`, `rename_to ${to}`)
  }
  return name === "renamenx" ? truth(true) : EncodedReply.ok
}

const copy: Command = ({ revision, state, words }) => {
  const [from, to, replaces] = words as [string, string, string?]
  if (from === to) return EncodedReply.error("ERR source and destination objects are the same")
  const entry = look(state, from)
  if (entry === undefined) return truth(false)
  if (replaces === undefined && find(state, to) !== undefined) return truth(false)
  move(state, to, { ...entry, revision })
  state.told.push(`copy_to ${to}`)
  return truth(true)
}

const clear: Command = ({ state }) => {
  LeaseModel.flushed(state.leases)
  state.entries.clear()
  return EncodedReply.ok
}

const EMBEDDED_LIMIT_BYTES = 44
const PACKED_LIMIT_FIELDS = 512
const PACKED_LIMIT_BYTES = 64

const encodingOf = ({ fieldDues, value }: Entry): string => {
  if (typeof value === "string") {
    if (integerOf(value) !== undefined) return "int"
    return value.length > EMBEDDED_LIMIT_BYTES ? "raw" : "embstr"
  }
  const longest = Math.max(...[...value].flat().map(({ length }) => length))
  const isPacked = value.size <= PACKED_LIMIT_FIELDS && longest <= PACKED_LIMIT_BYTES
  if (!isPacked) return "hashtable"
  return fieldDues !== undefined && fieldDues.size > 0 ? "listpackex" : "listpack"
}

/** Makes a command that describes a key. It answers nil if the key is absent. */
const about =
  (tell: (entry: Entry, key: string, state: State) => Uint8Array): Command =>
  ({ state, words: [key] }) => {
    const entry = find(state, key!) && storedIn(state).get(key!)
    return entry === undefined ? EncodedReply.nil : tell(entry, key!, state)
  }

const SECOND_MILLIS = 1_000

/**
 * The expiration time that a command sets, as a Unix time in milliseconds. `isMillis` says whether
 * the argument of the command is in milliseconds and not in seconds.
 */
export const momentOf = ({ name, state, words: [, count] }: Call, isMillis: boolean): number =>
  (name.endsWith("at") ? 0 : state.nowMillis) + Number(count) * (isMillis ? 1 : SECOND_MILLIS)

/**
 * Whether the condition of an EXPIRE command (NX, XX, GT or LT) forbids replacing the expiration
 * time `dueMillis` by `moment`.
 */
export const isForbidden = (
  flags: ReadonlyArray<string>,
  dueMillis: number,
  moment: number
): boolean =>
  (flags.includes("nx") && dueMillis !== Infinity) ||
  (flags.includes("xx") && dueMillis === Infinity) ||
  (flags.includes("gt") && moment <= dueMillis) || (flags.includes("lt") && moment >= dueMillis)

const expire: Command = (call) => {
  const { name, revision, state, words: [key, , ...flags] } = call
  const entry = find(state, key!)
  if (entry === undefined) return truth(false)
  const moment = momentOf(call, name.startsWith("p"))
  if (isForbidden(flags, entry.dueMillis, moment)) return truth(false)
  const event = moment <= state.nowMillis ? "del" : "expire"
  put(state, key!, { ...entry, revision, dueMillis: moment }, event)
  return truth(true)
}

const persist: Command = ({ revision, state, words: [key] }) => {
  const entry = find(state, key!)
  if (entry === undefined || entry.dueMillis === Infinity) return truth(false)
  put(state, key!, { ...entry, revision, dueMillis: Infinity }, "persist")
  return truth(true)
}

/**
 * TTL, EXPIRETIME and their variants in milliseconds. Times in seconds are rounded to the nearest
 * second.
 */
const tellDue: Command = ({ name, state, words: [key] }) => {
  const entry = look(state, key!)
  if (entry === undefined) return EncodedReply.integer(-2)
  if (entry.dueMillis === Infinity) return EncodedReply.integer(-1)
  const millis = entry.dueMillis - (name.endsWith("ttl") ? state.nowMillis : 0)
  return EncodedReply.integer(name.startsWith("p") ? millis : Math.round(millis / SECOND_MILLIS))
}

export const commands: Commands = {
  del: removeAll,
  unlink: removeAll,
  exists: countThere,
  touch: countThere,
  type,
  keys,
  scan,
  randomkey: ({ state }) => bulk(KeyPattern.inOrder(namesIn(state))[0]),
  dbsize: ({ state }) => EncodedReply.integer(storedIn(state).size),
  rename,
  renamenx: rename,
  copy,
  flushall: clear,
  flushdb: clear,
  "object encoding": about((entry) => bulk(encodingOf(entry))),
  "object refcount": about(() => EncodedReply.integer(1)),
  "memory usage": about((entry, key, { account }) =>
    EncodedReply.integer(sizeOf(account, key, entry))
  ),
  revision: ({ state, words: [key] }) => EncodedReply.integer(find(state, key!)?.revision ?? 0),
  expire,
  pexpire: expire,
  expireat: expire,
  pexpireat: expire,
  persist,
  ttl: tellDue,
  pttl: tellDue,
  expiretime: tellDue,
  pexpiretime: tellDue
}

/**
 * COPY is charged only 1/`SHARED_BYTES` of the value's size, because both keys share the bytes of
 * the value.
 */
const SHARED_BYTES = 8

export const costs: Costs = {
  scan: (state, [, ...options]) => scannedBytes(state.entries.size, options),
  copy: (state, [from, to]) => {
    const entry = find(state, from!)
    return entry === undefined ? 0 : Math.ceil(sizeOf(Size.ofObjects, to!, entry) / SHARED_BYTES)
  },
  del: free,
  rename: free,
  flushall: free,
  flushdb: free,
  "object encoding": free,
  "object refcount": free,
  "memory usage": free
}
