/**
 * The checksum of RDB (Format.ts): CRC-64 with the polynomial of Jones, reflected, starting at 0.
 * It is computed in two halves of 32 bits, because a BigInt is allocated for each operation.
 */
import { CHECKSUM_BYTES } from "./Format.js"

const POLYNOMIAL_HIGH = 0x95ac9329
const POLYNOMIAL_LOW = 0xac4bc9b5

/** The halves of the checksum of each single byte. */
const HIGH = new Int32Array(256)
const LOW = new Int32Array(256)
for (let byte = 0; byte < 256; byte++) {
  let high = 0
  let low = byte
  for (let bit = 0; bit < 8; bit++) {
    const mask = -(low & 1)
    low = (low >>> 1 | high << 31) ^ POLYNOMIAL_LOW & mask
    high = high >>> 1 ^ POLYNOMIAL_HIGH & mask
  }
  HIGH[byte] = high
  LOW[byte] = low
}

export class Crc64 {
  #high = 0
  #low = 0

  /** Adds `bytes` from `from` up to but not including `to`. */
  add(bytes: Uint8Array, from: number = 0, to: number = bytes.length): this {
    let high = this.#high
    let low = this.#low
    for (let at = from; at < to; at++) {
      const index = (low ^ bytes[at]!) & 0xff
      low = (low >>> 8 | high << 24) ^ LOW[index]!
      high = high >>> 8 ^ HIGH[index]!
    }
    this.#high = high
    this.#low = low
    return this
  }

  /** The checksum of all that was added so far, as RDB stores it. */
  bytes(): Uint8Array {
    const bytes = new Uint8Array(CHECKSUM_BYTES)
    for (let at = 0; at < 4; at++) {
      bytes[at] = this.#low >>> 8 * at
      bytes[at + 4] = this.#high >>> 8 * at
    }
    return bytes
  }
}
