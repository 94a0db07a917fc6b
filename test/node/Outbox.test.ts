import { expect, it, vi } from "@effect/vitest"
import { Outbox } from "../../src/node/Outbox.ts"

it("sends each peer one payload for all messages of a turn", () => {
  const send = vi.fn<(peer: string) => void>()
  const outbox = new Outbox({ send } as never)
  for (const peer of ["n2", "n3", "n2"]) outbox.add(peer, { _tag: "ForwardRefused", reason: "Gap" })
  outbox.flush()
  expect(send.mock.calls.map(([peer]) => peer)).toEqual(["n2", "n3"])
})
