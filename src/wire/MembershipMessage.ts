/**
 * Encoding of the request to change the members, which a node forwards to the leader for an
 * operator, and of the answer. The leader answers when it has committed or refused the change, or
 * has lost its leadership.
 */
import type { MembershipChanged, MembershipRefusal } from "../raft/Action.ts"
import type { Index } from "../raft/EntryId.ts"
import type { NewMember } from "../raft/Event.ts"
import * as Bytes from "./Bytes.ts"

/**
 * Asks the leader to change the members. `id` is the sender's number for the request, which the
 * answer repeats.
 */
export interface MembershipRequest {
  readonly _tag: "MembershipRequest"
  readonly id: number
  readonly add: ReadonlyArray<NewMember>
  readonly remove: ReadonlyArray<string>
  /**
   * Index of the configuration that the request is based on. The leader refuses the request if the
   * members have changed since.
   */
  readonly expected: Index
  /** Whether the request was sent before. It may have been carried out already. */
  readonly isRepeated: boolean
}

/** The leader's answer to the `MembershipRequest` with the same `id`. */
export interface MembershipResponse {
  readonly _tag: "MembershipResponse"
  readonly id: number
  readonly outcome: MembershipDecision
}

/**
 * `NotLeader`: the request had no effect, and may be sent to the current leader. `Unknown`: the
 * leader began the change, but lost its leadership before the outcome was known.
 */
export type MembershipDecision =
  | MembershipChanged
  | {
    readonly _tag: "MembershipRefused"
    readonly why: MembershipRefusal
    /** Index of the leader's configuration. */
    readonly index: Index
  }
  | { readonly _tag: "NotLeader" }
  | { readonly _tag: "Unknown" }

// The numbers of the outcomes in messages. Nodes of different versions exchange messages, so a
// number never gets another meaning.
const CHANGED = 0
const NOT_LEADER = 1
const UNKNOWN = 2
const refusals: Readonly<Record<MembershipRefusal, number>> = {
  NotReady: 3,
  UnderWay: 4,
  NotExpected: 5,
  AlreadyMember: 6,
  NotMember: 7,
  NoVoterLeft: 8
}

/** Size of an empty string: only its length (u32). */
const STRING_BYTES_MIN = 4

export const writeRequest = (writer: Bytes.Writer, request: MembershipRequest): void => {
  const { add, expected, id, isRepeated, remove } = request
  writer.integer(id)
  writer.integer(expected)
  writer.u8(isRepeated ? 1 : 0)
  writer.u32(add.length)
  for (const member of add) {
    writer.string(member.id)
    writer.string(member.address)
  }
  writer.u32(remove.length)
  for (const member of remove) writer.string(member)
}

export const readRequest = (reader: Bytes.Reader): MembershipRequest => {
  const id = reader.integer()
  const expected = reader.integer()
  const repeated = reader.u8()
  if (repeated > 1) throw new Bytes.Malformed()
  const add: Array<NewMember> = []
  for (let left = reader.count(2 * STRING_BYTES_MIN); left > 0; left--) {
    add.push({ id: reader.string(), address: reader.string() })
  }
  const remove: Array<string> = []
  for (let left = reader.count(STRING_BYTES_MIN); left > 0; left--) remove.push(reader.string())
  return { _tag: "MembershipRequest", id, add, remove, expected, isRepeated: repeated === 1 }
}

export const writeResponse = (
  writer: Bytes.Writer,
  { id, outcome }: MembershipResponse
): void => {
  writer.integer(id)
  switch (outcome._tag) {
    case "MembershipChanged":
      writer.u8(CHANGED)
      return writer.integer(outcome.index)
    case "MembershipRefused":
      writer.u8(refusals[outcome.why])
      return writer.integer(outcome.index)
    case "NotLeader":
      return writer.u8(NOT_LEADER)
    case "Unknown":
      return writer.u8(UNKNOWN)
  }
}

export const readResponse = (reader: Bytes.Reader): MembershipResponse => ({
  _tag: "MembershipResponse",
  id: reader.integer(),
  outcome: readOutcome(reader)
})

const readOutcome = (reader: Bytes.Reader): MembershipDecision => {
  const code = reader.u8()
  if (code === CHANGED) return { _tag: "MembershipChanged", index: reader.integer() }
  if (code === NOT_LEADER) return { _tag: "NotLeader" }
  if (code === UNKNOWN) return { _tag: "Unknown" }
  for (const why of Object.keys(refusals) as Array<MembershipRefusal>) {
    if (refusals[why] === code) return { _tag: "MembershipRefused", why, index: reader.integer() }
  }
  throw new Bytes.Malformed()
}
