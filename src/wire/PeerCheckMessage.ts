/** The messages by which nodes check each other (node/checks/PeerChecks.ts). */
import * as Layout from "../base/bytes/Layout.ts"
import type { Index } from "../raft/EntryId.ts"
import type { NodeId } from "../raft/Event.ts"
import type { Reader, Writer } from "./Bytes.ts"
import { Malformed } from "./Bytes.ts"

/** A node's part in the comparison at the entry `index`. */
export interface Finding {
  readonly index: Index
  /** Undefined while the node computes it. */
  readonly digest: string | undefined
}

/** The result of a comparison of the replicas. */
export interface Comparison {
  /** The entry of the log at which they were compared. */
  readonly index: Index
  /** In milliseconds since 1970. */
  readonly atMillis: number
  /** The members that took part. */
  readonly members: ReadonlyArray<NodeId>
  /** The members that may be wrong. Empty if all agree. */
  readonly suspects: ReadonlyArray<NodeId>
  /** The suspects that a majority of the voters contradicts, or that know that they differ. */
  readonly outvoted: ReadonlyArray<NodeId>
}

/** A leader has applied the log up to `applied`, and needed no verdict after `commit` for that. */
export interface Progress {
  readonly applied: Index
  readonly commit: Index
}

/** Each node sends it to each other one, about once a second. The answer is a `ClockReading`. */
export interface PeerCheck {
  readonly _tag: "PeerCheck"
  readonly id: number
  readonly finding: Finding | undefined
  readonly comparison: Comparison | undefined
  /** The sender asks the leader for a comparison, unless there is one after this entry. */
  readonly compareAfter: Index | undefined
  readonly progress: Progress | undefined
}

export interface ClockReading {
  readonly _tag: "ClockReading"
  /** The id of the `PeerCheck` that this message answers. */
  readonly id: number
  /** The sender's own clock, in milliseconds since 1970. */
  readonly millis: number
}

/** Sent with each `PeerCheck`: the members to which the sender is connected. */
export interface Connections {
  readonly _tag: "Connections"
  readonly members: ReadonlyArray<NodeId>
}

export type PeerCheckMessage = PeerCheck | ClockReading | Connections

export const isPeerCheckMessage = (it: { readonly _tag: string }): it is PeerCheckMessage =>
  it._tag === "PeerCheck" || it._tag === "ClockReading" || it._tag === "Connections"

const { list, number, optional, struct, text } = Layout

const ids = list(text)

const kinds = Layout.kinds<PeerCheckMessage>({
  PeerCheck: [1, {
    id: number,
    finding: optional(struct<Finding>({ index: number, digest: optional(text) })),
    comparison: optional(
      struct<Comparison>({
        index: number,
        atMillis: number,
        members: ids,
        suspects: ids,
        outvoted: ids
      })
    ),
    compareAfter: optional(number),
    progress: optional(struct<Progress>({ applied: number, commit: number }))
  }],
  ClockReading: [2, { id: number, millis: number }],
  Connections: [3, { members: ids }]
})

export const write = (writer: Writer, message: PeerCheckMessage): void =>
  writer.bytes(kinds.encode(message))

export const read = (reader: Reader): PeerCheckMessage => {
  const message = kinds.decode(reader.bytes())
  if (message === undefined) throw new Malformed()
  return message
}
