/**
 * The keys and arguments of random requests for streams. No id is "*", because it takes the time of
 * each server, and no idle time is short enough to pass during a conversation.
 */
import * as fc from "fast-check"
import type { Phrase, Vocabulary } from "./Grammar.ts"
import {
  field,
  MAX,
  maybe,
  options,
  phrase,
  shortValue,
  some,
  streamKey,
  texts
} from "./Grammar.ts"

const PART_MAX = "18446744073709551615"
const LAST_ID = `${PART_MAX}-${PART_MAX}`

const often = <A>(usual: fc.Arbitrary<A>, rare: fc.Arbitrary<A>): fc.Arbitrary<A> =>
  fc.oneof({ arbitrary: usual, weight: 8 }, rare)

const id = often(
  texts("0", "1", "1-0", "1-1", "1-2", "1-3", "2", "2-1", "3-0", "256-255"),
  texts(
    ...`0-1 1-${PART_MAX} ${PART_MAX} ${LAST_ID} 18446744073709551616 - + 1- -1 1--1 1--01`.split(
      " "
    ),
    ..."01-+2 1-1-1 1-* $ > (1 x".split(" "),
    " 1",
    ""
  )
)
const newId = often(texts("1-*", "1-*", "2-*"), fc.oneof(id, texts("0-*", "*-1", "1*", "1-1-*")))
const bound = fc.oneof(id, id.map((each) => `(${each}`), texts("-", "+", "("))
const start = fc.oneof(texts("-", "0"), bound)
const end = fc.oneof(texts("+"), bound)
const group = often(texts("g"), texts("h", "", "g\u0000", "\u00ff\r\n"))
const consumer = often(texts("c", "d"), texts("", "\u00ff\n"))
const count = often(texts("1", "2", "10"), texts("0", "-1", "x", MAX))
const idle = often(texts("0", "0", "100000000"), texts("-1", "x", MAX))

/** With "~", Redis removes all entries of a short stream or none, and so agrees at these limits. */
const trimming: Phrase = fc.oneof(
  phrase("MAXLEN", maybe(phrase("=")), count, often(fc.constant([]), phrase("LIMIT", count))),
  phrase("MINID", maybe(phrase("=")), id),
  phrase(
    fc.oneof(phrase("MAXLEN", "~", texts("0", "1000")), phrase("MINID", "~", texts("0", LAST_ID))),
    maybe(phrase("LIMIT", texts("0", "1000", "-1")))
  )
)

const reading = [phrase("COUNT", count), phrase("BLOCK", texts("1", "1", "-1", "x"))]

const sources = (after: fc.Arbitrary<string>): Phrase =>
  fc.array(fc.tuple(streamKey, after), { minLength: 1, maxLength: 2 })
    .map((pairs) => ["STREAMS", ...pairs.map(([key]) => key), ...pairs.map(([, each]) => each)])

const reader = phrase("GROUP", group, consumer)

export const vocabulary: Vocabulary = {
  group: "stream",
  weight: 6,
  key: streamKey,
  words: {
    id,
    start,
    end,
    group,
    consumer,
    count,
    "last-id": id,
    "max-deleted-id": id,
    "entries-added": count,
    "xgroup|create count": fc.oneof(count, texts("-2")),
    "min-idle-time": idle,
    ms: texts("0", "200000000", "-1", "x"),
    "unix-time-milliseconds": texts("0", "1000", "-1", MAX, "x")
  },
  requests: {
    xadd: phrase(
      "XADD",
      streamKey,
      options(phrase("NOMKSTREAM"), trimming),
      newId,
      some(phrase(field, shortValue))
    ),
    xtrim: phrase("XTRIM", streamKey, often(trimming, options(trimming, phrase("LIMIT", count)))),
    xread: phrase(
      "XREAD",
      often(options(...reading), fc.oneof(reader, phrase("NOACK"))),
      sources(fc.oneof(id, texts("0", "$")))
    ),
    xreadgroup: phrase(
      "XREADGROUP",
      often(reader, phrase("COUNT", count, "NOACK")),
      options(...reading, phrase("NOACK")),
      sources(fc.oneof(id, texts(">"), texts("0", ">")))
    )
  },
  openings: {
    xadd: phrase("XADD", streamKey, "1-*", field, shortValue),
    "xgroup|create": phrase("XGROUP", "CREATE", streamKey, group, "0", "MKSTREAM"),
    xreadgroup: phrase("XREADGROUP", reader, "STREAMS", texts("x"), ">")
  }
}
