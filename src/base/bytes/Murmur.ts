/** The hash function MurmurHash64A, computed in halves of 32 bits, because `bigint` is slow. */

const FACTOR_HIGH = 0xc6a4a793
const FACTOR_LOW = 0x5bd1e995

/** The function shifts by 47 bits, which moves the high half into the low one by this many. */
const SHIFT = 15

const BLOCK_BYTES = 8

/** The high half of a product with the factor. The low half is `Math.imul(low, FACTOR_LOW)`. */
const highOfProduct = (high: number, low: number): number => {
  const lower = Math.floor((low & 0xffff) * FACTOR_LOW / 0x1_0000)
  const carry = Math.floor(((low >>> 16) * FACTOR_LOW + lower) / 0x1_0000)
  return (carry + Math.imul(high, FACTOR_LOW) + Math.imul(low, FACTOR_HIGH)) | 0
}

/** Four bytes, the lowest first. Those after the end count as zeros. */
const halfAt = (bytes: Uint8Array, from: number): number => {
  let half = 0
  for (let at = Math.min(from + 4, bytes.length) - 1; at >= from; at--) {
    half = half << 8 | bytes[at]!
  }
  return half
}

/** The halves of the hash, as signed integers. `seed` has 32 bits. */
export const hash64 = (bytes: Uint8Array, seed: number): readonly [high: number, low: number] => {
  let high = highOfProduct(0, bytes.length)
  let low = Math.imul(bytes.length, FACTOR_LOW) ^ seed
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    let blockLow = halfAt(bytes, at)
    let blockHigh = halfAt(bytes, at + 4)
    if (at + BLOCK_BYTES <= bytes.length) {
      blockHigh = highOfProduct(blockHigh, blockLow)
      blockLow = Math.imul(blockLow, FACTOR_LOW) ^ blockHigh >>> SHIFT
      blockHigh = highOfProduct(blockHigh, blockLow)
      blockLow = Math.imul(blockLow, FACTOR_LOW)
    }
    high = highOfProduct(high ^ blockHigh, low ^ blockLow)
    low = Math.imul(low ^ blockLow, FACTOR_LOW)
  }
  low ^= high >>> SHIFT
  high = highOfProduct(high, low)
  return [high, Math.imul(low, FACTOR_LOW) ^ high >>> SHIFT]
}
