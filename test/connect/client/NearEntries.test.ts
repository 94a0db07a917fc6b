import { assert, it } from "@effect/vitest"
import { ENTRY_BYTES, NearEntries } from "../../../src/connect/client/NearEntries.ts"
import type { Key } from "../../../src/contract/Key.ts"

const [A, B, C] = ["a", "b", "c"] as [Key, Key, Key]

const found = (value: Uint8Array) => ({ value, revision: 1, expiresAtMillis: undefined })

it("a full near cache drops a key that was not read, rather than the oldest", () => {
  const entries = new NearEntries(2 * (ENTRY_BYTES + 1))
  entries.set(A, undefined)
  entries.set(B, undefined)
  entries.get(A)
  entries.set(C, undefined)
  assert.deepStrictEqual([A, B, C].filter((key) => entries.get(key)), [A, C])
})

it("a value that is larger than the whole near cache replaces only its own key", () => {
  const entries = new NearEntries(1_000)
  entries.set(A, undefined)
  entries.set(B, undefined)
  entries.set(B, found(new Uint8Array(1_000)))
  assert.deepStrictEqual([A, B].filter((key) => entries.get(key)), [A])
})

it("a near cache keeps no key of another type, and has all its room again when it is cleared", () => {
  const entries = new NearEntries(Infinity)
  entries.set("hash" as Key, { value: "hash", revision: 1, expiresAtMillis: undefined })
  entries.set("absent" as Key, undefined)
  assert.strictEqual(entries.size, 1)
  entries.clear()
  assert.strictEqual(entries.sizeBytes, 0)
})
