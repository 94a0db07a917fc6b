import { expect, it } from "@effect/vitest"
import { Pattern } from "../../../src/base/bytes/Pattern.ts"
import * as Scanning from "../../../src/kv/commands/Scanning.ts"

it("the cost of a page does not depend on what its pattern was compared with before", () => {
  const page = { found: [{ place: 1, name: "skipped", held: 0 }], next: 0 }
  const pattern = new Pattern("*b")
  const cost = () => Scanning.select(page, pattern, () => undefined).workBytes
  const unused = cost()
  pattern.isMatch("a".repeat(100))
  expect(cost()).toBe(unused)
})
