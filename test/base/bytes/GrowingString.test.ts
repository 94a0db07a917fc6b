import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import { append } from "../../../src/base/bytes/GrowingString.ts"
import { itHolds } from "../../Properties.ts"

describe("a string that is appended to", () => {
  itHolds("never changes an earlier string, even if others append to that as well", [
    fc.array(fc.tuple(fc.nat(), fc.uint8Array({ maxLength: 5 })), { maxLength: 60 })
  ], ([steps]) => {
    const all: Array<{ value: Uint8Array; model: ReadonlyArray<number> }> = [
      { value: new Uint8Array(0), model: [] }
    ]
    for (const [at, part] of steps) {
      const { model, value } = all[at % all.length]!
      all.push({ value: append(value, part), model: [...model, ...part] })
    }
    for (const { model, value } of all) assert.deepStrictEqual([...value], model)
  })

  it("is rarely copied while it grows, and has at most an eighth of spare room", () => {
    let value: Uint8Array = new Uint8Array(0)
    const memories = new Set<ArrayBufferLike>()
    for (let times = 0; times < 5_000; times++) {
      value = append(value, new Uint8Array(1_000))
      memories.add(value.buffer)
      assert.isAtMost(value.buffer.byteLength, 9 / 8 * value.length)
    }
    assert.isBelow(memories.size, 70)
  })
})
