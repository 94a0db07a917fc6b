/** The keys and arguments of random requests for geo commands. */
import * as fc from "fast-check"
import type { Phrase, Vocabulary } from "./Grammar.ts"
import { anyKey, float, maybe, options, phrase, some, texts } from "./Grammar.ts"

type Text = fc.Arbitrary<string>

const mostly = (usual: Text, rare: Text): Text => fc.oneof({ arbitrary: usual, weight: 12 }, rare)

const key = mostly(texts("g", "g", "store"), anyKey)

/**
 * There are fewer than seven members, because with COUNT, Redis keeps the order of equally distant
 * members only below that number.
 */
const member = texts("f", "g", "n", "1", "", "\u00ff\n")

/** Near each other, and at the edges of the map. */
const longitude = texts("13.361389", "13.37", "15.087269", "0", "-0.001", "180", "-180", "179.9")
const latitude = texts("38.115556", "38.12", "37.502669", "0", "85.05112878", "-85.05112878", "70")

const position = phrase(
  mostly(longitude, fc.oneof(float, texts("180.0001"))),
  mostly(latitude, fc.oneof(float, texts("85.06")))
)

const length = mostly(texts("0", "1", "200", "3000", "9000", "20000", "1e8", "inf"), float)

const unit = mostly(texts("km", "km", "KM", "m", "mi", "Ft"), texts("x", ""))

const count = phrase("COUNT", mostly(texts("1", "2", "9"), texts("0", "-1", "x")))

const word = (...words: ReadonlyArray<string>): Phrase => phrase(texts(...words))

const limits = options(word("ASC", "desc"), count, phrase(count, "ANY"))

const extras = options(word("WITHDIST", "WITHHASH", "withcoord"))

const store = phrase(word("STORE", "storedist"), key)

const from = fc.oneof(phrase("FROMMEMBER", member), phrase("FROMLONLAT", position))

const by = fc.oneof(phrase("BYRADIUS", length, unit), phrase("BYBOX", length, length, unit))

/** Mostly nothing, otherwise an option that may contradict the others. */
const stray = fc.oneof(
  { arbitrary: phrase(), weight: 20 },
  from,
  by,
  store,
  word("ANY", "STOREDIST", "WITHDIST")
)

const area = fc.oneof(
  { arbitrary: phrase(from, by, limits), weight: 8 },
  phrase(limits, by, from),
  phrase(options(from, by), limits)
)

const around = (name: string, center: Text | Phrase): Readonly<Record<string, Phrase>> => {
  const search = phrase(key, center, length, unit, limits)
  return {
    [name]: phrase(name, search, fc.oneof(extras, options(store)), stray),
    [`${name}_ro`]: phrase(`${name}_ro`, search, extras, stray)
  }
}

const placed = phrase(longitude, latitude, member)

export const vocabulary: Vocabulary = {
  group: "geo",
  weight: 3,
  key,
  words: { member },
  requests: {
    geoadd: phrase("GEOADD", key, options(word("NX", "xx", "CH")), some(phrase(position, member))),
    geodist: phrase("GEODIST", key, member, member, maybe(phrase(unit))),
    geosearch: phrase("GEOSEARCH", key, area, extras, stray),
    geosearchstore: phrase("GEOSEARCHSTORE", key, key, area, maybe(word("STOREDIST")), stray),
    ...around("georadius", position),
    ...around("georadiusbymember", member)
  },
  openings: { geoadd: phrase("GEOADD", key, some(phrase(placed, placed))) }
}
