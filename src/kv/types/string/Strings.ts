/**
 * Strings, as a type of value that the store can hold (values/Value.ts):
 * https://redis.io/docs/latest/develop/data-types/strings.
 */
import * as Integer from "../../../base/bytes/Integer.ts"
import { own } from "../../../base/bytes/Slab.ts"
import * as Size from "../../values/Size.ts"
import { STRING } from "../../values/SnapshotKind.ts"
import type { ValueType } from "../../values/Value.ts"

/**
 * Maximum length of a string that OBJECT ENCODING reports as "embstr" (Redis's
 * `OBJ_ENCODING_EMBSTR_SIZE_LIMIT`). Longer ones are "raw".
 */
const EMBEDDED_LIMIT_BYTES = 44

/** Approximate size on the V8 heap of a byte array whose bytes are outside of the heap. */
const ARRAY_HEAP_BYTES = 400

/** Estimated memory for each string value, besides its bytes (values/Size.ts). */
export const overheadIn = (account: Size.Account): number => account === Size.ofObjects ? 215 : 0

export const strings: ValueType<Uint8Array, "string"> = {
  code: 0,
  name: "string",
  partKinds: [STRING],
  itemExpiry: undefined,
  holds: (value): value is Uint8Array => ArrayBuffer.isView(value),
  encodingOf: (value) => {
    if (Integer.parse(value) !== undefined) return "int"
    return value.length <= EMBEDDED_LIMIT_BYTES ? "embstr" : "raw"
  },
  itemsOf: () => 0,
  wordBytesOf: ({ length }) => length,
  wordBytesOfPacked: (lengthBytes) => lengthBytes,
  sizeOf: (account, wordBytes) => overheadIn(account) + wordBytes,
  workOf: (wordBytes) => wordBytes,
  heapBytesOf: () => ARRAY_HEAP_BYTES,
  pack: (value) => ({ bytes: value, items: 0, ttlCount: 0 }),
  unpack: ({ bytes }) => bytes,
  own,
  copy: (value) => value,
  addTo: (digest, value) => digest.addBytes(value),
  partsOf: (value, begin) => {
    const part = begin(STRING, value.length)
    part.set(value, part.length - value.length)
    return part
  },
  load: (_, bytes) => bytes
}
