import { assert, describe, it } from "@effect/vitest"
import { ChangedKeys } from "../../../src/cli/import/ChangedKeys.ts"

describe("the changed keys of an import", () => {
  it("are taken once each, the oldest first, and free their room", () => {
    const changed = new ChangedKeys(200)
    for (let round = 0; round < 10; round++) {
      for (const key of ["a", "b", "a", "c"]) changed.add(key)
      assert.deepStrictEqual([changed.take(2), changed.take(2)], [["a", "b"], ["c"]])
    }
    assert.isFalse(changed.isIncomplete)
  })

  it("are dropped above the limit, until all keys are copied again", () => {
    const changed = new ChangedKeys(200)
    for (let key = 0; key < 100; key++) changed.add(String(key))
    assert.deepStrictEqual([changed.size, changed.isIncomplete], [0, true])
    changed.clear()
    changed.add("a")
    assert.deepStrictEqual([changed.size, changed.isIncomplete], [1, false])
  })
})
