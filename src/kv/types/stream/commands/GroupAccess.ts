/** What the commands on consumer groups share: finding and changing a group, and their costs. */
import * as Latin1 from "../../../../base/bytes/Latin1.ts"
import type { StepsTo } from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import type { Key } from "../../../../contract/Key.ts"
import { keyAt, quotable } from "../../../../contract/Words.ts"
import type { CommandCost } from "../../../commands/CommandCost.ts"
import type { Context } from "../../../commands/DataCommand.ts"
import type { Database } from "../../../store/Database.ts"
import type { Group } from "../Group.ts"
import type { Entry, Stream } from "../Stream.ts"
import { streams } from "../Stream.ts"
import { changeEach, costAt, lookUpStream, NAME_TOO_LONG, nameOf } from "./StreamAccess.ts"

const quoted = (text: string): string => `'${quotable(Latin1.encode(text), text.length)}'`

export const noKeyOrGroup = (key: Key, name: string): string =>
  `NOGROUP No such key ${quoted(key)} or consumer group ${quoted(name)}`

export const noGroup = (key: Key, name: string): string =>
  `NOGROUP No such consumer group ${quoted(name)} for key name ${quoted(key)}`

/** A group that exists. `stream` and `group` are for reading, until the next write. */
export interface Found {
  readonly key: Key
  readonly stream: Stream
  readonly group: Group
}

/** Finds the group of a command that begins with "key group", or returns the error to reply. */
export const lookUpGroup = (context: Context, words: Words): Found | string => {
  const [key, name] = [keyAt(words, 1), nameOf(words[2]!)]
  const stream = lookUpStream(context, key)
  if (typeof stream === "string") return stream
  if (name === undefined) return NAME_TOO_LONG
  const group = stream?.group(name)
  return group?.exists === true ? { key, stream: stream!, group } : noKeyOrGroup(key, name)
}

/** The cost of a command on the group that follows the key at `keyIndex`; 0 if there is none. */
export const groupCostAt = (
  keyIndex: number,
  cost: (found: Found, words: Words, store: Database) => number
): CommandCost =>
  costAt(keyIndex, (stream, words, store) => {
    const name = nameOf(words[keyIndex + 1]!)
    const group = name === undefined ? undefined : stream.group(name)
    const key = keyAt(words, keyIndex)
    return group?.exists === true ? cost({ key, stream, group }, words, store) : 0
  })

/** The key keeps its revision, because in Redis only a change of the entries ends a WATCH. */
export const changeGroup = (
  store: Database,
  { group, key }: Found,
  write: (group: Group) => boolean | void
): void =>
  store.change(streams, key, store.revision(key), (stream) => write(stream.group(group.name)))

/** Like `changeGroup`, for each item and in steps. Returns how many have changed the group. */
export const changeGroupForEach = <A>(
  store: Database,
  { group: { name }, key }: Found,
  items: ReadonlyArray<A>,
  write: (group: Group, item: A, stream: Stream) => boolean | void
): StepsTo<number> =>
  changeEach(
    store,
    key,
    store.revision(key),
    items,
    (stream, item) => write(stream.group(name), item, stream)
  )

/** Records that the consumer is active, and creates it if need be. */
export const see = (store: Database, found: Found, consumer: string): void => {
  let isNew = false
  changeGroup(store, found, (group) => {
    isNew = group.see(consumer, store.timeMillis)
  })
  if (isNew) store.notify("stream", "xgroup-createconsumer", found.key)
}

/** The cost of the searches and changes in the tree for one pending entry. */
export const PENDING_BYTES = 2048

/** The cost of making an entry pending and replying it. Two items repeat the names. */
export const deliveryCost = (group: Group, consumer: string, entry: Entry | undefined): number =>
  PENDING_BYTES + 2 * (group.name.length + consumer.length) + (entry?.lengthBytes ?? 0)

/**
 * XREADGROUP and XAUTOCLAIM take no more entries once they have cost this much. Their clients ask
 * again for the rest, whereas a refusal would keep a consumer from ever catching up.
 */
export const DELIVERED_LIMIT_BYTES = 8 * 1024 * 1024

/** Never negative, even if the log's clock was set back. */
export const idleSince = (millis: number, nowMillis: number): number =>
  Math.max(0, nowMillis - millis)
