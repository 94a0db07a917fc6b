/** How commands read and set the string at a key, and what that costs (commands/CommandCost.ts). */
import * as Steps from "../../../../base/Steps.ts"
import type { Words } from "../../../../contract/Command.ts"
import * as Key from "../../../../contract/Key.ts"
import type { Context } from "../../../commands/DataCommand.ts"
import { access, lookUp, WRONG_TYPE } from "../../../commands/DataCommand.ts"
import type { Database } from "../../../store/Database.ts"
import type { KeyRecord } from "../../../store/KeyRecord.ts"
import { strings } from "../Strings.ts"

/** The longest string of Redis. Up to here, only a limit of ours refuses a write. */
export const REDIS_LIMIT_BYTES = 512 * 1024 * 1024

type Text = Uint8Array | undefined

export const stringIn = (record: KeyRecord | undefined): Text | string =>
  record !== undefined && record.type !== strings ? WRONG_TYPE : record?.value as Text

/** Like `stringIn`, without a copy. The string is valid only until the next write. */
export const borrowedFrom = (record: KeyRecord | undefined): Text | string =>
  record !== undefined && record.type !== strings ? WRONG_TYPE : record?.borrowed as Text

/**
 * The string at the key, undefined if the key does not exist, or the error to reply if the key
 * holds another type.
 */
export const stringAt = (context: Context, key: Key.Key): Text | string => {
  context.store.retain(key)
  return stringIn(access(context, key))
}

/** Whether the key holds another type than a string. Counts as an access. */
export const isNoString = (context: Context, key: Key.Key): boolean =>
  (access(context, key)?.type ?? strings) !== strings

/** Like `stringAt`, and counts a hit or a miss. */
export const readString = (context: Context, key: Key.Key): Text | string => {
  context.store.retain(key)
  return stringIn(lookUp(context, key))
}

/** Like `readString`, for a string that is only passed to the reply, at once. */
export const readForReply = (context: Context, key: Key.Key): Text | string => {
  context.store.retain(key)
  const record = lookUp(context, key)
  const isCopied = record !== undefined && record.lengthBytes < (context.reply.copiedBytes ?? 0)
  return isCopied ? borrowedFrom(record) : stringIn(record)
}

/**
 * Like `readString`, for a command that keeps no reference to the string. The next write can then
 * change a long string in place instead of copying it (store/EditedStrings.ts).
 */
export const borrowString = (context: Context, key: Key.Key): Text | string =>
  borrowedFrom(lookUp(context, key))

/**
 * Runs steps that read the key's string. A write between them modifies a copy. The first step runs
 * at once, because it is often the only one.
 */
export const readInSteps = (
  { store }: Context,
  key: Key.Key,
  steps: Steps.Steps
): Steps.Steps | void => {
  const giveBack = store.edited.lend(key)
  return steps.next().done === true ? giveBack() : Steps.andThen(steps, giveBack)
}

/**
 * Sets the key to an argument of the request. The key expires at `due`. Without `due`, it has no
 * TTL afterwards.
 */
export const put = (context: Context, key: Key.Key, word: Uint8Array, due?: number): void => {
  const { store } = context
  store.put(key, word, context.index, due)
  store.notify("string", "set", key)
  if (due === undefined) return
  store.notify("generic", "expire", key)
  if (due <= store.timeMillis) store.notify("expired", "expired", key)
}

/** The string that the key holds, if any, for computing a cost. Does not count as an access. */
export const peek = (store: Database, key: Key.Key): Text => {
  const text = stringIn(store.find(key))
  return typeof text === "string" ? undefined : text
}

/** Length of the string that the key holds; 0 if it holds none. */
export const lengthOf = (store: Database, key: Key.Key): number => {
  const record = store.find(key)
  return record?.type === strings ? record.workBytes : 0
}

/** Length of the string at the first key; 0 if the key holds none. */
export const lengthAt = (words: Words, store: Database): number =>
  lengthOf(store, Key.fromBytes(words[1]!))

/**
 * The cost of editing the string at the first key. The first edit in a log entry copies the string,
 * and pads the copy to at least `leastBytes`. Later edits that fit into this copy cost 0.
 */
export const toEdit = (words: Words, store: Database, leastBytes: number): number => {
  const [key, lengthBytes] = [Key.fromBytes(words[1]!), lengthAt(words, store)]
  if (store.edited.ofEntry(key, leastBytes) !== undefined) return 0
  return store.edited.extends(key, store.featureLevel)
    ? leastBytes - lengthBytes
    : Math.max(leastBytes, lengthBytes)
}
