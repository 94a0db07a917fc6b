/** The settings of `cjson`, with their defaults in Redis, and its value for `null`. */
import { Userdata } from "../Value.ts"

export const NULL = new Userdata()

export class JsonSettings {
  /** Whether an array that is too sparse is encoded as an object. Otherwise it is an error. */
  convertsSparse: Switch = false
  /** An array is too sparse if it is longer than `sparseSafe` and than its items times this. */
  sparseRatio = 2
  sparseSafe = 10
  encodeDepth = 1_000
  decodeDepth = 1_000
  precision = 14
  /** Has no effect. */
  keepsBuffer: Switch = true
  /** Invalid numbers are NaN and the infinities, and in decoding also `0x1`, `01` and `+1`. */
  encodesInvalid: Switch = false
  decodesInvalid: Switch = true
}

/** Only `encodesInvalid` can be "null". */
export type Switch = boolean | "null"
