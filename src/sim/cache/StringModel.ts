/** Part of the cache model (CacheModel.ts): the expected behaviour of the string commands. */
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import type { Costs } from "./ModelCosts.ts"
import { free, heldBytes, lengthAt } from "./ModelCosts.ts"
import type { Call, Command, Commands, Entry } from "./ModelState.ts"
import {
  bulk,
  bulks,
  find,
  floatSumOf,
  integerOf,
  look,
  notAFloat,
  notAnInteger,
  overflow,
  put,
  remove,
  reply,
  sumOf,
  truth,
  wrongType
} from "./ModelState.ts"
import { rateLimit } from "./RateLimitModel.ts"

/**
 * Executes a command on a string. `before` is the string before the command, undefined if the key
 * is absent.
 */
type Run = (
  before: string | undefined,
  key: string,
  call: Call,
  entry: Entry | undefined
) => Uint8Array

/** Makes a command on a string. A key of any other type is an error. */
const onString = (seek: typeof find, run: Run): Command => (call) => {
  const [key] = call.words as [string]
  const entry = seek(call.state, key)
  return typeof entry?.value === "object" ? wrongType : run(entry?.value, key, call, entry)
}

export const showing = (run: Run): Command => onString(look, run)

export const changing = (run: Run): Command => onString(find, run)

/** Stores a string and keeps the TTL of the key. */
export const keep = (
  { revision, state }: Call,
  key: string,
  value: string,
  event?: string
): void => {
  const dueMillis = find(state, key)?.dueMillis ?? Infinity
  put(state, key, { value, revision, dueMillis }, ...(event === undefined ? [] : [event]))
}

/** Stores a string and replaces the expiration time of the key. */
export const write = (
  { revision, state }: Call,
  key: string,
  value: string,
  dueMillis = Infinity
) => {
  const expires = dueMillis === Infinity ? [] : ["expire"]
  const expired = dueMillis <= state.nowMillis ? ["expired"] : []
  put(state, key, { value, revision, dueMillis }, "set", ...expires, ...expired)
}

/** Converts an expiration option and its number to a Unix time in milliseconds. */
const momentOf = (unit: string, count: string, nowMillis: number): number =>
  Number(count) * (unit.startsWith("ex") ? 1_000 : 1) + (unit.endsWith("at") ? 0 : nowMillis)

const UNITS: ReadonlyArray<string> = ["ex", "px", "exat", "pxat"]

const set: Command = (call) => {
  const { state, words } = call
  const [key, value, ...options] = words as [string, string, ...Array<string>]
  const after = (name: string) => options[options.indexOf(name) + 1]
  const has = (name: string): boolean => options.includes(name)
  const before = has("get") ? look(state, key) : find(state, key)
  const compares = has("ifeq") || has("ifne")
  if ((has("get") || compares) && typeof before?.value === "object") return wrongType
  const isRefused = (has("nx") && before !== undefined) || (has("xx") && before === undefined) ||
    (has("ifeq") && before?.value !== after("ifeq")) ||
    (has("ifne") && before?.value === after("ifne"))
  const unit = UNITS.find(has)
  if (!isRefused) {
    if (has("keepttl")) keep(call, key, value, "set")
    else if (unit === undefined) write(call, key, value)
    else write(call, key, value, momentOf(unit, after(unit)!, state.nowMillis))
  }
  if (has("get")) return bulk(before?.value as string | undefined)
  return isRefused ? EncodedReply.nil : EncodedReply.ok
}

const setFor = (unit: string): Command => (call) => {
  const [key, count, value] = call.words as [string, string, string]
  write(call, key, value, momentOf(unit, count, call.state.nowMillis))
  return EncodedReply.ok
}

const setMany: Command = (call) => {
  for (let at = 0; at < call.words.length; at += 2) {
    write(call, call.words[at]!, call.words[at + 1]!)
  }
  return EncodedReply.ok
}

const setManyIfAbsent: Command = (call) => {
  const isOneThere = call.words.some((key, at) => at % 2 === 0 && call.state.entries.has(key))
  if (!isOneThere) setMany(call)
  return truth(!isOneThere)
}

const setIfAbsent: Command = (call) => {
  const [key, value] = call.words as [string, string]
  const isThere = call.state.entries.has(key)
  if (!isThere) write(call, key, value)
  return truth(!isThere)
}

const compareAndSet: Command = (call) => {
  const [key, revision, value] = call.words as [string, string, string]
  const actual = call.state.entries.get(key)?.revision ?? 0
  if (actual !== Number(revision)) return EncodedReply.integer(actual)
  write(call, key, value)
  return EncodedReply.ok
}

const deleteIf: Command = (call) => {
  const [key, condition, operand] = call.words as [string, string?, string?]
  if (condition === undefined) return truth(remove(call.state, key))
  return changing((before) =>
    truth(
      before !== undefined && (before === operand) === (condition === "ifeq") &&
        remove(call.state, key)
    )
  )(call)
}

const getExpire = showing((before, key, call, entry) => {
  const { revision, state, words: [, unit, count] } = call
  if (entry === undefined || unit === undefined) return bulk(before)
  const { value } = entry
  if (unit !== "persist") {
    const dueMillis = momentOf(unit, count!, state.nowMillis)
    const event = dueMillis <= state.nowMillis ? "del" : "expire"
    put(state, key, { value, revision, dueMillis }, event)
  } else if (entry.dueMillis !== Infinity) {
    put(state, key, { value, revision, dueMillis: Infinity }, "persist")
  }
  return bulk(before)
})

const count = (by: (call: Call) => bigint): Command =>
  changing((before, key, call) => {
    const current = integerOf(before ?? "0")
    if (current === undefined) return notAnInteger
    const sum = sumOf(current, by(call))
    if (sum === undefined) return overflow
    keep(call, key, String(sum), "incrby")
    return EncodedReply.integer(sum)
  })

const addFloat = changing((before, key, call) => {
  const sum = floatSumOf(before ?? "0", call.words[1]!)
  if (sum === undefined) return notAFloat
  keep(call, key, sum, "incrbyfloat")
  return bulk(sum)
})

/** The items from `start` to `end`, both included. Negative positions count from the end. */
export const partOf = <A>(all: ReadonlyArray<A>, start: number, end: number): ReadonlyArray<A> => {
  if (start < 0 && end < 0 && start > end) return []
  const placeOf = (at: number): number => Math.max(0, at < 0 ? all.length + at : at)
  return all.slice(placeOf(start), placeOf(end) + 1)
}

const getRange = showing((before = "", _, { words: [, start, end] }) =>
  bulk(partOf([...before], Number(start), Number(end)).join(""))
)

const setRange = changing((before = "", key, call) => {
  const [, offset, part] = call.words as [string, string, string]
  if (part === "") return EncodedReply.integer(before.length)
  const at = Number(offset)
  const value = before.slice(0, at).padEnd(at, "\0") + part + before.slice(at + part.length)
  keep(call, key, value, "setrange")
  return EncodedReply.integer(value.length)
})

const append = changing((before = "", key, call) => {
  const value = before + call.words[1]!
  keep(call, key, value, "append")
  return EncodedReply.integer(value.length)
})

/**
 * The longest common subsequence of two strings (LCS). `runs` has its contiguous matches, the last
 * one first. `ends` are the positions of the last character of a match in the two strings.
 */
interface Common {
  readonly text: string
  readonly runs: ReadonlyArray<{ readonly ends: readonly [number, number]; length: number }>
}

const commonOf = (one: string, other: string): Common => {
  const width = other.length + 1
  const lengths = new Uint16Array((one.length + 1) * width)
  const lengthOf = (row: number, column: number): number => lengths[row * width + column]!
  for (let row = 1; row <= one.length; row++) {
    for (let column = 1; column <= other.length; column++) {
      lengths[row * width + column] = one[row - 1] === other[column - 1]
        ? lengthOf(row - 1, column - 1) + 1
        : Math.max(lengthOf(row - 1, column), lengthOf(row, column - 1))
    }
  }
  let [text, row, column] = ["", one.length, other.length]
  const runs: Array<{ ends: readonly [number, number]; length: number }> = []
  while (row > 0 && column > 0) {
    if (one[row - 1] === other[column - 1]) {
      text = one[row - 1]! + text
      const last = runs.at(-1)
      const isNext = last !== undefined && last.ends[0] - last.length === row - 1 &&
        last.ends[1] - last.length === column - 1
      if (isNext) last.length++
      else runs.push({ ends: [row - 1, column - 1], length: 1 })
      row--
      column--
    } else if (lengthOf(row - 1, column) > lengthOf(row, column - 1)) row--
    else column--
  }
  return { text, runs }
}

const common: Command = ({ state, words: [one, other, ...options] }) => {
  const values = [look(state, one!), look(state, other!)].map((entry) => entry?.value ?? "")
  const [a, b] = values
  if (typeof a !== "string" || typeof b !== "string") {
    return EncodedReply.error("ERR The specified keys must contain string values")
  }
  if (options.includes("len") && options.includes("idx")) {
    return EncodedReply.error("ERR If you want both the length and indexes, please just use IDX.")
  }
  const { runs, text } = commonOf(a, b)
  if (options.includes("len")) return EncodedReply.integer(text.length)
  if (!options.includes("idx")) return bulk(text)
  const withLengths = options.includes("withmatchlen")
  const least = options.includes("minmatchlen") ? options[options.indexOf("minmatchlen") + 1] : 0
  const matches = runs.filter(({ length }) => length >= Number(least)).map(({ ends, length }) =>
    EncodedReply.array([
      ...ends.map((end) => EncodedReply.array([end - length + 1, end].map(EncodedReply.integer))),
      ...(withLengths ? [EncodedReply.integer(length)] : [])
    ])
  )
  return reply((writer) => {
    writer.map(2)
    writer.text("matches")
    EncodedReply.writeTo(EncodedReply.array(matches), writer)
    writer.text("len")
    writer.integer(text.length)
  })
}

export const commands: Commands = {
  get: showing(bulk),
  mget: ({ state, words }) =>
    bulks(
      words.map((key) => look(state, key)?.value).map((value) =>
        typeof value === "string" ? value : undefined
      )
    ),
  strlen: showing((before = "") => EncodedReply.integer(before.length)),
  getrange: getRange,
  substr: getRange,
  lcs: common,
  set,
  setex: setFor("ex"),
  psetex: setFor("px"),
  setnx: setIfAbsent,
  mset: setMany,
  msetnx: setManyIfAbsent,
  getset: showing((before, key, call) => {
    write(call, key, call.words[1]!)
    return bulk(before)
  }),
  getdel: showing((before, key, { state }) => {
    remove(state, key)
    return bulk(before)
  }),
  getex: getExpire,
  cas: compareAndSet,
  delex: deleteIf,
  append,
  setrange: setRange,
  incr: count(() => 1n),
  decr: count(() => -1n),
  incrby: count(({ words: [, by] }) => BigInt(by!)),
  decrby: count(({ words: [, by] }) => -BigInt(by!)),
  incrbyfloat: addFloat,
  ratelimit: rateLimit
}

const CELL_BYTES = 2

export const costs: Costs = {
  getrange: free,
  substr: free,
  lcs: (state, [one, other]) => CELL_BYTES * heldBytes(state, one!) * heldBytes(state, other!),
  set: free,
  setex: free,
  psetex: free,
  mset: free,
  msetnx: free,
  append: (state, [key, value]) => lengthAt(state, key!) + value!.length,
  setrange: (state, [key, offset, value]) =>
    Math.max(lengthAt(state, key!), Number(offset) + value!.length)
}
