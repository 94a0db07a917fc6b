import { assert, describe } from "@effect/vitest"
import * as fc from "fast-check"
import * as Latin1 from "../../../src/base/bytes/Latin1.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import type { Reply } from "../../../src/contract/replies/Reply.ts"
import { ReplyEncoder } from "../../../src/contract/replies/ReplyEncoder.ts"
import { itHolds } from "../../Properties.ts"

const bulk = (value: string | Uint8Array): EncodedReply.Decoded => ({
  _tag: "Bulk",
  value: typeof value === "string" ? Latin1.encode(value) : value
})

/** A reply, and its expected decoded form. */
interface Replied {
  readonly write: (reply: Reply) => void
  readonly expected: EncodedReply.Decoded
}

const single: fc.Arbitrary<Replied> = fc.oneof(
  fc.constant<Replied>({ write: (reply) => reply.nil(), expected: { _tag: "Nil" } }),
  fc.constant<Replied>({ write: (reply) => reply.simple("OK"), expected: { _tag: "Ok" } }),
  fc.integer().map((value): Replied => ({
    write: (reply) => reply.integer(value),
    expected: { _tag: "Integer", value }
  })),
  fc.constantFrom(0, 1, 127, 128, 1_024, 1_025, 16_000, 16_384, 40_000).map((length): Replied => {
    const value = Uint8Array.from({ length }, (_, at) => at)
    return { write: (reply) => reply.bulk(value), expected: bulk(value) }
  }),
  fc.constantFrom("", "some text", "long ".repeat(300)).map((text): Replied => ({
    write: (reply) => reply.text(text),
    expected: bulk(text)
  }))
)

const LISTS = {
  array: 1,
  set: 1,
  map: 2,
  pairs: 2,
  keyed: 2
} as const

const listOf = (items: fc.Arbitrary<Replied>): fc.Arbitrary<Replied> =>
  fc.tuple(
    fc.constantFrom(...["array", "set", "map", "pairs", "keyed"] as const),
    fc.array(items, { maxLength: 6 })
  )
    .map(([kind, all]) => {
      const count = Math.floor(all.length / LISTS[kind])
      const used = all.slice(0, count * LISTS[kind])
      return {
        write: (reply) => {
          reply[kind](count)
          for (const { write } of used) write(reply)
        },
        expected: { _tag: "List", items: used.map(({ expected }) => expected) }
      }
    })

describe("an encoded reply", () => {
  itHolds("is decoded as it was written, even with nested lists", [
    fc.oneof(single, listOf(fc.oneof(single, listOf(fc.oneof(single, listOf(single))))))
  ], ([{ expected, write }]) => {
    const writer = new ReplyEncoder()
    write(writer)
    assert.deepStrictEqual(EncodedReply.read(writer.take()), expected)
    assert.deepStrictEqual(
      EncodedReply.read(writer.take()),
      { _tag: "Nil" },
      "the encoder is empty afterwards"
    )
  })
})
