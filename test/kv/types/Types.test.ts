import { assert, describe, it } from "@effect/vitest"
import { types } from "../../../src/kv/types/Types.ts"
import { FLAGS, LEASE, PROCESS } from "../../../src/kv/values/SnapshotKind.ts"

describe("the table of types", () => {
  it("has each type at the index that is its code", () => {
    assert.deepStrictEqual(types.map(({ code }) => code), [...types.keys()])
  })

  it("gives each kind of part in a snapshot one owner, and no kind the bits of a flag", () => {
    const kinds = [PROCESS, LEASE, ...types.flatMap(({ partKinds }) => partKinds)]
    assert.deepStrictEqual([...new Set(kinds.map((kind) => kind & ~FLAGS))], kinds)
  })
})
