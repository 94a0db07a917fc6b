/** The keys and arguments of random requests for sets. */
import * as fc from "fast-check"
import type { Vocabulary } from "./Grammar.ts"
import { field, MAX, maybe, MIN, phrase, setKey, some, texts } from "./Grammar.ts"

const member = fc.oneof(
  { arbitrary: field, weight: 3 },
  { arbitrary: texts("1", "2", "-3", "10", "01", MAX), weight: 3 },
  texts("z".repeat(2000))
)

const count = texts("0", "1", "2", "5", "-1", "-3", "x", "", MIN)

export const vocabulary: Vocabulary = {
  group: "set",
  weight: 4,
  key: setKey,
  words: { member, limit: count, "srandmember count": count },
  // The servers pop different members, so SPOP has keys whose members no other command sees.
  requests: { spop: phrase("SPOP", texts("p", "p", "p", "q"), maybe(phrase(count))) },
  openings: {
    sadd: phrase("SADD", setKey, some(member), some(member)),
    spop: fc.oneof(fc.constant(["SADD", "p", "1", "b", "c"]), fc.constant(["SET", "q", "1"]))
  }
}
