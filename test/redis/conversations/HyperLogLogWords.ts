/** The keys and arguments of random requests for HyperLogLogs. */
import * as fc from "fast-check"
import type { Vocabulary } from "./Grammar.ts"
import { anyKey, phrase, some, texts, value } from "./Grammar.ts"

/** No other group uses these, because PFCOUNT changes the string in Redis, and not here. */
const ownKey = texts("p", "q", "r")

/** The cached count is 7, and may be out of date. */
const head = (encoding: string, isStale: boolean): string =>
  `HYLL${encoding}\0\0\0\u0007\0\0\0\0\0\0${isStale ? "\u0080" : "\0"}`

const DENSE_BYTES = 12_288

/** Strings that are HyperLogLogs, or nearly. */
const forged = fc.boolean().chain((isStale) =>
  texts(
    "HYLL",
    head("\u0001", isStale),
    `${head("\u0001", isStale)}\u007f\u00ff`,
    `${head("\u0001", isStale)}\u007f\u00fb\u00ff`,
    `${head("\u0002", isStale)}\u007f\u00ff`,
    ...["\0", "A", "\u00ff"].map((byte) => head("\0", isStale) + byte.repeat(DENSE_BYTES)),
    head("\0", isStale) + "A".repeat(DENSE_BYTES - 1)
  )
)

/** Lists of elements. The longer list makes a string dense. */
const many = fc.constantFrom(30, 1_700).map((length) => Array.from({ length }, (_, at) => `e${at}`))

export const vocabulary: Vocabulary = {
  group: "hyperloglog",
  weight: 1,
  key: fc.oneof({ arbitrary: ownKey, weight: 6 }, anyKey),
  words: { "pfcount key": ownKey },
  openings: {
    pfadd: fc.oneof(
      { arbitrary: phrase("PFADD", ownKey, some(value)), weight: 6 },
      phrase("PFADD", ownKey, many),
      phrase("SET", ownKey, forged),
      phrase("RPUSH", ownKey, value)
    )
  }
}
