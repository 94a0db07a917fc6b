import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import type * as Key from "../../../src/contract/Key.ts"
import { HashOrderedMap } from "../../../src/kv/values/HashOrderedMap.ts"
import { itHolds } from "../../Properties.ts"

const names = fc.string({ maxLength: 8 }).map((name) => name as Key.Key)

const steps = fc.array(fc.tuple(fc.constantFrom("set", "delete"), names, fc.nat()), {
  maxLength: 100
})

const make = (): HashOrderedMap<number> => new HashOrderedMap((names) => new Map(names))

const filled = (count: number): HashOrderedMap<number> => {
  const keys = make()
  for (let at = 0; at < count; at++) keys.set(`key:${at}` as Key.Key, at)
  return keys
}

/** Every key that a scan returns, including duplicates. */
const scanAll = (
  keys: HashOrderedMap<number>,
  count: number,
  between: () => void = () => {}
): ReadonlyArray<Key.Key> => {
  const found: Array<Key.Key> = []
  let place = 0
  do {
    const step = keys.scan(place, count)
    found.push(...step.found.map(({ name }) => name))
    assert.isTrue(step.next === 0 || step.next > place)
    place = step.next
    between()
  } while (place > 0)
  return found
}

describe("a map ordered by hashes", () => {
  itHolds("contains the same keys as a map", [steps], ([all]) => {
    const [keys, map] = [make(), new Map<Key.Key, number>()]
    for (const [what, name, value] of all) {
      if (what === "set") {
        keys.set(name, value)
        map.set(name, value)
      } else assert.strictEqual(keys.delete(name), map.delete(name))
    }
    assert.strictEqual(keys.size, map.size)
    assert.deepStrictEqual(new Map(keys.entries()), map)
    for (const [name, value] of map) assert.strictEqual(keys.get(name), value)
  })

  it("is not changed by writes to its copies", () => {
    const draw = PseudoRandom.from(3)
    const all = [{ keys: make(), map: new Map<Key.Key, number>() }]
    for (let step = 0; step < 20_000; step++) {
      const { keys, map } = all[draw(all.length)]!
      const name = `key:${draw(3_000)}` as Key.Key
      // The number of keys grows and shrinks in turns, so that parts are split and joined.
      if (draw(8) < (step % 5_000 < 2_500 ? 7 : 1)) {
        assert.strictEqual(keys.set(name, step), !map.has(name))
        map.set(name, step)
      } else assert.strictEqual(keys.delete(name), map.delete(name))
      if (step % 5_000 === 1_500) all.push({ keys: keys.copy(), map: new Map(map) })
    }
    for (const { keys, map } of all) {
      assert.strictEqual(keys.size, map.size)
      for (const [name, value] of map) assert.strictEqual(keys.get(name), value)
      assert.deepStrictEqual([...keys.entries()].sort(), [...map].sort())
    }
  })

  it("returns each key exactly once in a scan without changes, with any COUNT", () => {
    const keys = filled(5_000)
    const all = [...keys.entries()].map(([key]) => key).sort()
    for (const count of [1, 10, 999, 100_000]) {
      assert.deepStrictEqual([...scanAll(keys, count)].sort(), all)
    }
  })

  it("returns each key that exists all the time exactly once in a scan with changes", () => {
    const keys = filled(3_000)
    let next = 0
    const found = scanAll(keys, 7, () => {
      keys.set(`new:${next}` as Key.Key, 1)
      keys.delete(`key:${2 * next++}` as Key.Key)
    })
    const odd = found.filter((key) => key.startsWith("key:") && Number(key.slice(4)) % 2 === 1)
    assert.deepStrictEqual([odd.length, new Set(odd).size], [1_500, 1_500])
  })

  it("returns about as many keys as requested in each step of a scan", () => {
    const keys = filled(5_000)
    for (let place = 0, isFirst = true; isFirst || place > 0; isFirst = false) {
      const { found, next } = keys.scan(place, 10)
      assert.isAtMost(found.length, 12)
      place = next
    }
  })
})
