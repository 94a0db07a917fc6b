import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as PseudoRandom from "../../../src/base/PseudoRandom.ts"
import type { Key } from "../../../src/contract/Key.ts"
import * as Layout from "../../../src/kv/memory/Layout.ts"
import { Keys } from "../../../src/kv/store/Keys.ts"
import type { FrozenKeys, KeysView } from "../../../src/kv/store/KeysView.ts"
import { Hash } from "../../../src/kv/types/hash/Hash.ts"
import { placeOf } from "../../../src/kv/values/HashOrderedMap.ts"
import * as Garbage from "../../Garbage.ts"
import { itHolds } from "../../Properties.ts"

interface Written {
  readonly value: string
  readonly expiresAtMillis: number | undefined
}

type Model = ReadonlyMap<Key, Written>

const bytesOf = (text: string): Uint8Array => Uint8Array.from(text, (each) => each.charCodeAt(0))

const shown = (keys: KeysView): Model =>
  new Map(Array.from(
    keys.all(),
    ({ expiresAtMillis, name, value }) => [
      name,
      { value: String.fromCharCode(...value as Uint8Array), expiresAtMillis }
    ]
  ))

/** The keys in the expected order. */
const inOrder = (model: Model): Model =>
  new Map(
    [...model].sort(([one], [other]) => placeOf(one) - placeOf(other) || (one < other ? -1 : 1))
  )

const assertShows = (keys: KeysView, model: Model): void => {
  assert.deepStrictEqual([...shown(keys)], [...inOrder(model)])
  assert.strictEqual(keys.size, model.size)
}

/** Writes, deletes and freezes at random, and compares the keys with a map. */
const live = (seed: number, spread: number, steps: number): void => {
  const draw = PseudoRandom.from(seed)
  const keys = new Keys(Layout.small)
  const model = new Map<Key, Written>()
  const views: Array<readonly [FrozenKeys, Model]> = []
  for (let step = 1; step <= steps; step++) {
    const name = `key:${draw(spread)}` as Key
    const chance = draw(100)
    // The lengths change regularly, so that memory for one size must be reused for another.
    const longest = step % 2_000 < 1_000 ? 20 : 200
    if (chance < 60) {
      const value = String.fromCharCode(draw(256)).repeat(draw(longest))
      const expiresAtMillis = draw(3) === 0 ? 1 + draw(50) : undefined
      keys.set(name, bytesOf(value), { revision: Math.ceil(step / 20), expiresAtMillis, usage: 0 })
      model.set(name, { value, expiresAtMillis })
    } else if (chance < 90) assert.strictEqual(keys.delete(name), model.delete(name))
    else if (chance < 91) views.push([keys.freeze(), new Map(model)])
    else if (chance < 93 && views.length > 0) {
      const [[view, then]] = views.splice(draw(views.length), 1) as [typeof views[number]]
      assertShows(view, then)
      view.end()
    }
    if (step % 500 > 0) continue
    keys.check()
    assertShows(keys, model)
    for (const [view, then] of views) assertShows(view, then)
  }
}

describe("the keys of a store", () => {
  it.each([[1, 5], [2, 300], [3, 3_000]])(
    "are the same as in a map, whatever views are open (seed %i, %i keys)",
    (seed, spread) => live(seed, spread, 6_000)
  )

  itHolds("are ordered by their expiry, and then by their names", [
    fc.array(fc.tuple(fc.string({ maxLength: 3 }), fc.nat(5)), { maxLength: 60 })
  ], ([all]) => {
    const keys = new Keys(Layout.small)
    const times = new Map<string, number>()
    for (const [name, time] of all) {
      const key = name.replace(/[^ -~]/g, "") as Key
      keys.set(key, bytesOf("v"), { revision: 1, expiresAtMillis: 1 + time, usage: 0 })
      times.set(key, time)
    }
    const sorted = [...times].sort(([one, at], [other, then]) =>
      at - then || (one < other ? -1 : 1)
    ).map(([name]) => name)
    assert.deepStrictEqual(Array.from(keys.ttls.inOrder(), ({ name }) => name as string), sorted)
    const removed: Array<string> = []
    for (let first = keys.ttls.first; first !== undefined; first = keys.ttls.first) {
      removed.push(first.name)
      keys.delete(first.name)
      keys.check()
    }
    assert.deepStrictEqual(removed, sorted)
  })

  it("free all their memory when they are deleted, even with long values and hashes", () => {
    const keys = new Keys(Layout.small)
    const state = { revision: 1, expiresAtMillis: undefined, usage: 0 }
    for (let at = 0; at < 500; at++) {
      const hash = new Hash()
      for (let field = 0; field < at; field++) hash.set(`f${field}`, bytesOf("v"))
      keys.set(`h${at}` as Key, hash, state)
      keys.set(`s${at}` as Key, new Uint8Array(at), state)
    }
    assert.isAbove(keys.heapBytes, 0)
    for (let at = 0; at < 500; at++) {
      keys.delete(`h${at}` as Key)
      keys.delete(`s${at}` as Key)
    }
    keys.check()
    assert.deepStrictEqual([keys.size, keys.heapBytes, keys.heldBytes], [0, 0, 0])
  })

  it("are dropped from the index of a frozen view once its reader has passed them", () => {
    const keys = new Keys(Layout.small)
    const state = { revision: 1, expiresAtMillis: undefined, usage: 0 }
    for (let at = 0; at < 100; at++) keys.set(`k${at}` as Key, bytesOf("v"), state)
    const namesOf = (view: KeysView, from = 0) => Array.from(view.all(from), ({ name }) => name)
    const half = 2 ** 31
    const frozen = keys.freeze()
    frozen.leaveBefore(half + 1)
    assert.deepStrictEqual(namesOf(frozen), namesOf(keys, half))
    assert.lengthOf(namesOf(keys), 100)
  })

  it("are freed by a single garbage collection after their frozen view has ended", async () => {
    const abandon = () => {
      const keys = new Keys(Layout.small)
      keys.freeze().end()
      return new WeakRef(keys.memory.pages)
    }
    assert.isUndefined(await Garbage.aliveAfterCollection(abandon()))
  })

  it("are moved together if much memory between them is free", () => {
    const keys = new Keys(Layout.small)
    const state = { revision: 1, expiresAtMillis: undefined, usage: 0 }
    for (let at = 0; at < 5_000; at++) keys.set(`k${at}` as Key, new Uint8Array(100), state)
    const full = keys.heldBytes
    for (let at = 0; at < 5_000; at++) if (at % 10 > 0) keys.delete(`k${at}` as Key)
    for (let at = 0; at < 5_000; at += 10) keys.set(`k${at}` as Key, new Uint8Array(90), state)
    keys.check()
    assert.isBelow(keys.heldBytes, full / 5)
  })
})
