import { describe, expect, it, vi } from "@effect/vitest"
import { Transfers } from "../../../src/node/requests/Transfers.ts"
import { leader } from "../../raft/Fixtures.ts"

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

describe("a requested transfer", () => {
  it.each(["own", "remote"])("waits for the gate if the request is %s", (origin) => {
    const [transfers, state] = [new Transfers(), leader()]
    const core = { step: vi.fn<() => void>(), send: () => {}, newRef: () => 1 }
    transfers.gate.mayBegin = () => false
    if (origin === "own") transfers.add(1, "n2", () => {}, Infinity)
    else transfers.requested("n2", { _tag: "TransferRequest", id: 7, to: "n2" }, core)
    transfers.turn(state, core)
    expect(core.step).not.toHaveBeenCalled()
    transfers.gate.mayBegin = () => true
    transfers.turn(state, core)
    transfers.turn(state, core)
    expect(core.step.mock.calls).toEqual([[{ _tag: "TransferLeadership", ref: 1, to: "n2" }]])
  })
})
