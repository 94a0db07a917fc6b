import { assert, describe, it } from "vitest"
import { Marks } from "../../../src/sim/engine/Marks.ts"

describe("Marks", () => {
  it("counts how often each mark was hit", () => {
    const marks = new Marks()
    marks.hit("entries truncated")
    marks.hit("old messages delivered again")
    marks.hit("old messages delivered again")
    assert.deepStrictEqual(marks.counts, {
      "entries truncated": 1,
      "old messages delivered again": 2
    })
  })
})
