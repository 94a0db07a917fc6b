import { assert, describe } from "@effect/vitest"
import * as fc from "fast-check"
import * as Steps from "../../../src/base/Steps.ts"
import type { DeferredReply } from "../../../src/contract/replies/DeferredReply.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import type { Reply } from "../../../src/contract/replies/Reply.ts"
import { ReplyDecoder } from "../../../src/contract/replies/ReplyDecoder.ts"
import { ReplyEncoder } from "../../../src/contract/replies/ReplyEncoder.ts"
import { itHolds } from "../../Properties.ts"

/** Writes one reply. */
type Tell = (reply: Reply) => void

const tells: fc.Arbitrary<Tell> = fc.letrec<{ readonly tell: Tell }>((tie) => {
  const items = fc.array(tie("tell"), { maxLength: 4 })
  const pairs = fc.array(fc.tuple(tie("tell"), tie("tell")), { maxLength: 3 })
  return {
    tell: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom<Tell>(
        (reply) => reply.nil(),
        (reply) => reply.nilArray(),
        (reply) => reply.simple("OK"),
        (reply) => reply.error("ERR no"),
        (reply) => reply.double("1.5")
      ),
      fc.integer().map((value): Tell => (reply) => reply.integer(value)),
      fc.uint8Array().map((value): Tell => (reply) => reply.bulk(value)),
      items.map((all): Tell => (reply) => {
        reply.array(all.length)
        for (const tell of all) tell(reply)
      }),
      pairs.map((all): Tell => (reply) => {
        reply.map(all.length)
        for (const tell of all.flat()) tell(reply)
      }),
      pairs.map((all): Tell => (reply) => {
        reply.pairs(all.length)
        for (const pair of all) {
          reply.pair()
          for (const tell of pair) tell(reply)
        }
      })
    )
  }
}).tell

/** The calls with which `tell` writes its reply. */
const callsOf = (tell: Tell): ReadonlyArray<string> => {
  const calls: Array<string> = []
  const reply = new Proxy({} as Reply, {
    get: (_, name) => (...given: ReadonlyArray<unknown>) =>
      void calls.push(`${String(name)} ${given.map(String).join()}`)
  })
  tell(reply)
  return calls
}

describe("the replies of a transaction", () => {
  itHolds("are decoded as they were written, however many of them are deferred", [
    fc.array(tells),
    fc.constantFrom(0, 10, 100, Infinity)
  ], ([all, gatheredBytes]) => {
    const writer = new ReplyEncoder()
    const late: Array<DeferredReply> = []
    writer.transaction(all.length, gatheredBytes, late)
    for (const tell of all) tell(writer)
    const answer = writer.take()
    assert.isAtMost(late.length, gatheredBytes === Infinity ? 0 : Infinity)
    const answers = new ReplyDecoder(answer, late)
    for (const tell of all) {
      const replayed = callsOf((reply) => {
        const item = answers.take()
        if (item === undefined) Steps.finish(answers.rest(reply))
        else EncodedReply.writeTo(item, reply)
      })
      assert.deepStrictEqual(replayed, callsOf(tell))
    }
  })
})
