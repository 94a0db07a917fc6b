import { assert, describe, it } from "@effect/vitest"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import { FileBatches } from "../../../src/cli/import/FileBatches.ts"
import type { Event } from "../../../src/kv/rdb/FileReader.ts"

const eventsOf = (value: Uint8Array): ReadonlyArray<Event> => [
  { _tag: "Key", key: Latin1.encode("k"), type: "string", expiresAtMillis: undefined },
  { _tag: "String", value },
  { _tag: "KeyEnd" }
]

describe("a batch of an RDB file", () => {
  it.each([10, 256])("has one character for each byte of a string of %i bytes", (length) => {
    const value = Uint8Array.from({ length: 500 }, (_, at) => at).subarray(125, 125 + length)
    const batches = new FileBatches(0)
    assert.isEmpty([...batches.of(eventsOf(value))])
    assert.propertyVal(batches.end().pieces[0], "value", String.fromCharCode(...value))
  })

  it("moves a megabyte in one round trip", () => {
    const events = Array.from({ length: 32 }, () => eventsOf(new Uint8Array(64 * 1024))).flat()
    assert.deepStrictEqual([...new FileBatches(0).of(events)].map(({ keys }) => keys), [16, 16])
  })
})
