/** Disconnects a store of Keyv, which leaves its cache open. */
import assert from "node:assert/strict"
import { KeyvStore } from "raftcache/keyv"
import { openMemory } from "raftcache/promise"

export const run = async (): Promise<void> => {
  await using cache = await openMemory()
  const store = new KeyvStore(cache)
  await store.set("tea", "green")
  await store.disconnect()
  assert.equal(await new KeyvStore(cache).get("tea"), "green")
}
