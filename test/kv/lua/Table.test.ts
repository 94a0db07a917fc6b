import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import { Meter } from "../../../src/kv/lua/Meter.ts"
import { Table } from "../../../src/kv/lua/Table.ts"
import type { Value } from "../../../src/kv/lua/Value.ts"
import { runs } from "../../Long.ts"

const ODD_KEYS: ReadonlyArray<Value> = [0, -1, 1.5, 2 ** 31, Infinity, "", "1", "2", true, false]

describe("a table", () => {
  it("holds what a map holds, and its length is a border", () => {
    for (let seed = 0; seed < runs(400); seed++) {
      const draw = PseudoRandom.from(PseudoRandom.mix(seed))
      const table = new Table(new Meter(Infinity))
      const model = new Map<Value, Value>()
      for (let write = 0; write < 200; write++) {
        const keys = [model.size + 1, 1 + draw(40), `k${draw(20)}`, ODD_KEYS[draw(ODD_KEYS.length)]]
        const key = keys[draw(1 + seed % keys.length)]
        const value = draw(2 + seed % 5) === 0 ? undefined : write
        table.set(key, value)
        if (value === undefined) model.delete(key)
        else model.set(key, value)
        const border = table.length()
        assert((border === 0 || model.has(border)) && !model.has(border + 1), `seed ${seed}`)
      }
      const entries = [...table.entries()]
      assert.strictEqual(entries.length, model.size)
      for (const [key, value] of entries) {
        assert(model.get(key) === value && table.get(key) === value)
      }
    }
  })

  it("finds a border among keys that double up to the end of the integers", () => {
    const table = new Table(new Meter(Infinity), [], 64)
    for (let bits = 0; bits < 60; bits++) table.set(2 ** bits, true)
    assert.strictEqual(table.length(), 2)
  })
})
