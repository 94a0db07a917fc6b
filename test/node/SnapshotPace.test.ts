import { describe, expect, it, vi } from "vitest"
import { SnapshotPace } from "../../src/node/SnapshotPace.ts"
import { defaultLimits } from "../../src/raft/State.ts"

const taking = () => {
  const [state, wake] = [{ usedBytes: 1_600, frozenBytes: 0 }, vi.fn<() => void>()]
  const pace = new SnapshotPace({ memory: () => state }, { ...defaultLimits, tailBytes: 10 }, wake)
  pace.begin()
  return { pace, state, wake }
}

describe("a snapshot", () => {
  it("is behind when replaced values take a sixteenth of the state and of what it wrote", () => {
    const { pace, state, wake } = taking()
    state.frozenBytes = 100
    expect(pace.isBehind()).toBe(false)
    state.frozenBytes = 110
    expect(pace.isBehind()).toBe(true)
    pace.advance(159)
    expect(wake).not.toHaveBeenCalled()
    pace.advance(1)
    pace.advance(1)
    expect(wake).toHaveBeenCalledOnce()
  })

  it.each([
    ["deleted", { usedBytes: 0, frozenBytes: 1_600 }],
    ["added", { usedBytes: 9_000 }]
  ])("is not behind because keys are %s", (_, change) => {
    const { pace, state } = taking()
    Object.assign(state, change)
    expect(pace.isBehind()).toBe(false)
  })

  it("holds nothing up when it has ended", () => {
    const { pace, state } = taking()
    state.frozenBytes = 9_000
    pace.advance(Infinity)
    expect(pace.isBehind()).toBe(false)
  })
})
