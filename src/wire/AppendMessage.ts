/**
 * Encoding of the messages that replicate the log: `Append` from the leader, `AppendAccepted` and
 * `AppendRejected` from a follower. An entry's index is not written, because the entries directly
 * follow `prev`.
 */
import * as Entry from "../raft/Entry.ts"
import type { Index } from "../raft/EntryId.ts"
import type { Append, AppendAccepted, AppendRejected } from "../raft/Message.ts"
import * as Bytes from "./Bytes.ts"
import * as ConfigurationRecord from "./ConfigurationRecord.ts"
import * as SnapshotRecord from "./SnapshotRecord.ts"

// The numbers of the kinds of entries in messages. Nodes of different versions exchange messages,
// so a number never gets another meaning.
const kinds = { Noop: 0, Command: 1, Configuration: 2 } as const satisfies Record<
  Entry.Kind,
  number
>

/**
 * Size of the smallest entry: a term and a kind. The content of a command or a configuration is
 * extra.
 */
const ENTRY_BYTES_MIN = 8 + 1

/** Approximate size of the encoded entries, for allocating the buffer. */
export const capacityBytes = ({ entries }: Append): number => {
  let total = 0
  for (const entry of entries) {
    total += ENTRY_BYTES_MIN
    total += entry.kind === "Command" ? 4 + entry.bytes.length : Entry.sizeBytes(entry)
  }
  return total
}

export const writeAppend = (writer: Bytes.Writer, message: Append): void => {
  writer.integer(message.term)
  writer.integer(message.round)
  SnapshotRecord.encodeId(writer, message.prev)
  writer.integer(message.commit)
  writer.u32(message.entries.length)
  for (const entry of message.entries) {
    writer.integer(entry.term)
    writer.u8(kinds[entry.kind])
    if (entry.kind === "Command") writer.bytes(entry.bytes)
    if (entry.kind === "Configuration") ConfigurationRecord.encode(writer, entry.configuration)
  }
}

export const readAppend = (reader: Bytes.Reader): Append => {
  const term = reader.integer()
  const round = reader.integer()
  const prev = SnapshotRecord.decodeId(reader)
  const commit = reader.integer()
  const count = reader.count(ENTRY_BYTES_MIN)
  if (!Number.isSafeInteger(prev.index + count)) throw new Bytes.Malformed()
  const entries: Array<Entry.Entry> = []
  for (let index = prev.index + 1; index <= prev.index + count; index++) {
    entries.push(readEntry(reader, index))
  }
  return { _tag: "Append", term, round, prev, entries, commit }
}

const readEntry = (reader: Bytes.Reader, index: Index): Entry.Entry => {
  const term = reader.integer()
  switch (reader.u8()) {
    case kinds.Noop:
      return Entry.noop(term, index)
    case kinds.Command:
      return Entry.command(term, index, reader.bytes())
    case kinds.Configuration:
      return Entry.configuration(term, index, ConfigurationRecord.decode(reader, index))
    default:
      throw new Bytes.Malformed()
  }
}

export const writeAccepted = (writer: Bytes.Writer, message: AppendAccepted): void => {
  writer.integer(message.term)
  writer.integer(message.round)
  writer.integer(message.match)
}

export const readAccepted = (reader: Bytes.Reader): AppendAccepted => ({
  _tag: "AppendAccepted",
  term: reader.integer(),
  round: reader.integer(),
  match: reader.integer()
})

export const writeRejected = (writer: Bytes.Writer, message: AppendRejected): void => {
  writer.integer(message.term)
  writer.integer(message.round)
  writer.integer(message.rejected)
  SnapshotRecord.encodeId(writer, message.hint)
}

export const readRejected = (reader: Bytes.Reader): AppendRejected => ({
  _tag: "AppendRejected",
  term: reader.integer(),
  round: reader.integer(),
  rejected: reader.integer(),
  hint: SnapshotRecord.decodeId(reader)
})
