import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Pattern from "../../../src/base/bytes/Pattern.ts"

describe("a pattern", () => {
  it.each([
    ["*", ["", "a", "a:b"], []],
    ["**", ["a", "a:b"], [""]],
    ["h?llo", ["hello", "hallo"], ["hllo", "heello"]],
    ["h*llo", ["hllo", "heeeello"], ["hell"]],
    ["h[ae]llo", ["hello", "hallo"], ["hillo"]],
    ["h[^e]llo", ["hallo", "hbllo"], ["hello"]],
    ["h[a-b]llo", ["hallo", "hbllo"], ["hcllo"]],
    ["h[b-a]llo", ["hallo"], ["hcllo"]],
    ["a\\*b", ["a*b"], ["aab", "a\\*b"]],
    ["[\\]]", ["]"], ["\\"]],
    ["user:*:name", ["user:1:name", "user::name", "user:a:name:name"], ["user:1:names"]],
    ["", [""], ["a"]]
  ])("%s matches the same names as in Redis", (pattern, matched, others) => {
    for (const text of matched) assert.isTrue(Pattern.isMatch(pattern, text), text)
    for (const text of others) assert.isFalse(Pattern.isMatch(pattern, text), text)
  })

  it("that is plain has the result and the steps of its parsed form", async () => {
    const texts = fc.string({ unit: fc.constantFrom(..."ab*?"), maxLength: 6 })
    await fc.assert(
      fc.property(texts, texts, (source, text) => {
        const [plain, parsed] = [new Pattern.Pattern(source), new Pattern.Pattern(source, false)]
        assert.deepStrictEqual(
          [plain.isMatch(text), plain.steps],
          [parsed.isMatch(text), parsed.steps]
        )
      }),
      { numRuns: 1_000 }
    )
  })

  it("mostly stays parsed if a few more are in use than the cache holds", async () => {
    // A copy of the module, because other tests fill the cache.
    const fresh: typeof Pattern = await import("../../../src/base/bytes/Pattern.ts?fresh" as string)
    const parseAll = () => Array.from({ length: 5_500 }, (_, id) => fresh.parsed(`[ab]:${id}`))
    const [first, second] = [parseAll(), parseAll()]
    assert.isAbove(second.filter((pattern, at) => pattern === first[at]).length, 4_000)
  })

  it("that needs too many comparisons does not match", () => {
    assert.isFalse(Pattern.isMatch("*a".repeat(30), "a".repeat(100_000)))
  })
})
