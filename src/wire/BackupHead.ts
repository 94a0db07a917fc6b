/**
 * The head of a backup file. The rest of the file is a snapshot file (SnapshotRecord.ts),
 * unchanged. The head has what a data folder keeps about a snapshot in its log and its identity.
 * Every later format keeps the marker and the version in the same place.
 */
import { crc32 } from "node:zlib"
import * as Latin1 from "../base/bytes/Latin1.ts"
import type { EntryId } from "../raft/EntryId.ts"
import * as Bytes from "./Bytes.ts"
import * as SnapshotRecord from "./SnapshotRecord.ts"

export const FORMAT_VERSION = 1

const MARKER = "raftcache backup"

/** The length of a head: its fields, then zeros, then a checksum of both. */
export const BYTES = 128

const CHECKSUM_AT = BYTES - 4

export interface BackupHead {
  /** 16 hex digits. */
  readonly clusterId: string
  /** When the backup began, by the node's clock, in milliseconds since 1970. */
  readonly takenAtMillis: number
  /** The last entry in the snapshot. */
  readonly id: EntryId
  /** The length of the snapshot. */
  readonly sizeBytes: number
  /** The CRC-32 of the snapshot. */
  readonly checksum: number
}

export const encode = (head: BackupHead): Uint8Array => {
  const writer = new Bytes.Writer(BYTES)
  writer.raw(Latin1.encode(MARKER))
  writer.u32(FORMAT_VERSION)
  writer.string(head.clusterId)
  writer.integer(head.takenAtMillis)
  SnapshotRecord.encodeId(writer, head.id)
  writer.integer(head.sizeBytes)
  writer.u32(head.checksum)
  writer.raw(new Uint8Array(CHECKSUM_AT - writer.length))
  writer.u32(crc32(writer.written()))
  return writer.copy()
}

/** Whether a file that begins with `bytes` is a backup, sound or not, of any format. */
export const hasMarker = (bytes: Uint8Array): boolean =>
  Latin1.decode(bytes, 0, Math.min(bytes.length, MARKER.length)) === MARKER

/**
 * Decodes the first `BYTES` bytes of a file that has the marker. Returns the version of the format
 * if it is not supported, and `undefined` if the head is damaged.
 */
export const decode = (bytes: Uint8Array): BackupHead | number | undefined =>
  Bytes.decode(bytes, (reader) => {
    reader.raw(MARKER.length)
    const version = reader.u32()
    if (version !== FORMAT_VERSION) {
      reader.raw(reader.remaining)
      return version
    }
    const head = {
      clusterId: reader.string(),
      takenAtMillis: reader.integer(),
      id: SnapshotRecord.decodeId(reader),
      sizeBytes: reader.integer(),
      checksum: reader.u32()
    }
    reader.raw(CHECKSUM_AT - (bytes.length - reader.remaining))
    return reader.u32() === crc32(bytes.subarray(0, CHECKSUM_AT)) ? head : undefined
  })
