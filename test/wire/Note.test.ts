import { assert, describe, it } from "@effect/vitest"
import * as fc from "fast-check"
import * as Note from "../../src/wire/Note.ts"
import { itHolds } from "../Properties.ts"

describe("a note", () => {
  it("contains the client address of a node", () => {
    const note = { _tag: "RedisAddress", endpoint: "[::1]:6379" } as const
    assert.deepStrictEqual(Note.decode(Note.encode(note)), note)
  })

  it("contains a node's election timeout", () => {
    const note = { _tag: "VotePromise", electionTimeoutMillis: 300 } as const
    assert.deepStrictEqual(Note.decode(Note.encode(note)), note)
  })

  const count = fc.record({
    kind: fc.constantFrom("channel" as const, "pattern" as const, "shard" as const),
    name: fc.uint8Array().map((bytes) => String.fromCharCode(...bytes)),
    clients: fc.nat()
  })

  itHolds("contains numbers of subscribers", [fc.array(count)], ([counts]) => {
    const note = { _tag: "Subscriptions", counts } as const
    assert.deepStrictEqual(Note.decode(Note.encode(note)), note)
  })

  itHolds("contains the uses of keys", [fc.array(fc.maxSafeNat())], ([uses]) => {
    const note = { _tag: "Uses", uses } as const
    assert.deepStrictEqual(Note.decode(Note.encode(note)), note)
  })

  itHolds("is ignored if its kind is unknown", [fc.uint8Array()], ([bytes]) => {
    if (![1, 2, 3, 4].includes(bytes[0]!)) assert.isUndefined(Note.decode(bytes))
    else assert.doesNotThrow(() => Note.decode(bytes))
  })
})
