/**
 * The stored form of a loaded value: a line of JSON, the encoded value, and the stamps of its tags,
 * which the cluster appends (kv/commands/Filling.ts).
 */
import * as Latin1 from "../../base/bytes/Latin1.js"
import * as Command from "../../kv/Command.js"
import type { Key } from "../../kv/Key.js"
import { TAGGED_LIMIT_MILLIS } from "../../kv/leases/LeaseCommand.js"
import { claimOf } from "../../kv/leases/Leases.js"
import { PREFIX, STAMP_BYTES } from "../../kv/leases/Tags.js"
import type { Found } from "../Access.js"

export interface Contents {
  /** Names the encoding of `payload`. */
  readonly format: string
  readonly payload: Uint8Array
  /** The keys of the tags. Undefined if the cache that has loaded the value uses none. */
  readonly tags: ReadonlyArray<Key> | undefined
}

export interface Packed extends Contents {
  /** For how long the value is fresh, and then stale. Either may be infinite. */
  readonly freshMillis: number
  readonly staleMillis: number
}

export interface Envelope extends Contents {
  readonly freshUntilMillis: number
  readonly bytes: Uint8Array
}

/** The end of freshness is relative to the key's expiry, so it depends on no client's clock. */
type Head = [version: 1, format: string, staleMillis: number, tags: Array<string> | null]

const NEWLINE = 0x0a

/** A value that can be stale needs an expiry. A longer time counts as these 1,000 years. */
export const LONGEST_MILLIS = 1_000 * 365 * 24 * 60 * 60 * 1_000

const guarded = (key: Key, token: number, words: Command.Words): Uint8Array =>
  Command.encode({ _tag: "Guarded", name: claimOf(key), token, command: Command.encodeCall(words) })

/** The command that deletes the key's value while its claim `token` is held. */
export const remove = (key: Key, token: number): Uint8Array =>
  guarded(key, token, Command.words("del", key))

/** The command that stores a value unless it was invalidated. Undefined if it is too long. */
export const fill = (key: Key, token: number, packed: Packed): Uint8Array | undefined => {
  const { format, freshMillis, payload, staleMillis, tags = [] } = packed
  const longestMillis = tags.length === 0 ? LONGEST_MILLIS : TAGGED_LIMIT_MILLIS
  const ttlMillis = Math.min(freshMillis + staleMillis, longestMillis)
  const names = packed.tags?.map((tag) => tag.slice(PREFIX.length)) ?? null
  const head: Head = [1, format, Math.max(0, ttlMillis - freshMillis), names]
  const line = `${JSON.stringify(head)}\n`
  const length = line.length + payload.length
  if (length + STAMP_BYTES * tags.length > Command.VALUE_LIMIT_BYTES) return undefined
  const value = new Uint8Array(length)
  value.set(payload, Latin1.write(line, value, 0))
  return tags.length === 0
    ? guarded(key, token, Command.words("set", key, value, "px", String(ttlMillis)))
    : Command.encode({ _tag: "Fill", key, token, ttlMillis, tags, value })
}

const headOf = (line: string): Head | undefined => {
  try {
    const head: Head = JSON.parse(line)
    const isValid = head[0] === 1 && typeof head[2] === "number" &&
      (head[3] === null || Array.isArray(head[3]))
    return isValid ? head : undefined
  } catch {
    return undefined
  }
}

/** Throws if the key holds something else. */
export const open = ({ expiresAtMillis = Infinity, value: bytes }: Found): Envelope => {
  if (typeof bytes === "string") throw new Error(`the key holds a ${bytes}`)
  const from = bytes.indexOf(NEWLINE) + 1
  const head = headOf(Latin1.decode(bytes, 0, from))
  if (head === undefined) throw new Error("it was not stored by `cached`")
  const [, format, staleMillis, names] = head
  const tags = names?.map((name) => PREFIX + name as Key)
  const payload = bytes.subarray(from, bytes.length - STAMP_BYTES * (tags?.length ?? 0))
  return { format, payload, tags, freshUntilMillis: expiresAtMillis - staleMillis, bytes }
}

/** Whether no tag was invalidated. `found` has the keys of the tags, read after the value. */
export const isValid = ({ bytes }: Envelope, found: ReadonlyArray<Found | undefined>): boolean => {
  let at = bytes.length - STAMP_BYTES * found.length
  for (const tag of found) {
    if (tag === undefined) return false
    for (let place = 0; place < STAMP_BYTES; place++) {
      if (tag.value[place] !== bytes[at++]) return false
    }
  }
  return true
}
