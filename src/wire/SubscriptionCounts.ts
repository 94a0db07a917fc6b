/**
 * Encoding of the numbers of clients that subscribe to each channel and pattern on a node. Nodes
 * send them to each other in notes (Note.ts).
 */
import * as Latin1 from "../base/bytes/Latin1.ts"
import * as Bytes from "./Bytes.ts"

/**
 * What `SUBSCRIBE`, `PSUBSCRIBE` and `SSUBSCRIBE` take: a channel, a pattern or a shard channel.
 */
export type Kind = "channel" | "pattern" | "shard"

export interface SubscriptionCount {
  readonly kind: Kind
  /** Latin-1: each character is one byte. */
  readonly name: string
  /** 0 when no client subscribes to it any more. */
  readonly clients: number
}

/**
 * A kind is encoded as its index in this list. The indexes never change, because nodes of different
 * versions exchange these counts.
 */
const KINDS: ReadonlyArray<Kind> = ["channel", "pattern", "shard"]

/**
 * Encoded size of a `SubscriptionCount` without its name: the kind, the number of clients and the
 * name's length.
 */
export const OVERHEAD_BYTES = 9

export const write = (writer: Bytes.Writer, counts: Iterable<SubscriptionCount>): void => {
  for (const { clients, kind, name } of counts) {
    writer.u8(KINDS.indexOf(kind))
    writer.u32(clients)
    writer.bytes(Latin1.encode(name))
  }
}

/** Reads counts until the end of the input. */
export const read = (reader: Bytes.Reader): ReadonlyArray<SubscriptionCount> => {
  const counts: Array<SubscriptionCount> = []
  while (reader.remaining > 0) {
    const kind = KINDS[reader.u8()]
    if (kind === undefined) throw new Bytes.Malformed()
    const clients = reader.u32()
    const name = reader.bytes()
    counts.push({ kind, name: Latin1.decode(name, 0, name.length), clients })
  }
  return counts
}
