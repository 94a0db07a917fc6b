/** The output of `raftcache keys` and `raftcache locks`. */
import { expect, it } from "vitest"
import * as ListingText from "../../src/cli/ListingText.ts"

const stored = (text: string): string => Buffer.from(text).toString("latin1")

it.each([
  ["shop:größe", "shop:größe"],
  ["", `""`],
  ["a b", `"a b"`],
  ["a\n\x1b[2J", String.raw`"a\x0a\x1b[2J"`],
  ["\u009b\u202e", String.raw`"\xc2\x9b\xe2\x80\xae"`],
  [String.raw`"\x41`, String.raw`"\x22\x5cx41"`]
])("the name %j is shown as %s, and can be given back", (name, shown) => {
  expect(ListingText.shown(stored(name))).toBe(shown)
  expect(ListingText.fromArgument(shown.replaceAll(`"`, ""))).toBe(stored(name))
  expect(ListingText.toJson(name)).toMatch(/^[ -~]+\n$/)
  expect(JSON.parse(ListingText.toJson(name))).toBe(name)
})

it("quotes bytes that are no UTF-8", () => {
  expect(ListingText.shown("a\xff")).toBe(String.raw`"a\xff"`)
})

it("sums up the prefixes beyond the largest forty, but not in JSON", () => {
  const sums = Array.from({ length: 43 }, (_, at): ListingText.Sum => [`${at}:`, 0, 1, 1024, 256])
  const { json, text } = ListingText.ofKeys("", sums)
  expect(text.split("\n").slice(40)).toEqual([
    " 1.0 KB     1        25%  39:",
    " 3.0 KB     3        25%  (3 more prefixes, see --json)",
    "43.0 KB    43        25%  (total)",
    ""
  ])
  expect(json).toHaveProperty("prefixes.length", 43)
})
