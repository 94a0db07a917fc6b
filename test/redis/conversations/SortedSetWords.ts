/** The keys and arguments of random requests for sorted sets. */
import * as fc from "fast-check"
import type { Phrase, Vocabulary } from "./Grammar.ts"
import {
  float,
  maybe,
  offset,
  options,
  phrase,
  setKey,
  some,
  sortedSetKey,
  texts
} from "./Grammar.ts"

type Text = fc.Arbitrary<string>

const mostly = (usual: Text, ...rare: ReadonlyArray<Text>): Text =>
  fc.oneof({ arbitrary: usual, weight: 4 * rare.length }, ...rare)

/** Some are also members of sets. */
const member = texts("f", "g", "n", "ff", "1", "2", "", "\u00ff\n", "f\u0000")

/** Few, so that members have the same score and bounds meet scores. */
const usualScore = texts("0", "1", "1", "2", "-1", "0.1", "2.5", "inf", "-inf")

const score = mostly(usualScore, float, texts("1e308", "5e-324", "1e-400", "+inf", "0x1p-25"))

const scoreBound = mostly(
  fc.oneof(usualScore, usualScore.map((text) => `(${text}`)),
  float,
  texts("(", "((1", "[1", "( 1", "1\u0000x", "(-0")
)

const memberBound = mostly(
  fc.tuple(texts("[", "("), member).map((parts) => parts.join("")),
  texts("-", "+"),
  texts("-", "+", "f", "", "+f", "-\u0000f")
)

/** Redis defines ranges of members only for equal scores, which only this key is sure to have. */
const equalKey = mostly(texts("equal"), texts("nothing"))

const count = mostly(
  texts("1", "2", "3", "10"),
  texts("0", "-1", "-2", "x", "9223372036854775807", "-9223372036854775808")
)

const limit = phrase("LIMIT", mostly(texts("0", "1", "2"), count), count)

/** What follows the name of ZRANGE, or the destination of ZRANGESTORE. */
const range = (...others: ReadonlyArray<Phrase>): Phrase => {
  const rest = options(phrase("REV"), limit, ...others)
  return fc.oneof(
    phrase(sortedSetKey, offset, offset, rest),
    phrase(sortedSetKey, scoreBound, scoreBound, "BYSCORE", rest),
    phrase(equalKey, memberBound, memberBound, "BYLEX", rest, maybe(phrase("BYSCORE")))
  )
}

const ofMembers = ["zrangebylex", "zrevrangebylex", "zlexcount", "zremrangebylex"].flatMap(
  (name) => [[`${name} key`, equalKey], [`${name} min`, memberBound], [`${name} max`, memberBound]]
)

/** Keys after their number, and mostly as many weights. */
const inputs = (isWeighted: boolean, ...others: ReadonlyArray<Phrase>): Phrase =>
  some(mostly(sortedSetKey, setKey)).chain((keys) => {
    const weights = phrase("WEIGHTS", ...keys.map(() => score))
    const aggregate = phrase("AGGREGATE", texts("SUM", "min", "MAX", "MAX", "x"))
    const wrong = maybe(phrase("WEIGHTS", some(score)), phrase("WITHSCORES"), aggregate)
    const rest = fc.oneof(
      { arbitrary: options(...isWeighted ? [weights, aggregate] : [], ...others), weight: 6 },
      wrong
    )
    return phrase(fc.constant([String(keys.length), ...keys]), rest)
  })

const WITH_SCORES = phrase("WITHSCORES")

export const vocabulary: Vocabulary = {
  group: "sorted-set",
  weight: 7,
  key: sortedSetKey,
  words: {
    member,
    score,
    increment: score,
    min: scoreBound,
    max: scoreBound,
    start: offset,
    stop: offset,
    offset: count,
    count,
    // Redis would wait if it found nothing.
    timeout: texts("0.001", "0.001", "1e-3", "-1", "x", ""),
    ...Object.fromEntries(ofMembers)
  },
  requests: {
    zrange: phrase("ZRANGE", range(WITH_SCORES)),
    zrangestore: phrase("ZRANGESTORE", sortedSetKey, range()),
    zunion: phrase("ZUNION", inputs(true, WITH_SCORES), maybe(WITH_SCORES)),
    zinter: phrase("ZINTER", inputs(true, WITH_SCORES), maybe(WITH_SCORES)),
    zdiff: phrase("ZDIFF", inputs(false, WITH_SCORES)),
    zunionstore: phrase("ZUNIONSTORE", sortedSetKey, inputs(true)),
    zinterstore: phrase("ZINTERSTORE", sortedSetKey, inputs(true)),
    zdiffstore: phrase("ZDIFFSTORE", sortedSetKey, inputs(false)),
    zintercard: phrase("ZINTERCARD", inputs(false, phrase("LIMIT", count)))
  },
  openings: {
    zadd: fc.oneof(
      {
        arbitrary: phrase(
          "ZADD",
          sortedSetKey,
          some(phrase(usualScore, member, usualScore, member))
        ),
        weight: 3
      },
      phrase("ZADD", texts("equal"), some(phrase("0", member, "0", member)))
    )
  }
}
