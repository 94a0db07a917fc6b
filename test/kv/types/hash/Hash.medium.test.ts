import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../../../src/base/PseudoRandom.ts"
import { Hash, ORDERED_LIMIT } from "../../../../src/kv/types/hash/Hash.ts"
import { placeOf } from "../../../../src/kv/values/HashOrderedMap.ts"

const value = (at: number): Uint8Array => Uint8Array.of(at, at >> 8)

const filled = (count: number): Hash => {
  const hash = new Hash()
  for (let at = 0; at < count; at++) hash.set(`field:${at}`, value(at))
  return hash
}

const namesOf = (hash: Hash): ReadonlyArray<string> => Array.from(hash, ([field]) => field)

const byName = ([one]: readonly [string, number], [other]: readonly [string, number]): number =>
  one < other ? -1 : 1

describe("a hash", () => {
  it("returns a few fields in the order of insertion, as Redis does", () => {
    const hash = filled(ORDERED_LIMIT)
    hash.set("field:3", value(0))
    const names = Array.from({ length: ORDERED_LIMIT }, (_, at) => `field:${at}`)
    assert.deepStrictEqual(namesOf(hash), names)
  })

  it("returns many fields in the order of their places, not of insertion", () => {
    const names = namesOf(filled(ORDERED_LIMIT + 1))
    const sorted = [...names].sort((one, other) => placeOf(one) - placeOf(other))
    assert.deepStrictEqual([names.length, names], [ORDERED_LIMIT + 1, sorted])
  })

  it("is the same as a map with few and with many fields, and so is each copy", () => {
    const draw = PseudoRandom.from(5)
    const all = [{ hash: new Hash(), map: new Map<string, Uint8Array>() }]
    for (let step = 0; step < 10_000; step++) {
      const { hash, map } = all[draw(all.length)]!
      const field = `field:${draw(2_000)}`
      if (draw(8) < 5) {
        const held = value(step)
        hash.set(field, held)
        map.set(field, held)
      } else assert.strictEqual(hash.delete(field), map.delete(field))
      if (step % 2_500 === 1_200) all.push({ hash: hash.copy(), map: new Map(map) })
    }
    for (const { hash, map } of all) {
      const lengthBytes = [...map].reduce(
        (sum, [{ length }, value]) => sum + length + value.length,
        0
      )
      assert.deepStrictEqual([hash.size, hash.lengthBytes], [map.size, lengthBytes])
      for (const [field, held] of hash) assert.deepStrictEqual(map.get(field), held)
    }
  })

  it.each([["packed", 12, 3], ["listed", 30, 3_000], ["large", 2_000, 3]])(
    "keeps the TTLs of its fields when it is %s, and so does each copy",
    (_, names, valueBytes) => {
      const draw = PseudoRandom.from(7)
      const all = [{ hash: new Hash(), expiries: new Map<string, number>() }]
      for (let step = 0; step < 4_000; step++) {
        const { expiries, hash } = all[draw(all.length)]!
        const field = `field:${draw(names)}`
        const chance = draw(100)
        if (chance < 80) {
          const expiry = draw(2) === 0 ? Infinity : step + draw(2_000)
          hash.set(field, new Uint8Array(valueBytes), expiry)
          expiries.set(field, expiry)
        } else if (chance < 95) assert.strictEqual(hash.delete(field), expiries.delete(field))
        else {
          const due = [...expiries].filter(([, expiry]) => expiry <= step).map(([name]) => name)
          const left = new Set(namesOf(hash.after(step)))
          assert.deepStrictEqual(left.size, expiries.size - due.length)
          assert.strictEqual(hash.after(step).size, left.size)
          assert.isFalse(due.some((name) => left.has(name)))
          assert.strictEqual(hash.expire(step, Infinity), due.length)
          for (const name of due) expiries.delete(name)
        }
        if (step % 1_500 === 750) all.push({ hash: hash.copy(), expiries: new Map(expiries) })
      }
      for (const { expiries, hash } of all) {
        const held = Array.from(hash, ([name, , expiry = Infinity]) => [name, expiry] as const)
        assert.deepStrictEqual(held.toSorted(byName), [...expiries].toSorted(byName))
        const times = [...expiries.values()].filter((expiry) => expiry < Infinity)
        assert.strictEqual(hash.size, expiries.size)
        assert.strictEqual(hash.ttlCount, times.length)
        assert.strictEqual(hash.firstExpiryMillis, Math.min(Infinity, ...times))
      }
    }
  )

  it("removes the same expired fields first, however it is stored", () => {
    const [few, many] = [new Hash(), filled(ORDERED_LIMIT + 1)]
    for (const name of namesOf(many)) many.delete(name)
    for (let at = 0; at < 100; at++) few.set(`f${at}`, value(at), 1 + at % 3)
    for (let at = 99; at >= 0; at--) many.set(`f${at}`, value(at), 1 + at % 3)
    for (const hash of [few, many]) assert.strictEqual(hash.expire(2, 40), 40)
    assert.deepStrictEqual([...namesOf(few)].sort(), [...namesOf(many)].sort())
  })

  it.each([5, ORDERED_LIMIT, 20_000])(
    "of %i fields is returned completely by a scan in pages",
    (count) => {
      const hash = filled(count)
      const found: Array<string> = []
      let place = 0
      do {
        const page = hash.scan(place, 10)
        assert.isAtMost(page.found.length, 12)
        found.push(...page.found.map(({ name }) => name))
        place = page.next
      } while (place > 0)
      assert.deepStrictEqual(found.sort(), [...namesOf(hash)].sort())
    }
  )
})
