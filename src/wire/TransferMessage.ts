/**
 * Encoding of `TransferRequest` and its response. A node sends the request to the leader when an
 * operator asks for a leadership transfer. The leader responds when the transfer has ended.
 */
import type { TransferFailed, TransferFailure, Transferred } from "../raft/Action.ts"
import * as Bytes from "./Bytes.ts"

/**
 * Asks the leader to transfer leadership to `to`, or to a voter of its choice if `to` is undefined.
 * `id` is the sender's number for the request, which the answer repeats.
 */
export interface TransferRequest {
  readonly _tag: "TransferRequest"
  readonly id: number
  readonly to: string | undefined
}

/** The leader's answer to the `TransferRequest` with the same `id`. */
export interface TransferResponse {
  readonly _tag: "TransferResponse"
  readonly id: number
  /** `NotLeader`: the request had no effect, and may be sent again to the current leader. */
  readonly outcome: Transferred | TransferFailed | { readonly _tag: "NotLeader" }
}

// The numbers of the outcomes in messages. Nodes of different versions exchange messages, so a
// number never gets another meaning.
const TRANSFERRED = 0
const NOT_LEADER = 1
const failures: Readonly<Record<TransferFailure, number>> = {
  UnderWay: 2,
  AlreadyLeads: 3,
  NoVoter: 4,
  NobodyElse: 5,
  Unreachable: 6,
  TimedOut: 7,
  OtherLeader: 8
}

export const writeRequest = (writer: Bytes.Writer, { id, to }: TransferRequest): void => {
  writer.integer(id)
  writer.u8(to === undefined ? 0 : 1)
  if (to !== undefined) writer.string(to)
}

export const readRequest = (reader: Bytes.Reader): TransferRequest => {
  const id = reader.integer()
  switch (reader.u8()) {
    case 0:
      return { _tag: "TransferRequest", id, to: undefined }
    case 1:
      return { _tag: "TransferRequest", id, to: reader.string() }
    default:
      throw new Bytes.Malformed()
  }
}

export const writeResponse = (writer: Bytes.Writer, { id, outcome }: TransferResponse): void => {
  writer.integer(id)
  switch (outcome._tag) {
    case "Transferred":
      writer.u8(TRANSFERRED)
      return writer.string(outcome.to)
    case "NotLeader":
      return writer.u8(NOT_LEADER)
    case "TransferFailed":
      return writer.u8(failures[outcome.why])
  }
}

export const readResponse = (reader: Bytes.Reader): TransferResponse => ({
  _tag: "TransferResponse",
  id: reader.integer(),
  outcome: readOutcome(reader)
})

const readOutcome = (reader: Bytes.Reader): TransferResponse["outcome"] => {
  const code = reader.u8()
  if (code === TRANSFERRED) return { _tag: "Transferred", to: reader.string() }
  if (code === NOT_LEADER) return { _tag: "NotLeader" }
  for (const why of Object.keys(failures) as Array<TransferFailure>) {
    if (failures[why] === code) return { _tag: "TransferFailed", why }
  }
  throw new Bytes.Malformed()
}
