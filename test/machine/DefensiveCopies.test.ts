import { assert, describe, it } from "@effect/vitest"
import { HashMap, Option, Result } from "effect"
import { runInNewContext } from "node:vm"
import { copy } from "../../src/machine/DefensiveCopies.ts"

const make = () => ({
  list: [{ count: 1 }],
  map: new Map([["a", [1]]]),
  set: new Set([1]),
  date: new Date(0),
  bytes: Uint8Array.of(1),
  buffer: Buffer.of(1),
  found: Option.some([1]),
  result: Result.succeed([1])
})

describe("a copy", () => {
  it.each(["({})", "new Map()", "new Set()", "new Date(0)", "new Uint8Array(1)"])(
    "is made of %s from another realm, too",
    (code) => {
      const original: unknown = runInNewContext(code)
      assert.notStrictEqual(copy(original), original)
      assert.deepStrictEqual(copy(original), original)
    }
  )

  it.each(["Option", "Either"])("is made of the contents of an %s of an older Effect", (type) => {
    const original = Object.assign(Object.create({ [Symbol.for(`effect/${type}`)]: {} }), {
      value: [2, 1]
    })
    copy(original).value.sort()
    assert.deepStrictEqual(copy(original), original)
    assert.deepStrictEqual(original.value, [2, 1])
  })

  it("equals its original, and shares no mutable container with it", () => {
    const original = make()
    const copied = copy(original)
    assert.deepStrictEqual(copied, make())
    copied.list[0]!.count++
    copied.map.get("a")!.pop()
    copied.set.clear()
    copied.date.setTime(1)
    copied.bytes.fill(0)
    copied.buffer.fill(0)
    Option.getOrThrow(copied.found).pop()
    Result.getOrThrow(copied.result).pop()
    assert.deepStrictEqual(original, make())
  })

  it("is the original itself, if that is immutable", () => {
    for (const value of [HashMap.make(["a", 1]), Object.freeze({ count: 1 }), Option.none()]) {
      assert.strictEqual(copy(value), value)
    }
  })

  it("keeps cycles, and may have any depth", () => {
    interface Link {
      next?: Link
    }
    const last: Link = {}
    let first = last
    for (let count = 1; count < 20_000; count++) first = { next: first }
    last.next = first
    const copied = copy(first)
    let link = copied
    for (let count = 0; count < 20_000; count++) link = link.next!
    assert.isTrue(link === copied && link !== first)
  })
})
