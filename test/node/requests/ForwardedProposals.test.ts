import { expect, it } from "@effect/vitest"
import { ForwardedProposals } from "../../../src/node/requests/ForwardedProposals.js"

it("a forwarded proposal is taken once", () => {
  const [forwarded, proposal] = [new ForwardedProposals(), Uint8Array.of(1)]
  forwarded.add("n2", [proposal])
  expect([forwarded.takeAll(), forwarded.takeAll()]).toEqual([[{ from: "n2", proposal }], []])
})
