import { assert, describe, it } from "@effect/vitest"
import type { State } from "../../../src/raft/State.ts"
import { Backlog } from "../../../src/sim/cluster/Backlog.ts"

/** States of nodes with the given last index, applied index and received bytes of a snapshot. */
const nodes = (
  ...all: ReadonlyArray<readonly [last: number, applied: number, received?: number]>
) =>
  all.map(([last, applied, received]) => {
    const incoming = received === undefined ? undefined : { received }
    return { log: { last }, applied, snapshots: { incoming } } as unknown as State
  })

describe("the backlog of a cluster", () => {
  it("shrinks if it is smaller than ever before", () => {
    const backlog = new Backlog()
    assert.isTrue(backlog.shrinks(nodes([10, 0], [10, 4]), false))
    assert.isTrue(backlog.shrinks(nodes([10, 3], [10, 4]), false))
    assert.isFalse(backlog.shrinks(nodes([10, 3], [10, 4]), false))
  })

  it("is computed from the longest log, even for nodes that have fewer entries", () => {
    const backlog = new Backlog()
    assert.isTrue(backlog.shrinks(nodes([10, 10], [2, 2]), false))
    assert.isFalse(backlog.shrinks([...nodes([10, 10]), undefined], false))
  })

  it("shrinks with each received byte of a snapshot", () => {
    const backlog = new Backlog()
    assert.isTrue(backlog.shrinks(nodes([10, 4]), false))
    assert.isTrue(backlog.shrinks(nodes([10, 4, 1]), false))
    assert.isTrue(backlog.shrinks(nodes([10, 4, 1_000]), false))
    assert.isFalse(backlog.shrinks(nodes([10, 4, 1_000]), false))
    assert.isTrue(backlog.shrinks(nodes([10, 5]), false))
  })

  it("does not shrink if the log grows as fast as it is applied, unless that is allowed", () => {
    const backlog = new Backlog()
    assert.isTrue(backlog.shrinks(nodes([10, 5]), false))
    assert.isFalse(backlog.shrinks(nodes([20, 15]), false))
    assert.isTrue(backlog.shrinks(nodes([30, 25]), true))
    assert.isFalse(backlog.shrinks(nodes([30, 25]), true))
  })
})
