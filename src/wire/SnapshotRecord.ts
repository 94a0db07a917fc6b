/**
 * Encoding of snapshots: the description of a snapshot in messages and in the log, and the file
 * that contains the snapshot itself. A file is a sequence of frames (LogFrame.ts). The first one
 * identifies the snapshot and its cluster; the others are blocks with the parts that the state
 * machine produced. Every node that receives the file stores the same bytes, so its frames are
 * bound to the cluster and to the snapshot's position in the log, not to a data folder.
 */
import * as FixedIntegers from "../kv/bytes/FixedIntegers.js"
import type { Configuration } from "../raft/Configuration.js"
import type { EntryId } from "../raft/EntryId.js"
import * as EntryIds from "../raft/EntryId.js"
import type { Snapshot } from "../raft/snapshots/Snapshot.js"
import * as Bytes from "./Bytes.js"
import type { Reader, Writer } from "./Bytes.js"
import * as ConfigurationRecord from "./ConfigurationRecord.js"
import * as LogFrame from "./LogFrame.js"

/**
 * Format versions of the file. The first release of the program writes version 2. Version 3 may
 * also contain a feature level above the first, and version 4 a sync mode. A release rejects files
 * with a version that it does not support.
 */
export const FORMAT_VERSION_MIN = 2
export const FORMAT_VERSION_MAX = 4

const formatOf = ({ featureLevel, sync }: Configuration): number => {
  if (sync !== undefined) return FORMAT_VERSION_MAX
  return featureLevel === undefined ? FORMAT_VERSION_MIN : 3
}

export const encodeId = (writer: Writer, { index, term }: EntryId): void => {
  writer.integer(term)
  writer.integer(index)
}

export const decodeId = (reader: Reader): EntryId => {
  const term = reader.integer()
  return EntryIds.make(term, reader.integer())
}

export const encode = (writer: Writer, snapshot: Snapshot): void => {
  encodeId(writer, snapshot.id)
  writer.integer(snapshot.sizeBytes)
  writer.u32(snapshot.checksum)
  encodeConfiguration(writer, snapshot.configuration)
}

export const decode = (reader: Reader): Snapshot => {
  const id = decodeId(reader)
  const sizeBytes = reader.integer()
  const checksum = reader.u32()
  return { id, sizeBytes, checksum, configuration: decodeConfiguration(reader) }
}

const encodeConfiguration = (writer: Writer, configuration: Configuration): void => {
  writer.integer(configuration.index)
  ConfigurationRecord.encode(writer, configuration)
}

const decodeConfiguration = (reader: Reader): Configuration =>
  ConfigurationRecord.decode(reader, reader.integer())

/** The content of a file's first frame. */
export interface Head {
  /** 16 hex digits. */
  readonly clusterId: string
  readonly id: EntryId
  readonly configuration: Configuration
}

/**
 * The salt for the frames of a snapshot file (LogFrame.ts). It binds them to the cluster and to the
 * snapshot's last entry.
 */
export const salt = (clusterId: string, { index, term }: EntryId): number =>
  LogFrame.salt(`${clusterId}/snapshot/${term}`, index)

export const encodeHead = (writer: Writer, { clusterId, configuration, id }: Head): void => {
  writer.u32(formatOf(configuration))
  writer.string(clusterId)
  encodeId(writer, id)
  encodeConfiguration(writer, configuration)
}

/**
 * Decodes the first frame of a file. Returns only the format version if this build does not support
 * it, and `undefined` if `body` is not a head.
 */
export const decodeHead = (body: Uint8Array): Head | number | undefined =>
  Bytes.decode(body, (reader) => {
    const version = reader.u32()
    if (version < FORMAT_VERSION_MIN || version > FORMAT_VERSION_MAX) {
      reader.raw(reader.remaining)
      return version
    }
    const clusterId = reader.string()
    const id = decodeId(reader)
    return { clusterId, id, configuration: decodeConfiguration(reader) }
  })

/**
 * Reads a block: the range of `bytes` that starts at `from` and ends before `to`. A block holds
 * parts of the state machine's data. Calls `addSlice` with the range of each part. Returns whether
 * the block is valid. `addSlice` may be called even for an invalid block.
 */
export const readBlock = (
  bytes: Uint8Array,
  from: number,
  to: number,
  addSlice: (bytes: Uint8Array, from: number, to: number) => void
): boolean => {
  let at = from
  while (at + FixedIntegers.WORD_BYTES <= to) {
    const partAt = at + FixedIntegers.WORD_BYTES
    at = partAt + FixedIntegers.readWord(bytes, at)
    if (at <= to) addSlice(bytes, partAt, at)
  }
  return at === to
}
