/**
 * Random requests for SORT. They leave out what Redis does not define: the order of an unsorted
 * set, and that of equal texts of BY, unless a whole list is sorted.
 */
import * as fc from "fast-check"
import type { Phrase, Vocabulary } from "./Grammar.ts"
import { anyKey, float, integer, listKey, options, phrase, some, texts } from "./Grammar.ts"

/** Each has a key or a field in the patterns below: "a", "h", "w:1". */
const element = texts("1", "2", "10", "-3", "1.5", "", "a", "b", "h", "i", "1", "2", "10")

const weight = fc.oneof({ arbitrary: texts("1", "2", "-7", "2.5"), weight: 6 }, float)

const reference = texts("*", "w:*", "w:*", "*->f", "h:*->f", "h:*->f", "*->", "w:**", "*->f->g")

const count = fc.oneof({ arbitrary: texts("0", "1", "2", "3", "-1"), weight: 4 }, integer)

const get = phrase("GET", fc.oneof(reference, texts("#", "a")))
const order = [phrase("ASC"), phrase("DESC")]
const limit = phrase("LIMIT", count, count)
const sortable = fc.oneof({ arbitrary: texts("sorted", "numbers", "scored"), weight: 3 }, anyKey)

const sort = (name: string, ...store: ReadonlyArray<Phrase>): Phrase => {
  const rest = (...others: ReadonlyArray<Phrase>) =>
    phrase(options(get, ...order, ...others, ...store), options(get, ...others))
  return fc.oneof(
    phrase(name, sortable, rest(limit, phrase("ALPHA"))),
    phrase(name, sortable, "BY", reference, rest(limit)),
    phrase(name, texts("sorted"), "BY", texts("w:*", "h:*->f"), "ALPHA", rest()),
    phrase(name, texts("sorted", "numbers", "scored"), "BY", texts("nosort", "#"), rest(limit)),
    ...store.map((each) => phrase(name, sortable, "BY", "nosort", each, rest(limit)))
  )
}

const requests = {
  sort: sort("SORT", phrase("STORE", fc.oneof(listKey, texts("sorted", "store")))),
  sort_ro: sort("SORT_RO")
}

const named = (prefix: string) => element.map((each) => prefix + each)

const openings = {
  sort: fc.oneof(
    phrase("RPUSH", texts("sorted"), some(weight), some(element)),
    phrase("SADD", texts("numbers"), some(texts("1", "2", "10", "-3"))),
    phrase("ZADD", texts("scored"), some(phrase(texts("1", "2"), element)))
  ),
  sort_ro: fc.oneof(
    phrase("MSET", some(phrase(named("w:"), weight)), some(phrase(named("w:"), weight))),
    phrase("HSET", named("h:"), texts("f"), weight)
  )
}

export const vocabulary: Vocabulary = {
  group: "generic",
  weight: 7,
  key: anyKey,
  words: {},
  requests,
  openings
}
