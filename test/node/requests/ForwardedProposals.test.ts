import { expect, it } from "@effect/vitest"
import { ForwardedProposals } from "../../../src/node/requests/ForwardedProposals.ts"

it("a forwarded proposal is taken once", () => {
  const [forwarded, proposal] = [new ForwardedProposals(), Uint8Array.of(1)]
  forwarded.add("n2", [proposal], 7)
  expect([forwarded.take(), forwarded.take()]).toEqual([[{ from: "n2", proposal, at: 7 }], []])
})

it("forwarded proposals are refused beyond the limit, until the queue is emptied", () => {
  const forwarded = new ForwardedProposals(4)
  const add = (bytes: number) => forwarded.add("n2", [new Uint8Array(bytes)])
  expect([9, 1].map(add)).toEqual([true, false])
  forwarded.take()
  expect([2, 2, 1].map(add)).toEqual([true, true, false])
})
