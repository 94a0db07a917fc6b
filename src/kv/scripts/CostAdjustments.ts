/**
 * What a script's call counts beyond the cost of its command (commands/CommandCost.ts), where that
 * cost is far from its real work. The count decides when a trial begins. Too low a count delays
 * SCRIPT KILL, and `npm run bench -- counts` finds such commands. Too high a count costs a commit,
 * for which all requests wait, so some adjustments are negative.
 *
 * The costs themselves cannot be changed, because they decide what is refused. An adjustment never
 * takes back more than the cost of its call: replicas look at the total at different moments, so
 * the total must only grow.
 */
import * as Integer from "../../base/bytes/Integer.ts"
import { NAME_WORK, VISIT_BYTES } from "../../base/Steps.ts"
import type { Words } from "../../contract/Command.ts"
import * as Levels from "../../contract/Levels.ts"
import { keyAt } from "../../contract/Words.ts"
import { ofKey } from "../commands/CommandCost.ts"
import type { DataCommand } from "../commands/DataCommand.ts"
import type { Database } from "../store/Database.ts"
import { PART_LIMIT } from "../values/HashOrderedMap.ts"

/** `bytes` is the cost of the command. Like that, the result must be the same on all replicas. */
type Adjustment = (words: Words, store: Database, bytes: number) => number

/** To find and replace a field, a write may pass and copy a part of the hash with this cost. */
const PASSED_BYTES = 16 * 1024

/** To find the order of some items or keys, this many of their names may be decoded and hashed. */
const SORTED_NAMES = 512

/** Names are counted by the average size of their items, but as no longer than this. */
const NAME_BYTES = 64 * 1024

/** The work of setting up an empty store. */
const FLUSH_BYTES = 64 * 1024

const passing: Adjustment = (words, store) =>
  (words.length >> 1) * Math.min(ofKey(store, keyAt(words, 1)), PASSED_BYTES)

const ofNames = (names: number, averageBytes: number): number =>
  Math.ceil(names * (VISIT_BYTES + NAME_WORK * Math.min(averageBytes, NAME_BYTES)))

const ofItems = (at: number): Adjustment => (words, store) => {
  const record = store.find(keyAt(words, at))
  if (record === undefined || record.items === 0) return 0
  const { items } = record
  return ofNames(Math.min(items, SORTED_NAMES), store.sizeOf(record) / items)
}

const ofKeyNames: Adjustment = (_, { keys: { size }, shared: { usedBytes } }, bytes) =>
  size === 0
    ? 0
    : ofNames(Math.max(bytes / VISIT_BYTES, Math.min(size, SORTED_NAMES)), usedBytes / size)

const ofBoth: Adjustment = (words, store) =>
  ofKey(store, keyAt(words, 1)) + ofKey(store, keyAt(words, 2))

const twice: Adjustment = (_, __, bytes) => 2 * bytes

/** The work of comparing or moving long members, which the cost of a short call leaves out. */
const COMPARED_BYTES = 2 * 1024

/** The most that a search counts before it has examined anything. */
const SEARCH_BYTES = 4 * 1024

/** The cost of a search is that of its worst case. It reports its work by `Context.examined`. */
export const searching: Adjustment = (_, __, bytes) => Math.min(0, SEARCH_BYTES - bytes)

/**
 * An edit copies a string up to this length, but a longer one only after a read. Reads differ
 * between replicas, so each edit counts a fraction of that copy. Added bytes count in full.
 */
const COPIED_BYTES = 16 * 1024
const SPARED = 23 / 24

const editing: Adjustment = (words, store, bytes) => {
  const heldBytes = ofKey(store, keyAt(words, 1))
  // The cost of a further edit in a series has only the added bytes.
  return bytes < heldBytes ? 0 : -Math.floor(SPARED * Math.max(0, heldBytes - COPIED_BYTES))
}

/** The shares of `passing` that a write really takes. A large hash is divided into small parts. */
const PASSED = { whole: 1 / 4, divided: 1 / 32 }
const UNDIVIDED_FIELDS = 512

/** The work of dividing a hash that outgrows `UNDIVIDED_FIELDS`. */
const DIVIDING_BYTES = 256 * 1024

/** Fields of this average size are not packed together, and take longer to pass. */
const LONG_FIELD_BYTES = 4 * 1024

const passingQuickly: Adjustment = (words, store, bytes) => {
  const [record, full] = [store.find(keyAt(words, 1)), passing(words, store, bytes)]
  if (record === undefined || store.sizeOf(record) > LONG_FIELD_BYTES * record.items) return full
  if (record.items > UNDIVIDED_FIELDS) return Math.ceil(full * PASSED.divided)
  const mayDivide = record.items + (words.length >> 1) - 1 > UNDIVIDED_FIELDS
  return Math.ceil(full * PASSED.whole) + (mayDivide ? DIVIDING_BYTES : 0)
}

/** `ofItems` takes long values for long names. Really long names are charged by their reads. */
const NAMES_LIMIT_BYTES = 1024 * 1024

/** An undivided hash decodes all its names for any read, so it counts at least this share. */
const UNDIVIDED_SHARE = 0.4

const ofFields = (at: number): Adjustment => (words, store, bytes) => {
  const full = ofItems(at)(words, store, bytes)
  const isDivided = (store.find(keyAt(words, at))?.items ?? 0) > UNDIVIDED_FIELDS
  return Math.max(
    Math.min(full, NAMES_LIMIT_BYTES),
    isDivided ? 0 : Math.ceil(UNDIVIDED_SHARE * full)
  )
}

/** Each draw of HRANDFIELD may sort one part of the hash. The other fields count 1 each. */
const drawing: Adjustment = (words, store, bytes) => {
  const draws = words[2] === undefined ? 1 : Math.abs(Number(Integer.parse(words[2]) ?? 0))
  const workBytes = Math.ceil(bytes / VISIT_BYTES) + draws * PART_LIMIT * VISIT_BYTES
  return Math.min(0, workBytes - bytes) + ofFields(1)(words, store, bytes)
}

const byName = (...rows: Array<[Array<string>, Adjustment]>): ReadonlyMap<string, Adjustment> =>
  new Map(rows.flatMap(([names, adjustment]) => names.map((name) => [name, adjustment] as const)))

const SINCE_TRIALS = byName(
  [["hrandfield", "hscan", "hvals"], ofItems(1)],
  [["object|encoding"], ofItems(2)],
  [["keys", "randomkey", "scan"], ofKeyNames],
  [["flushall", "flushdb"], () => FLUSH_BYTES],
  [["lcs"], ofBoth],
  [["xgroup|delconsumer", "zdiffstore", "zinterstore", "zunionstore"], twice]
)

const SINCE_EXAMINED_WORK = byName(
  [["bitcount", "bitpos", "keys", "linsert", "lpos", "lrem", "randomkey", "scan"], searching],
  [["geosearch", "georadius_ro", "georadiusbymember_ro"], searching],
  [["geosearchstore", "georadius", "georadiusbymember"], searching],
  [["sintercard", "xpending", "zintercard"], searching],
  [["append", "bitfield", "setbit", "setrange"], editing],
  [["zincrby", "zrangebylex", "zremrangebylex", "zrevrangebylex"], () => COMPARED_BYTES],
  [["hrandfield"], drawing],
  [["hscan"], ofFields(1)],
  [["object|encoding"], ofFields(2)]
)

export const of = ({ group, kind, name }: DataCommand, level: number): Adjustment | undefined => {
  if (level < Levels.TRIALS) return undefined
  const isHashWrite = group === "hash" && kind === "Write"
  if (level < Levels.EXAMINED_WORK) return isHashWrite ? passing : SINCE_TRIALS.get(name)
  return isHashWrite ? passingQuickly : SINCE_EXAMINED_WORK.get(name) ?? SINCE_TRIALS.get(name)
}
