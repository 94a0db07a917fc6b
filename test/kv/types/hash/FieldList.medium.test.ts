import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../../../src/base/PseudoRandom.ts"
import { FieldList } from "../../../../src/kv/types/hash/FieldList.ts"
import { PACKED_LIMIT_BYTES } from "../../../../src/kv/types/hash/PackedFields.ts"

/** Mostly short ones. Some fill a whole packed run, and some are too long for one. */
const LENGTHS = [0, 3, 20, 20, 20, 20, 500, PACKED_LIMIT_BYTES / 2, PACKED_LIMIT_BYTES, 70_000]

describe("a list of fields", () => {
  it.each([[1, 30], [2, 400], [3, 3_000]])(
    "is a map in the order of insertion, and so is each copy (seed %i, %i names)",
    (seed, names) => {
      const draw = PseudoRandom.from(seed)
      const all = [{ list: new FieldList(), map: new Map<string, Uint8Array>() }]
      for (let step = 0; step < 6_000; step++) {
        const { list, map } = all[draw(all.length)]!
        const name = `${draw(names)}`.padEnd(draw(50) === 0 ? LENGTHS[draw(LENGTHS.length)]! : 0)
        // The number of fields grows and shrinks in turns.
        if (draw(8) < (step % 3_000 < 2_000 ? 7 : 2)) {
          const value = new Uint8Array(LENGTHS[draw(LENGTHS.length)]!).fill(step)
          list.set(name, value)
          map.set(name, value)
        } else assert.strictEqual(list.delete(name), map.delete(name))
        const value = map.get(name)
        assert.deepStrictEqual(list.get(name), value)
        assert.strictEqual(list.lengthOf(name), value ? name.length + value.length : 0)
        if (step % 2_000 === 1_000) all.push({ list: list.copy(), map: new Map(map) })
      }
      for (const { list, map } of all) {
        assert.strictEqual(list.size, map.size)
        assert.deepStrictEqual([...list], [...map])
      }
    }
  )
})
