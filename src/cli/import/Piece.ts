/**
 * What `raftcache import` has read about a key, and the commands that write it to the cluster.
 */
import * as Limits from "../../contract/Command.ts"
import { ARGUMENT_OVERHEAD_BYTES } from "../../contract/Command.ts"
import * as Key from "../../contract/Key.ts"
import type { Command } from "../../live/RedisClient.ts"

export interface Field {
  readonly name: string
  readonly value: string
  readonly expiresAtMillis?: number | undefined
}

interface Content {
  readonly key: string
  readonly expiresAtMillis: number | undefined
}

export type Piece =
  | Content & { readonly _tag: "String"; readonly value: string }
  /** A page of a hash. The first one replaces the key. */
  | Content & {
    readonly _tag: "Fields"
    readonly fields: ReadonlyArray<Field>
    readonly isFirst: boolean
  }
  /** A page of any collection. The first one deletes the key. */
  | Content & {
    readonly _tag: "Commands"
    readonly commands: ReadonlyArray<Command>
    /** How the copy differs from the source, although it has all data. */
    readonly remark?: string | undefined
    /** What the copy lacks. */
    readonly omitted?: string | undefined
  }
  | { readonly _tag: "Missing"; readonly key: string }
  /** The cluster cannot store the key. */
  | { readonly _tag: "Refused"; readonly key: string; readonly why: string }

export const { VALUE_LIMIT_BYTES } = Limits

/** Replies of the commands that read a TTL. */
export const NO_TTL = -1
export const NO_KEY = -2

export const TOO_LARGE = `it has a value of more than ${VALUE_LIMIT_BYTES >> 20} MiB`

export const LONG_NAME = `its name has more than ${Key.LIMIT_BYTES >> 10} KiB`

/** Size of the items in one command, such as `HSET`, unless it has only one item. */
const ITEMS_BYTES = 512 * 1024

export const costOf = (words: Command): number =>
  words.reduce((sum, { length }) => sum + length + ARGUMENT_OVERHEAD_BYTES, 0)

/** Whether the cluster takes a command of this length. */
export const fits = (command: Command): boolean => costOf(command) <= Limits.LIMIT_BYTES

export const toCommands = (piece: Piece): ReadonlyArray<Command> => {
  const { key } = piece
  // The TTL tells a key that has expired from one that a client has deleted.
  if (piece._tag === "Missing") return [["PTTL", key], ["DEL", key]]
  if (piece._tag === "Refused") return [["DEL", key]]
  const time = piece.expiresAtMillis === undefined ? undefined : timeOf(piece.expiresAtMillis)
  if (piece._tag === "String") {
    return [["SET", key, piece.value, ...(time === undefined ? [] : ["PXAT", time])]]
  }
  const expiry = time === undefined ? [] : [["PEXPIREAT", key, time]]
  if (piece._tag === "Commands") return [...piece.commands, ...expiry]
  return [...(piece.isFirst ? [["DEL", key]] : []), ...ofFields(key, piece.fields), ...expiry]
}

export const ofFields = (key: string, fields: ReadonlyArray<Field>): ReadonlyArray<Command> => [
  ...inCommands(["HSET", key], fields.map(({ name, value }) => [name, value])),
  ...fields.flatMap(({ expiresAtMillis: at, name }) =>
    at === undefined ? [] : [["HPEXPIREAT", key, timeOf(at), "FIELDS", "1", name]]
  )
]

/** Redis takes times up to 2^63, and a number is exact up to 2^53: for 285,000 years. */
const timeOf = (millis: number): string => String(Math.min(millis, Number.MAX_SAFE_INTEGER))

/** Commands that begin with `head`, and together have all items. An item may be several words. */
export const inCommands = (
  head: Command,
  items: ReadonlyArray<Command>
): ReadonlyArray<Command> => {
  const commands: Array<Array<string>> = []
  let bytes = Infinity
  for (const item of items) {
    bytes += costOf(item)
    if (bytes > ITEMS_BYTES) {
      commands.push([...head])
      bytes = costOf(item)
    }
    commands.at(-1)!.push(...item)
  }
  return commands
}
