/**
 * Encoding of the messages between a leader and a node that may lack entries
 * (raft/election/Rejoining.ts).
 */
import * as EntryIds from "../raft/EntryId.ts"
import type { RejoinRequest, RejoinResponse } from "../raft/Message.ts"
import type { Reader, Writer } from "./Bytes.ts"

export const writeRequest = (writer: Writer, { last, process, term }: RejoinRequest): void => {
  writer.integer(term)
  writer.integer(process)
  writer.integer(last.term)
  writer.integer(last.index)
}

export const readRequest = (reader: Reader): RejoinRequest => ({
  _tag: "RejoinRequest",
  term: reader.integer(),
  process: reader.integer(),
  last: EntryIds.make(reader.integer(), reader.integer())
})

export const writeResponse = (writer: Writer, { last, process, term }: RejoinResponse): void => {
  writer.integer(term)
  writer.integer(process)
  writer.integer(last)
}

export const readResponse = (reader: Reader): RejoinResponse => ({
  _tag: "RejoinResponse",
  term: reader.integer(),
  process: reader.integer(),
  last: reader.integer()
})
