/**
 * Encodes a cluster configuration for messages, the Raft log and snapshots. The configuration's
 * index is left out: a log entry has its own index, and elsewhere the caller writes the index. The
 * encoding begins with two optional settings: the feature level (a marker and a number), then the
 * sync mode `everysec` (only a marker). Without them, the encoding is that of the first release.
 */
import type { Configuration } from "../raft/Configuration.ts"
import type { Index } from "../raft/EntryId.ts"
import * as FeatureLevel from "../raft/FeatureLevel.ts"
import type { Reader, Writer } from "./Bytes.ts"
import * as Bytes from "./Bytes.ts"

/**
 * Each setting begins with one of these markers. The number of voters follows the settings. That
 * number is never as large as a marker, so the decoder cannot confuse the two.
 */
const HAS_FEATURE_LEVEL = 0xffff_ffff
const SYNCS_EVERY_SECOND = 0xffff_fffe

/** Size of an empty string: only its length (u32). */
const STRING_BYTES_MIN = 4

/** Size of the smallest configuration: four empty lists of ids and an empty list of addresses. */
export const BYTES_MIN = 5 * 4

export const encode = (writer: Writer, configuration: Configuration): void => {
  const { addresses, featureLevel, learners, leaving, outgoing, sync, voters } = configuration
  if (featureLevel !== undefined) {
    writer.u32(HAS_FEATURE_LEVEL)
    writer.u32(featureLevel)
    if (sync !== undefined) writer.u32(SYNCS_EVERY_SECOND)
  }
  for (const ids of [voters, outgoing, learners, leaving]) encodeIds(writer, ids)
  const ids = Object.keys(addresses).sort(byCodeUnits)
  writer.u32(ids.length)
  for (const id of ids) {
    writer.string(id)
    writer.string(addresses[id] ?? "")
  }
}

export const decode = (reader: Reader, index: Index): Configuration => {
  const first = reader.u32()
  if (first !== HAS_FEATURE_LEVEL) return decodeMembers(reader, index, first)
  const featureLevel = reader.u32()
  if (featureLevel <= FeatureLevel.FIRST) throw new Bytes.Malformed()
  const next = reader.u32()
  return next === SYNCS_EVERY_SECOND
    ? { ...decodeMembers(reader, index, reader.u32()), featureLevel, sync: "everysec" }
    : { ...decodeMembers(reader, index, next), featureLevel }
}

const decodeMembers = (reader: Reader, index: Index, voters: number): Configuration => ({
  index,
  voters: decodeIds(reader, voters),
  outgoing: decodeIds(reader, reader.u32()),
  learners: decodeIds(reader, reader.u32()),
  leaving: decodeIds(reader, reader.u32()),
  addresses: decodeAddresses(reader)
})

const encodeIds = (writer: Writer, ids: ReadonlyArray<string>): void => {
  writer.u32(ids.length)
  for (const id of ids) writer.string(id)
}

const decodeIds = (reader: Reader, count: number): ReadonlyArray<string> => {
  if (count * STRING_BYTES_MIN > reader.remaining) throw new Bytes.Malformed()
  const ids: Array<string> = []
  for (let at = 0; at < count; at++) ids.push(reader.string())
  return ids
}

/**
 * Reads the addresses. Their ids must be in ascending order, so that each configuration has only
 * one encoding.
 */
const decodeAddresses = (reader: Reader): Readonly<Record<string, string>> => {
  const count = reader.count(2 * STRING_BYTES_MIN)
  const addresses: Array<readonly [id: string, address: string]> = []
  for (let at = 0; at < count; at++) {
    const id = reader.string()
    const previous = addresses.at(-1)
    if (previous !== undefined && byCodeUnits(previous[0], id) >= 0) throw new Bytes.Malformed()
    addresses.push([id, reader.string()])
  }
  return Object.fromEntries(addresses)
}

const byCodeUnits = (a: string, b: string): number => a < b ? -1 : a > b ? 1 : 0
