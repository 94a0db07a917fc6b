/**
 * Combines the CRC-32 checksums of adjacent byte ranges without reading the bytes again. A CRC-32
 * reads the bytes as a polynomial over GF(2), and is the remainder of a division. Appending a byte
 * multiplies that polynomial by x^8. Same as zlib's `crc32_combine`, which Node does not expose.
 */

/**
 * The polynomial 1. Polynomials are stored as 32-bit words, with the coefficient of x^0 in the
 * highest bit.
 */
const ONE = 0x8000_0000

/** The generator polynomial of CRC-32, without its highest term, x^32. */
const GENERATOR = 0xedb8_8320

const WORD_BITS = 32

const multiply = (one: number, other: number): number => {
  let product = 0
  let multiple = other
  for (let power = ONE; power !== 0; power >>>= 1) {
    if ((one & power) !== 0) product ^= multiple
    multiple = (multiple & 1) === 0 ? multiple >>> 1 : (multiple >>> 1) ^ GENERATOR
  }
  return product
}

/** `factors[n]`: the polynomial by which a checksum is multiplied when 2^n more bytes follow. */
const factors: Array<number> = [ONE >>> 8]
for (let n = 1; n < WORD_BITS; n++) factors.push(multiply(factors[n - 1]!, factors[n - 1]!))

/**
 * Returns the checksum of two adjacent byte ranges. `one` and `other` are the checksums of the
 * first and the second range, and `lengthBytes` (below 2^32) is the length of the second.
 */
export const combine = (one: number, other: number, lengthBytes: number): number => {
  let moved = one
  for (let n = 0, rest = lengthBytes; rest !== 0; n++, rest >>>= 1) {
    if ((rest & 1) !== 0) moved = multiply(factors[n]!, moved)
  }
  return (moved ^ other) >>> 0
}
