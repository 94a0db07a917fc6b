/** The keys and arguments of random requests for lists. */
import * as fc from "fast-check"
import type { Vocabulary } from "./Grammar.ts"
import { integer, listKey, offset, phrase, some, texts, value } from "./Grammar.ts"

/** Mostly one of a few, so that searches find several. */
const element = fc.oneof(
  { arbitrary: texts("e", "f", ""), weight: 5 },
  value,
  texts("z".repeat(2000))
)

const count = fc.oneof({ arbitrary: texts("0", "1", "2", "3", "-1", "-2"), weight: 3 }, integer)

export const vocabulary: Vocabulary = {
  group: "list",
  weight: 4,
  key: listKey,
  words: {
    element,
    pivot: element,
    count,
    rank: count,
    "num-matches": count,
    len: count,
    index: fc.oneof(count, offset),
    start: fc.oneof(count, offset),
    stop: fc.oneof(count, offset),
    timeout: texts("0.001", "0.001", "1e-3", "-1", "x", "")
  },
  openings: { rpush: phrase("RPUSH", listKey, some(element), some(element)) }
}
