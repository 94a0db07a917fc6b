/** Writes RDB by hand, for what no server at hand writes, and gives it to the code under test. */
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import { Crc64 } from "../../../src/kv/rdb/Crc64.ts"
import type { Event } from "../../../src/kv/rdb/FileReader.ts"
import { FileReader } from "../../../src/kv/rdb/FileReader.ts"
import { Opcode, Type, Version } from "../../../src/kv/rdb/Format.ts"
import { Output } from "../../../src/kv/rdb/Output.ts"

/** A number is one byte, a bigint is a length, a text is a string, and bytes are themselves. */
export type Piece = number | bigint | string | Uint8Array | ReadonlyArray<Piece>

export const bytesOf = (...pieces: ReadonlyArray<Piece>): Uint8Array => {
  const output = new Output()
  const write = (piece: Piece): void => {
    if (typeof piece === "number") output.byte(piece)
    else if (typeof piece === "bigint") output.length(piece)
    else if (typeof piece === "string") output.string(piece)
    else if (piece instanceof Uint8Array) output.bytes(piece)
    else piece.forEach(write)
  }
  write(pieces)
  return output.join()
}

export const textOf = (bytes: Uint8Array): string => Latin1.decode(bytes, 0, bytes.length)

export const long = (value: bigint): Uint8Array => new Uint8Array(BigInt64Array.of(value).buffer)

export const withChecksum = (bytes: Uint8Array): Uint8Array =>
  bytesOf(bytes, new Crc64().add(bytes).bytes())

export const payloadOf = (value: Piece, version: number = Version.REDIS_7_0): Uint8Array =>
  withChecksum(bytesOf(value, version, 0))

export const fileOf = (records: Piece, header = "REDIS0014"): Uint8Array =>
  withChecksum(bytesOf(Latin1.encode(header), records, Opcode.END))

/** A listpack of integers from 0 to 127 and of short texts. */
export const listpack = (...elements: ReadonlyArray<number | string>): string => {
  const body = bytesOf(
    elements.map((each) =>
      typeof each === "number"
        ? [each, 1]
        : [0x80 | each.length, Latin1.encode(each), each.length + 1]
    )
  )
  return textOf(bytesOf(long(BigInt(body.length + 7)).subarray(0, 4), 0xff, 0xff, body, 0xff))
}

const id = (sequence: number): Uint8Array => new Uint8Array(16).with(15, sequence)

/** A stream whose entries have these sequence numbers, and whose last id is 0-5. */
export const stream = (
  sequences: ReadonlyArray<number>,
  ...groups: ReadonlyArray<Piece>
): ReadonlyArray<Piece> => {
  const entries = sequences.flatMap((sequence) => [2, 0, sequence, "v", 4])
  const node = [textOf(id(0)), listpack(sequences.length, 0, 1, "f", 0, ...entries)]
  const counts = [BigInt(sequences.length), 0n, 5n, BigInt(groups.length)]
  return [Type.STREAM_LISTPACKS, 1n, node, counts, groups]
}

export const counted = (items: ReadonlyArray<Piece>): Piece => [BigInt(items.length), items]

export const group = (name: string, pending: Array<number>, ...consumers: Array<Piece>): Piece => [
  [name, 0n, 5n],
  counted(pending.map((sequence) => [id(sequence), long(1n), 1n])),
  counted(consumers)
]

export const consumer = (name: string, ...owned: Array<number>): Piece => [
  [name, long(1n)],
  counted(owned.map(id))
]

/** LZF for `head`, then `runs` times 264 bytes that repeat its last `period`, then `tail`. */
export const compressed = (head: Uint8Array, period: number, runs: number, tail: Piece): Piece => {
  const end = bytesOf(tail)
  const copies = Array.from({ length: runs }, () => [0xe0, 0xff, period - 1])
  const stored = bytesOf(head.length - 1, head, copies, end.length - 1, end)
  return [0xc3, BigInt(stored.length), BigInt(head.length + 264 * runs + end.length), stored]
}

export const eventsOf = (
  file: Uint8Array,
  chunkBytes = file.length,
  reader = new FileReader()
): ReadonlyArray<Event> => {
  const events: Array<Event> = []
  for (let at = 0; at < file.length; at += chunkBytes) {
    events.push(...reader.feed(file.subarray(at, at + chunkBytes)))
  }
  reader.end()
  return events
}
