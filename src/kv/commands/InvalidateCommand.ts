/** INVALIDATE, the invalidation of loading caches (docs/adr/0063-following-the-database.md). */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import * as Steps from "../../base/Steps.ts"
import type { Key } from "../../contract/Key.ts"
import * as Levels from "../../contract/Levels.ts"
import * as TagKeys from "../../contract/TagKeys.ts"
import { keyAt } from "../../contract/Words.ts"
import type { KeyRecord } from "../store/KeyRecord.ts"
import * as CommandCost from "./CommandCost.ts"
import type { Context, DataCommand, Run } from "./DataCommand.ts"
import { entriesOf, erase, SUMMED } from "./DataCommand.ts"

/**
 * How a value of `cached` begins (contract/LoadedValue.ts). This decides what an entry does, so a
 * further format needs a feature level.
 */
const START =
  /^\[1,"(?:(?:devalue|json|codec)(?:\/bytes)?|rows|none|shelf)(?:@\d+)?",[\d.]+,(?:null|\[)/

/** `START` matches fewer bytes than this. */
const START_BYTES = 96

const isCached = (record: KeyRecord): boolean => {
  if (!record.stringBeginsWith("[1,\"")) return false
  const bytes = record.borrowed as Uint8Array
  return START.test(Latin1.decode(bytes, 0, Math.min(bytes.length, START_BYTES)))
}

/** Returns whether the key was deleted. The deletion of a missing key still ends its claims. */
const invalidateKey = (context: Context, key: Key): boolean => {
  if (TagKeys.isTag(key)) return erase(context, key)
  erase(context, TagKeys.ofKey(key))
  const record = context.store.find(key)
  return (record === undefined || isCached(record)) && erase(context, key)
}

const invalidate: Run = (words, context) => {
  let deleted = 0
  return Steps.inParts(words, 1, (from, to) => {
    for (let at = from; at < to; at++) if (invalidateKey(context, keyAt(words, at))) deleted++
  }, () => context.reply.integer(deleted))
}

export const commands: ReadonlyArray<DataCommand> = [
  entriesOf("generic").write(
    "invalidate",
    "key [key ...]",
    "integer",
    "0.14.0",
    invalidate,
    "Invalidates values or tags of `cached`, and the values that have read them.",
    {
      flags: ["write", "noscript", "no_multi"],
      access: "RM delete",
      tips: SUMMED,
      work: CommandCost.little,
      featureLevel: Levels.NESTED_VALUES,
      differs: "Redis does not have this command. It deletes no other keys."
    }
  )
]
