import { assert, describe, it } from "@effect/vitest"
import {
  KEY_BYTES,
  READER_BYTES,
  TrackingTable
} from "../../../src/access/replica/TrackingTable.ts"
import type { Key } from "../../../src/contract/Key.ts"
import { ClientCaching } from "../../../src/redis/state/ClientCaching.ts"
import { FakeClient } from "../../redis/FakeClient.ts"

const key = (name: string): Key => name as Key

const ROW_BYTES = KEY_BYTES + READER_BYTES

const WIDE = { keys: 1_000, bytes: 1_000_000 }

const reader = () => {
  const fake = new FakeClient(1)
  return { caching: new ClientCaching(fake.client) }
}

/** Adds each key with its own reader. */
const addAll = (table: TrackingTable<ClientCaching>, ...names: ReadonlyArray<string>): void => {
  for (const name of names) table.add(key(name), reader().caching)
}

describe("the table of tracked keys", () => {
  it("contains each reader of a key once, and returns them when the key is taken", () => {
    const table = new TrackingTable<ClientCaching>(WIDE)
    const [one, other] = [reader().caching, reader().caching]
    table.add(key("a"), one)
    table.add(key("a"), other)
    table.add(key("a"), one)
    table.add(key("b"), one)
    assert.deepStrictEqual([table.size, table.items], [2, 3])
    assert.deepStrictEqual([...table.take(key("a"))], [one, other])
    assert.deepStrictEqual([...table.take(key("a"))], [])
    assert.deepStrictEqual([table.size, table.items], [1, 1])
  })

  it("evicts no key within its limits", () => {
    const table = new TrackingTable<ClientCaching>({ keys: 2, bytes: 4 + 2 * ROW_BYTES })
    addAll(table, "aa", "bb")
    assert.isUndefined(table.evict())
  })

  it("evicts one key for each key beyond the limit", () => {
    const table = new TrackingTable<ClientCaching>({ keys: 2, bytes: 1_000 })
    addAll(table, "a", "b")
    for (const name of ["c", "d", "e", "f"]) {
      addAll(table, name)
      const given = table.evict()
      assert.strictEqual(given!.readers.length, 1)
      assert.deepStrictEqual([...table.take(given!.key)], [])
      assert.isUndefined(table.evict())
      assert.strictEqual(table.size, 2)
    }
  })

  it("evicts the keys beyond a lowered limit, and none if there is no limit", () => {
    const table = new TrackingTable<ClientCaching>(WIDE)
    addAll(table, "a", "b", "c")
    table.keysLimit = 1
    while (table.evict() !== undefined);
    assert.strictEqual(table.size, 1)
    table.keysLimit = 0
    addAll(table, "d", "e")
    assert.isUndefined(table.evict())
  })

  it("evicts keys until their total length is within the limit", () => {
    const table = new TrackingTable<ClientCaching>({ keys: 1_000, bytes: 10 + 2 * ROW_BYTES })
    addAll(table, "a".repeat(5), "b".repeat(5), "c".repeat(6))
    let given = 0
    while (table.evict() !== undefined) given++
    assert.deepStrictEqual([given, table.size], [2, 1])
  })

  it("removes disconnected readers each time that the readers of a key double", () => {
    const table = new TrackingTable<ClientCaching>(WIDE)
    for (let count = 0; count < 1_000; count++) {
      const { caching } = reader()
      table.add(key("a"), caching)
      table.forget(caching)
    }
    assert.strictEqual(table.items, 1)
    assert.isEmpty(table.take(key("a")))
    const stays = reader().caching
    for (let count = 0; count < 100; count++) {
      table.add(key("b"), count === 50 ? stays : reader().caching)
    }
    assert.isTrue(table.take(key("b")).includes(stays))
  })

  it("counts the readers of a key towards its limit", () => {
    const table = new TrackingTable<ClientCaching>({ keys: 1_000, bytes: 1 + ROW_BYTES })
    addAll(table, "a", "a")
    assert.lengthOf(table.evict()!.readers, 2)
  })

  it("is empty after it is cleared", () => {
    const table = new TrackingTable<ClientCaching>({ keys: 1, bytes: 1_000 })
    addAll(table, "a", "b")
    table.clear()
    assert.deepStrictEqual([table.size, table.items], [0, 0])
    assert.isUndefined(table.evict())
  })
})
