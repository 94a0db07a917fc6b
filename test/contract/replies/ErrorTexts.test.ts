import { expect, it } from "@effect/vitest"
import * as ErrorTexts from "../../../src/contract/replies/ErrorTexts.ts"

it("has the very texts that released clients compare", () => {
  const { DROPPED, LEASE_LOST, MALFORMED, NOT_UNDERSTOOD, OUT_OF_MEMORY, tooLarge } = ErrorTexts
  const texts = [DROPPED, LEASE_LOST, MALFORMED, NOT_UNDERSTOOD, OUT_OF_MEMORY]
  const tagged = [...texts, tooLarge("reply is longer", "1 byte"), "ERR syntax error"]
    .map((text) => `${ErrorTexts.tagOf(text)}: ${text}`)
  expect(tagged).toEqual([
    "Dropped: ERR the request was executed, but its reply needs more memory than this node has " +
    "for it, and was dropped. Ask for less at once",
    "LeaseLost: ERR the lease has ended, and the request was not carried out",
    "NotUnderstood: ERR the submitted command is malformed, or not one that a client may send. " +
    "Use connect() of the same version as the server",
    "NotUnderstood: ERR command not understood: it comes from a newer version. Upgrade every " +
    "node to that version",
    "OutOfMemory: OOM command not allowed when used memory > 'maxmemory'.",
    "TooLarge: ERR the reply is longer than 1 byte",
    "undefined: ERR syntax error"
  ])
})
