/** An application never holds the memory of the replica, nor the replica that of an application. */
import { assert, describe, it } from "@effect/vitest"
import { afterAll, beforeAll } from "vitest"
import type { RaftCache } from "../../src/promise/index.ts"
import { openMemory } from "../../src/promise/index.ts"

let cache: RaftCache

beforeAll(async () => void (cache = await openMemory()))
afterAll(() => cache.close())

const firstByte = async (key: string) => (await cache.getEntry(key))?.value[0]

const fromChanges = async (key: string): Promise<Uint8Array> => {
  for await (const change of cache.keys.changes(key, { after: 0 })) {
    if (change._tag === "Set") return change.value
  }
  return assert.fail("the stream has ended")
}

// The store keeps short values in its records, and long ones as arrays of their own.
describe.each([10, 1_000, 100_000])("a value of %i bytes", (length) => {
  it.each([
    ["getEntry", async (key: string) => (await cache.getEntry(key))!.value],
    ["a transaction", (key: string) => cache.transaction((tx) => tx.getEntry(key)!.value)],
    ["changes", fromChanges]
  ])("is read by %s as a copy, in a buffer with nothing else", async (name, read) => {
    const key = `${name} ${length}:`
    await cache.set(key, new Uint8Array(length))
    const bytes = await read(key)
    bytes.fill(1)
    assert.strictEqual(await firstByte(key), 0)
    assert.strictEqual(bytes.buffer.byteLength, length)
  })

  it("is written as it was at the call, also if the caller reuses its buffer", async () => {
    const buffer = Buffer.alloc(length)
    const entries = function*() {
      yield ["b", buffer.fill(2)] as const
      yield ["c", buffer.fill(3)] as const
    }
    const writes = [cache.set("a", buffer.fill(1)), cache.setMany(entries())]
    buffer.fill(9)
    await Promise.all(writes)
    await cache.transaction((tx) => {
      tx.set("d", buffer.fill(4))
      tx.set("e", buffer.fill(5))
      tx.getEntry("e")!.value.fill(9)
    })
    const found = await Promise.all(["a", "b", "c", "d", "e"].map(firstByte))
    assert.deepStrictEqual(found, [1, 2, 3, 4, 5])
  })
})
