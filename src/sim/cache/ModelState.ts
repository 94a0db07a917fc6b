/**
 * The state of the cache model (CacheModel.ts), and helpers that several of its commands share. The
 * model is simple rather than fast: strings have one character for each byte, and expired keys are
 * removed at once.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import * as EncodedReply from "../../contract/replies/EncodedReply.ts"
import { ReplyEncoder } from "../../contract/replies/ReplyEncoder.ts"
import type { DataCommand } from "../../kv/commands/DataCommand.ts"
import * as CommandTable from "../../kv/CommandTable.ts"
import * as Hashes from "../../kv/types/hash/Hashes.ts"
import * as Strings from "../../kv/types/string/Strings.ts"
import type * as Size from "../../kv/values/Size.ts"
import * as FeatureLevel from "../../raft/FeatureLevel.ts"
import * as LeaseModel from "./LeaseModel.ts"

/** A string, or a hash with its fields in insertion order. */
export type Value = string | ReadonlyMap<string, string>

export interface Entry {
  readonly value: Value
  readonly revision: number
  /** When the key expires, in milliseconds since 1970; `Infinity` without a TTL. */
  readonly dueMillis: number
  /** When fields of the hash expire. Contains only fields with a TTL. */
  readonly fieldDues?: ReadonlyMap<string, number>
}

export interface State {
  readonly entries: Map<string, Entry>
  /**
   * For a read that hides expired keys and fields: the entries with them. They still count for
   * DBSIZE, for the pages of SCAN and for the size of a hash.
   */
  readonly stored?: ReadonlyMap<string, Entry>
  nowMillis: number
  limitBytes: number
  /**
   * The estimated memory usage of each kind of object. Depends on the feature level of the last
   * command.
   */
  account: Size.Account
  /** The feature level of the last command. */
  featureLevel: number
  /** Events that the last command has reported. */
  told: Array<string>
  readonly leases: LeaseModel.Leases
}

export interface Call {
  readonly state: State
  readonly name: string
  /** The arguments after the name. */
  readonly words: ReadonlyArray<string>
  /** The log index of the command, which becomes the revision of the keys that it writes. */
  readonly revision: number
}

export type Command = (call: Call) => Uint8Array

export type Commands = Readonly<Record<string, Command>>

/** The descriptions of all commands by their names, such as "get" or "object encoding". */
export const descriptions: ReadonlyMap<string, DataCommand> = new Map(
  CommandTable.withOwn.map((command) => [command.name.replace("|", " "), command])
)

const containers = new Set(
  [...descriptions.keys()].flatMap((name) => name.includes(" ") ? [name.split(" ")[0]!] : [])
)

/** Separates the name of the command from its arguments. */
export const parse = (request: ReadonlyArray<string>) => {
  const nameWords = containers.has(request[0]!) ? 2 : 1
  return { name: request.slice(0, nameWords).join(" "), words: request.slice(nameWords) }
}

/**
 * The description of the command that a request names. Undefined if the feature level of the
 * cluster (raft/FeatureLevel.ts) is too low for the command, so that no replica executes it.
 */
export const commandAt = (
  request: ReadonlyArray<string>,
  featureLevel: number
): DataCommand | undefined => {
  const command = descriptions.get(parse(request).name)
  return featureLevel >= (command?.featureLevel ?? FeatureLevel.FIRST) ? command : undefined
}

export const wrongType = EncodedReply.error(
  "WRONGTYPE Operation against a key holding the wrong kind of value"
)
export const notAnInteger = EncodedReply.error("ERR value is not an integer or out of range")
export const overflow = EncodedReply.error("ERR increment or decrement would overflow")
export const notAFloat = EncodedReply.error("ERR value is not a valid float")

export const text = (bytes: Uint8Array): string => Latin1.decode(bytes, 0, bytes.length)

export const bulk = (value: string | undefined): Uint8Array =>
  value === undefined ? EncodedReply.nil : EncodedReply.bulk(Latin1.encode(value))

export const bulks = (values: ReadonlyArray<string | undefined>): Uint8Array =>
  EncodedReply.array(values.map(bulk))

export const reply = (written: (writer: ReplyEncoder) => void): Uint8Array => {
  const writer = new ReplyEncoder()
  written(writer)
  return writer.take()
}

export const truth = (isSo: boolean): Uint8Array => EncodedReply.integer(isSo ? 1 : 0)

/** Finds an entry for a command that reads it. Reports the event `keymiss` if the key is absent. */
export const look = ({ entries, told }: State, key: string): Entry | undefined => {
  if (!entries.has(key)) told.push(`keymiss ${key}`)
  return entries.get(key)
}

/** Finds an entry without reporting the event `keymiss`. */
export const find = ({ entries }: State, key: string): Entry | undefined => entries.get(key)

/**
 * Stores an entry, or removes it at once if it has already expired. Reports `events` in both cases.
 */
export const put = (
  { entries, leases, nowMillis, told }: State,
  key: string,
  entry: Entry,
  ...events: ReadonlyArray<string>
): void => {
  LeaseModel.written(leases, key)
  if (!entries.has(key)) told.push(`new ${key}`)
  if (entry.dueMillis <= nowMillis) entries.delete(key)
  else entries.set(key, entry)
  for (const event of events) told.push(`${event} ${key}`)
}

export const remove = ({ entries, leases, told }: State, key: string): boolean => {
  LeaseModel.written(leases, key)
  if (!entries.delete(key)) return false
  told.push(`del ${key}`)
  return true
}

const fits = (value: bigint): boolean => BigInt.asIntN(64, value) === value

export const integerOf = (digits: string): bigint | undefined =>
  /^(0|-?[1-9][0-9]{0,18})$/.test(digits) && fits(BigInt(digits)) ? BigInt(digits) : undefined

export const sumOf = (one: bigint, other: bigint): bigint | undefined =>
  fits(one + other) ? one + other : undefined

/** Maximum number of digits after the point in a sum. Clients add only multiples of 0.25. */
const FRACTION_DIGITS = 17

/** Decimal numbers are multiplied by this and added as integers, so that sums are exact. */
const UNITS = 10n ** BigInt(FRACTION_DIGITS)

const unitsOf = (digits: string): bigint | undefined => {
  const [, sign, whole = "", fraction = ""] = /^([+-]?)(\d*)(?:\.(\d{0,17}))?$/.exec(digits) ?? []
  if (whole + fraction === "") return undefined
  const units = BigInt(whole) * UNITS + BigInt(fraction.padEnd(FRACTION_DIGITS, "0"))
  return sign === "-" ? -units : units
}

export const floatSumOf = (one: string, other: string): string | undefined => {
  const [a, b] = [unitsOf(one), unitsOf(other)]
  if (a === undefined || b === undefined) return undefined
  const sum = a + b
  const size = sum < 0n ? -sum : sum
  const fraction = String(size % UNITS).padStart(FRACTION_DIGITS, "0").replace(/0+$/, "")
  return `${sum < 0n ? "-" : ""}${size / UNITS}${fraction === "" ? "" : `.${fraction}`}`
}

/** The memory that a key takes, according to the constants in kv/values/Size.ts and kv/types. */
export const sizeOf = (
  account: Size.Account,
  key: string,
  { dueMillis, fieldDues, value }: Entry
): number => {
  const dueBytes = dueMillis === Infinity ? 0 : account.ttlBytes
  const keyBytes = account.keyBytes + key.length + dueBytes
  if (typeof value === "string") return keyBytes + Strings.overheadIn(account) + value.length
  const { fieldBytes, fieldTtlBytes, hashBytes } = Hashes.overheadIn(account)
  let sizeBytes = keyBytes + hashBytes + fieldTtlBytes * (fieldDues?.size ?? 0)
  for (const [field, { length }] of value) {
    sizeBytes += fieldBytes + field.length + length
  }
  return sizeBytes
}

export const usedBytes = ({ account, entries }: State): number =>
  [...entries].reduce((sum, [key, entry]) => sum + sizeOf(account, key, entry), 0)
