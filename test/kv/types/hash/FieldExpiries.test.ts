import { assert, describe, it } from "@effect/vitest"
import * as PseudoRandom from "../../../../src/base/PseudoRandom.ts"
import { FieldExpiries } from "../../../../src/kv/types/hash/FieldExpiries.ts"

type Entry = readonly [millis: number, place: number]

const inOrder = (entries: ReadonlyArray<Entry>): ReadonlyArray<Entry> =>
  entries.toSorted(([one, a], [other, b]) => one - other || a - b)

describe("the expiration times of fields", () => {
  it.each([[1, 5], [2, 1_000], [3, 1_000_000]])(
    "are a sorted list, and so is each copy (seed %i, %i times)",
    (seed, times) => {
      const draw = PseudoRandom.from(seed)
      const all: Array<{ expiries: FieldExpiries; entries: Array<Entry> }> = [
        { expiries: new FieldExpiries(), entries: [] }
      ]
      for (let step = 0; step < 6_000; step++) {
        const { entries, expiries } = all[draw(all.length)]!
        // Their number grows and shrinks in turns.
        if (entries.length === 0 || draw(8) < (step % 3_000 < 2_000 ? 6 : 1)) {
          const entry = [1 + draw(times), draw(3)] as const
          expiries.add(...entry)
          entries.push(entry)
        } else expiries.remove(...entries.splice(draw(entries.length), 1)[0]!)
        if (step % 2_000 === 1_000) all.push({ expiries: expiries.copy(), entries: [...entries] })
      }
      for (const { entries, expiries } of all) {
        const sorted = inOrder(entries)
        assert.deepStrictEqual([...expiries], sorted)
        assert.strictEqual(expiries.size, sorted.length)
        assert.strictEqual(expiries.firstMillis, sorted[0]?.[0] ?? Infinity)
        for (const millis of [0, times >> 1, times]) {
          const expected = sorted.filter(([each]) => each <= millis).length
          assert.strictEqual(expiries.countUpTo(millis), expected)
        }
      }
    }
  )

  it("cannot be removed if they were never added", () => {
    const expiries = new FieldExpiries()
    expiries.add(5, 1)
    assert.throws(() => expiries.remove(5, 2), "missing from the list of expiration times")
  })
})
