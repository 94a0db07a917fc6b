/** Collects bytes in the basic encodings of RDB (Format.ts). */
import { ByteBuilder } from "../../base/bytes/ByteBuilder.ts"
import { Length } from "./Format.ts"

const scratch = new Uint8Array(8)
const view = new DataView(scratch.buffer)

export class Output extends ByteBuilder {
  /** A length or a count. Of a `bigint`, the lower 64 bits are written. */
  length(value: number | bigint): void {
    if (value < 0 || value >= 2 ** 32) {
      this.byte(Length.BITS_64)
      return this.bigEndian(BigInt(value))
    }
    const small = Number(value)
    if (small < 2 ** 6) return this.byte(Length.BITS_6 | small)
    if (small >= 2 ** 14) return this.bytes(wideLength(small))
    this.byte(Length.BITS_14 | small >> 8)
    this.byte(small)
  }

  /** Bytes, or a text with one character for each byte, after their length. */
  string(value: Uint8Array | string): void {
    this.length(value.length)
    if (typeof value === "string") this.text(value)
    else this.bytes(value)
  }

  /** An integer of up to four bytes. */
  littleEndian(value: number, lengthBytes: number): void {
    for (let at = 0; at < lengthBytes; at++) this.byte(value >> 8 * at)
  }

  /** An integer of eight bytes, such as a time. */
  long(value: number | bigint): void {
    view.setBigUint64(0, BigInt(value), true)
    this.bytes(scratch)
  }

  /** The lower 64 bits. */
  bigEndian(value: bigint): void {
    view.setBigUint64(0, value)
    this.bytes(scratch)
  }

  double(value: number): void {
    view.setFloat64(0, value, true)
    this.bytes(scratch)
  }
}

/** A length below 2^32 that takes five bytes however small it is, so another can replace it. */
export const wideLength = (value: number): Uint8Array =>
  Uint8Array.of(Length.BITS_32, value >>> 24, value >>> 16, value >>> 8, value)
