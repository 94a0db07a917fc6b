import { assert, describe, it } from "@effect/vitest"
import type { Key } from "../../../src/contract/Key.ts"
import { Replica } from "../types/Replica.ts"

const fill = (replica: Replica, lengthBytes: number): Replica => {
  for (let at = 0; at < 100; at++) replica.run(`SET k${at} ${"v".repeat(lengthBytes)}`)
  return replica
}

describe("the memory that frozen views keep", () => {
  it.each([1_000, 20_000])("has each replaced value of %i bytes until it is passed", (bytes) => {
    const replica = fill(new Replica(), bytes)
    const { store } = replica
    const frozen = store.freeze()
    assert.strictEqual(store.frozenBytes, 0)
    fill(fill(replica, bytes), bytes)
    assert.closeTo(store.frozenBytes, 100 * bytes, 5 * bytes)
    frozen.leaveBefore(2 ** 31)
    assert.closeTo(store.frozenBytes, [...frozen.keys.all()].length * bytes, 5 * bytes)
    frozen.end()
    assert.strictEqual(store.frozenBytes, 0)
    store.ownKeys.check()
  })

  it("has nothing that only a later view has shown", () => {
    const replica = new Replica()
    const { store } = replica
    const first = store.freeze()
    const second = fill(replica, 1_000).store.freeze()
    fill(replica, 1_000)
    second.end()
    assert.strictEqual(store.frozenBytes, 0)
    first.end()
  })

  it("has nothing that the entry of the view has written afterwards", () => {
    const { store } = new Replica()
    const write = () => store.put("k" as Key, new Uint8Array(1_000), 1, undefined)
    write()
    const frozen = store.freeze()
    for (let count = 0; count < 10; count++) write()
    assert.closeTo(store.frozenBytes, 1_000, 50)
    frozen.end()
  })

  it("has a collection as far as it has changed", () => {
    const replica = new Replica()
    const { store } = replica
    replica.run(`RPUSH q${` ${"v".repeat(1_000)}`.repeat(100)}`)
    const { usedBytes } = store
    const frozen = store.freeze()
    replica.run("LPOP q 10")
    replica.run("LPOP q 10")
    assert.closeTo(store.frozenBytes, 20_000, 100)
    replica.run("DEL q")
    assert.closeTo(store.frozenBytes, usedBytes, 100)
    frozen.end()
  })

  it("has all keys after a flush", () => {
    const replica = fill(new Replica(), 1_000)
    const { store } = replica
    const { usedBytes } = store
    const frozen = store.freeze()
    replica.run("FLUSHALL")
    assert.strictEqual(store.frozenBytes, usedBytes)
    frozen.end()
    assert.strictEqual(store.frozenBytes, 0)
  })
})
