import { describe, expect, it, vi } from "@effect/vitest"
import { Transfers } from "../../../src/node/requests/Transfers.js"
import { leader } from "../../raft/Fixtures.js"

describe("without a request, a leader", () => {
  it.each(["drain", "resign"] as const)("starts one transfer when it must %s", (method) => {
    const [transfers, state] = [new Transfers(), leader()]
    const core = { step: vi.fn<() => void>(), send: () => {}, newRef: () => 1 }
    transfers[method](state, core)
    transfers[method](state, core)
    transfers.turn(state, core)
    expect(core.step.mock.calls).toEqual([[{ _tag: "TransferLeadership", ref: 1 }]])
  })
})
