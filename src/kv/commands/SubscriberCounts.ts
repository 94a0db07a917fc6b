/**
 * The numbers of subscribers that scripts see. Subscriptions are not in the log, but a script may
 * write what PUBLISH has returned. So the node that receives a script counts for each word that may
 * name a channel, and writes the counts into the entry (`ScriptSettings` in Command.ts).
 */
import * as Fields from "../../base/bytes/Fields.ts"
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Words } from "../../contract/Command.ts"

/** The subscriptions to a name as a channel, to patterns that match it, and as a shard channel. */
export interface Subscribers {
  readonly channel: number
  readonly pattern: number
  readonly shard: number
}

export type SubscriberCounts = ReadonlyMap<string, Subscribers>

/** A longer word is taken for data. */
export const NAME_LIMIT_BYTES = 512

/** Maximum number of keys and arguments that are examined in one entry. */
export const WORDS_LIMIT = 4096

/** Maximum total length of the names in one entry. */
export const NAMES_LIMIT_BYTES = 16 * 1024

/** The command, the script and the number of keys come first. */
const FIRST_KEY_AT = 3

const FORMAT = 0
const NOBODY: Subscribers = { channel: 0, pattern: 0, shard: 0 }

/** The keys and arguments of scripts that may name channels. */
export const namesIn = (scripts: ReadonlyArray<Words>): ReadonlySet<string> => {
  const names = new Set<string>()
  let left = WORDS_LIMIT
  for (const words of scripts) {
    for (let at = FIRST_KEY_AT; at < words.length && left > 0; at++, left--) {
      const word = words[at]!
      if (word.length <= NAME_LIMIT_BYTES) names.add(Latin1.decode(word, 0, word.length))
    }
  }
  return names
}

/** Encodes as many as fit, from the first on. Undefined if there are none. */
export const encode = (subscriberCounts: SubscriberCounts): Uint8Array | undefined => {
  const rows: Array<ReadonlyArray<Fields.Field>> = []
  let leftBytes = NAMES_LIMIT_BYTES
  for (const [name, { channel, pattern, shard }] of subscriberCounts) {
    if ((leftBytes -= name.length) >= 0) rows.push([name, channel, pattern, shard])
  }
  return rows.length === 0 ? undefined : Fields.encode(FORMAT, [rows.length, ...rows.flat()])
}

const decode = (bytes: Uint8Array): SubscriberCounts => {
  const reader = new Fields.Reader(bytes)
  return new Map(reader.list(() => [
    reader.text(),
    { channel: reader.number(), pattern: reader.number(), shard: reader.number() }
  ]))
}

/** An entry may publish thousands of messages. */
const decoded = new WeakMap<Uint8Array, SubscriberCounts>()

/** Never throws. A channel that the entry does not name has no subscribers. */
export const find = (encoded: Uint8Array | undefined, name: Uint8Array): Subscribers => {
  if (encoded === undefined || name.length > NAME_LIMIT_BYTES) return NOBODY
  if (!decoded.has(encoded)) decoded.set(encoded, decode(encoded))
  return decoded.get(encoded)!.get(Latin1.decode(name, 0, name.length)) ?? NOBODY
}
