import { assert, describe } from "@effect/vitest"
import * as fc from "fast-check"
import * as Proposal from "../../src/wire/Proposal.ts"
import { itHolds } from "../Properties.ts"

const proposal = fc.record({
  client: fc.stringMatching(/^[0-9a-f]{16}$/),
  epoch: fc.maxSafeNat(),
  sequence: fc.maxSafeNat(),
  command: fc.option(fc.uint8Array(), { nil: undefined })
})

describe("a proposal", () => {
  itHolds(
    "is decoded to the original, where an empty command is not a skip",
    [proposal],
    ([written]) => {
      assert.deepStrictEqual(Proposal.decode(Proposal.encode(written)), written)
    }
  )

  itHolds("has the size of its command plus a constant overhead", [proposal], ([written]) => {
    const size = Proposal.OVERHEAD_BYTES + (written.command?.length ?? 0)
    assert.strictEqual(Proposal.encode(written).length, size)
  })

  itHolds("is either refused or encoded to the same bytes if it is decoded from random ones", [
    fc.uint8Array()
  ], ([bytes]) => {
    const read = Proposal.decode(bytes)
    if (read !== undefined) {
      const kept = { ...read, command: read.command && new Uint8Array(read.command) }
      assert.deepStrictEqual(Proposal.encode(kept), new Uint8Array(bytes).slice(0, bytes.length))
    }
  })
})
