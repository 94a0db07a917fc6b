import { expect, it } from "vitest"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import * as EncodedReply from "../../../src/contract/replies/EncodedReply.ts"
import { WaiterOracle } from "../../../src/sim/types/WaiterOracle.ts"

it.each([
  ["reports a reader of new entries that gets an old item", "item 2", ["only-new-items"]],
  ["accepts an old item that SWAPDB has taken away and brought back", "item 1", []]
])("%s", (_, swapped, expected) => {
  const violated: Array<string> = []
  const oracle = new WaiterOracle({ violate: (invariant) => void violated.push(invariant) })
  oracle.acknowledged("item 1")
  oracle.swapped(swapped)
  const reply = EncodedReply.bulk(Command.words("item 1")[0]!)
  oracle.read(oracle.arrived(0, ["stream" as Key], false), reply)
  expect(violated).toEqual(expected)
})
