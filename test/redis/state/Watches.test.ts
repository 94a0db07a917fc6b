import { assert, describe, it } from "@effect/vitest"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import * as Store from "../../../src/kv/store/Store.ts"
import { Watches } from "../../../src/redis/state/Watches.ts"

const a = "a" as Key

const open = () => {
  const store = new Store.Store()
  let index = 0
  const apply = (line: string) =>
    Machine.apply(store, Command.encodeCall(Command.words(...line.split(" "))), ++index)
  return { store, apply, watches: new Watches(store) }
}

describe("a watched key", () => {
  it("that was absent counts as created even if it is deleted again", () => {
    const { apply, watches } = open()
    const [one, other] = [watches.watch(a, 0), watches.watch(a, 0)]
    apply("set b 1")
    assert.isFalse(one.wasCreated)
    apply("set a 1")
    apply("del a")
    assert.isTrue(one.wasCreated)
    assert.isTrue(other.wasCreated)
  })

  it("that had expired does not count as created when it is removed", () => {
    const { apply, store, watches } = open()
    store.advance(5, 2)
    apply("set a 1 px 10")
    store.timeMillis = 20
    const watched = watches.watch(a, 0)
    assert.strictEqual(watched.revision, 0)
    store.advance(21, 3)
    assert.isFalse(watched.wasCreated)
  })

  it.each([
    ["it is created", (apply: (line: string) => void) => apply("set a 1")],
    ["no client watches it any more", () => {}]
  ])("that was absent is no longer observed once %s", (_, end) => {
    const { apply, store, watches } = open()
    const watched = watches.watch(a, 0)
    assert.strictEqual(store.observers.size, 1)
    end(apply)
    watches.unwatch(watched)
    watches.unwatch(watched)
    assert.strictEqual(store.observers.size, 0)
  })

  it("that exists is not observed", () => {
    const { apply, store, watches } = open()
    apply("set a 1")
    assert.strictEqual(watches.watch(a, 0).revision, 1)
    assert.strictEqual(store.observers.size, 0)
  })
})
