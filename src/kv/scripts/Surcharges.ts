/**
 * What a script's call counts beyond the cost of its command (commands/CommandCost.ts), where that
 * cost is far too low. A script can be ended only on trial, and its count decides when that begins.
 * So a count that is too high merely costs a verdict. `npm run bench -- counts` finds the commands.
 *
 * The costs themselves cannot be raised, because they decide what is refused.
 */
import { VISIT_BYTES } from "../../base/Steps.js"
import type { Words } from "../../contract/Command.js"
import { keyAt } from "../../contract/Words.js"
import { ofKey } from "../commands/CommandCost.js"
import type { DataCommand } from "../commands/DataCommand.js"
import type { Database } from "../store/Database.js"

/** `bytes` is the cost of the command. Like that, the result must be the same on all replicas. */
type Surcharge = (words: Words, store: Database, bytes: number) => number

/** To find and replace a field, a write may pass and copy a part of the hash with this cost. */
const PASSED_BYTES = 16 * 1024

/** To find the order of some items or keys, this many of their names may be decoded and hashed. */
const SORTED_NAMES = 512

/** Names are counted by the average size of their items, but as no longer than this. */
const NAME_BYTES = 64 * 1024

/** The work of decoding and hashing one byte of a name. */
const NAME_WORK = 2

/** The work of setting up an empty store. */
const FLUSH_BYTES = 64 * 1024

const passing: Surcharge = (words, store) =>
  (words.length >> 1) * Math.min(ofKey(store, keyAt(words, 1)), PASSED_BYTES)

const ofNames = (names: number, averageBytes: number): number =>
  Math.ceil(names * (VISIT_BYTES + NAME_WORK * Math.min(averageBytes, NAME_BYTES)))

const ofItems = (at: number): Surcharge => (words, store) => {
  const record = store.find(keyAt(words, at))
  if (record === undefined || record.items === 0) return 0
  const { items } = record
  return ofNames(Math.min(items, SORTED_NAMES), store.sizeOf(record) / items)
}

const ofKeyNames: Surcharge = (_, { keys: { size }, shared: { usedBytes } }, bytes) =>
  size === 0
    ? 0
    : ofNames(Math.max(bytes / VISIT_BYTES, Math.min(size, SORTED_NAMES)), usedBytes / size)

const ofBoth: Surcharge = (words, store) =>
  ofKey(store, keyAt(words, 1)) + ofKey(store, keyAt(words, 2))

const twice: Surcharge = (_, __, bytes) => 2 * bytes

const BY_NAME: ReadonlyMap<string, Surcharge> = new Map(
  ([
    [["hrandfield", "hscan", "hvals"], ofItems(1)],
    [["object|encoding"], ofItems(2)],
    [["keys", "randomkey", "scan"], ofKeyNames],
    [["flushall", "flushdb"], () => FLUSH_BYTES],
    [["lcs"], ofBoth],
    [["xgroup|delconsumer", "zdiffstore", "zinterstore", "zunionstore"], twice]
  ] as const).flatMap(([names, surcharge]) => names.map((name) => [name, surcharge] as const))
)

export const of = ({ group, kind, name }: DataCommand): Surcharge | undefined =>
  group === "hash" && kind === "Write" ? passing : BY_NAME.get(name)
