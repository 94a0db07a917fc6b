/** Part of the cache model (CacheModel.ts): the expected behaviour of the hash commands. */
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import * as KeyPattern from "./KeyPattern.ts"
import type { Costs } from "./ModelCosts.ts"
import { fieldsAt, scannedBytes, VISIT_BYTES } from "./ModelCosts.ts"
import type { Call, Command, Commands } from "./ModelState.ts"
import {
  bulk,
  bulks,
  find,
  floatSumOf,
  integerOf,
  look,
  overflow,
  put,
  remove,
  reply,
  sumOf,
  truth,
  wrongType
} from "./ModelState.ts"

/** From this feature level on, HSCAN returns a hash with such short words at once. */
const ONE_PAGE_SINCE = 7
const ONE_PAGE_WORD_BYTES = 64

export type Fields = ReadonlyMap<string, string>

/**
 * Makes a command on a hash. An absent key counts as an empty hash. A key of any other type is an
 * error.
 */
const onHash =
  (seek: typeof find, run: (fields: Fields, call: Call) => Uint8Array): Command => (call) => {
    const value = seek(call.state, call.words[0]!)?.value
    return typeof value === "string" ? wrongType : run(value ?? new Map(), call)
  }

export const showing = (run: (fields: Fields, call: Call) => Uint8Array): Command =>
  onHash(look, run)

export const changing = (run: (fields: Fields, call: Call) => Uint8Array): Command =>
  onHash(find, run)

export const duesOf = ({ state, words }: Call): ReadonlyMap<string, number> =>
  find(state, words[0]!)?.fieldDues ?? new Map()

/**
 * Stores the fields. The key keeps its TTL. `dues` has the expiration times of the fields, by
 * default the current ones.
 */
export const keep = (call: Call, fields: Fields, event: string, dues = duesOf(call)): void => {
  const { revision, state, words: [key] } = call
  const dueMillis = find(state, key!)?.dueMillis ?? Infinity
  const fieldDues = new Map([...dues].filter(([name]) => fields.has(name)))
  put(state, key!, { value: fields, revision, dueMillis, fieldDues }, event)
}

const setFields = (fields: Fields, call: Call): number => {
  const after = new Map(fields)
  const dues = new Map(duesOf(call))
  for (let at = 1; at < call.words.length; at += 2) {
    after.set(call.words[at]!, call.words[at + 1]!)
    dues.delete(call.words[at]!)
  }
  keep(call, after, "hset", dues)
  return after.size - fields.size
}

const removeFields = changing((fields, call) => {
  const after = new Map(fields)
  const [key, ...names] = call.words as [string, ...Array<string>]
  for (const name of names) after.delete(name)
  const removed = fields.size - after.size
  if (removed > 0) keep(call, after, "hdel")
  if (removed > 0 && after.size === 0) remove(call.state, key)
  return EncodedReply.integer(removed)
})

const count = changing((fields, call) => {
  const [, name, by] = call.words as [string, string, string]
  const current = integerOf(fields.get(name) ?? "0")
  if (current === undefined) return EncodedReply.error("ERR hash value is not an integer")
  const sum = sumOf(current, BigInt(by))
  if (sum === undefined) return overflow
  keep(call, new Map([...fields, [name, String(sum)]]), "hincrby")
  return EncodedReply.integer(sum)
})

const addFloat = changing((fields, call) => {
  const [, name, by] = call.words as [string, string, string]
  const sum = floatSumOf(fields.get(name) ?? "0", by)
  if (sum === undefined) return EncodedReply.error("ERR hash value is not a float")
  keep(call, new Map([...fields, [name, sum]]), "hincrbyfloat")
  return bulk(sum)
})

const scan = showing((fields, { state, words: [, cursor, ...options] }) => {
  const { count, isWanted } = KeyPattern.scanOptions(options)
  const isOnePage = state.featureLevel >= ONE_PAGE_SINCE && Number(cursor) === 0 &&
    [...fields].flat().every(({ length }) => length <= ONE_PAGE_WORD_BYTES)
  const { found, next } = isOnePage
    ? { found: [...fields.keys()], next: 0 }
    : KeyPattern.scan([...fields.keys()], Number(cursor), count)
  return EncodedReply.array([
    bulk(String(next)),
    bulks(found.filter(isWanted).flatMap((name) => [name, fields.get(name)]))
  ])
})

/** HRANDFIELD. Returns all fields, because simulated clients always ask for more than there are. */
const random = showing((fields, { words: [, , withValues] }) =>
  withValues === undefined ? bulks([...fields.keys()]) : reply((writer) => {
    writer.pairs(fields.size)
    for (const [name, value] of fields) {
      writer.text(name)
      writer.text(value)
    }
  })
)

const getAll = showing((fields) =>
  reply((writer) => {
    writer.map(fields.size)
    for (const [name, value] of fields) {
      writer.text(name)
      writer.text(value)
    }
  })
)

export const commands: Commands = {
  hget: showing((fields, { words: [, name] }) => bulk(fields.get(name!))),
  hmget: showing((fields, { words: [, ...names] }) => bulks(names.map((name) => fields.get(name)))),
  hgetall: getAll,
  hkeys: showing((fields) => bulks([...fields.keys()])),
  hvals: showing((fields) => bulks([...fields.values()])),
  hlen: showing(({ size }) => EncodedReply.integer(size)),
  hexists: showing((fields, { words: [, name] }) => truth(fields.has(name!))),
  hstrlen: showing((fields, { words: [, name] }) =>
    EncodedReply.integer(fields.get(name!)?.length ?? 0)
  ),
  hscan: scan,
  hrandfield: random,
  hset: changing((fields, call) => EncodedReply.integer(setFields(fields, call))),
  hmset: changing((fields, call) => {
    setFields(fields, call)
    return EncodedReply.ok
  }),
  hsetnx: changing((fields, call) => {
    const isThere = fields.has(call.words[1]!)
    if (!isThere) setFields(fields, call)
    return truth(!isThere)
  }),
  hincrby: count,
  hincrbyfloat: addFloat,
  hdel: removeFields
}

export const costs: Costs = {
  hscan: (state, [key, , ...options]) => scannedBytes(fieldsAt(state, key!), options),
  hrandfield: (state, [key]) => VISIT_BYTES * fieldsAt(state, key!)
}
