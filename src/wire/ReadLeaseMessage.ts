/** Encoding of the messages about read leases (raft/reads/ReadLease.ts). */
import type { ReadLeaseGranted, ReadLeaseRequest } from "../raft/Message.ts"
import type { Reader, Writer } from "./Bytes.ts"

/** The fields that name a request. Its grant and its return repeat them. */
type Request = Omit<ReadLeaseRequest, "_tag">

export const writeRequest = (writer: Writer, { askedAt, process, term }: Request): void => {
  writer.integer(term)
  writer.integer(process)
  writer.integer(askedAt)
}

export const readRequest = (reader: Reader): Request => ({
  term: reader.integer(),
  process: reader.integer(),
  askedAt: reader.integer()
})

export const writeGrant = (writer: Writer, grant: ReadLeaseGranted): void => {
  writeRequest(writer, grant)
  writer.integer(grant.commit)
  writer.integer(grant.ticks)
}

export const readGrant = (reader: Reader): ReadLeaseGranted => ({
  _tag: "ReadLeaseGranted",
  ...readRequest(reader),
  commit: reader.integer(),
  ticks: reader.integer()
})
