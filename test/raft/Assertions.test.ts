import { assert, describe, it } from "@effect/vitest"
import * as Assertions from "../../src/raft/Assertions.ts"
import type { State } from "../../src/raft/State.ts"
import { follower, heartbeat, id, persist, receive } from "./Fixtures.ts"

/** Entries 1 to 3 of 5 are committed and applied. */
const before = follower({ term: 2, vote: "n2", log: [1, 1, 1, 2, 2], commit: 3 })
const { log, snapshots } = before

describe("a step of the core is refused", () => {
  it.each<[string, Partial<State>]>([
    ["the term has gone back", { term: 1 }],
    ["the vote has changed", { vote: "n3" }],
    ["the commit index has gone back", { commit: 2 }],
    ["the applied index has gone back", { applied: 2 }],
    ["a committed entry is cut off", { log: log.truncate(3) }],
    ["an entry beyond the log counts as durable", { stable: 6 }],
    ["an entry is applied that is not committed", { applying: 4 }],
    ["an entry is applied that is not durable", { stable: 2 }],
    ["a snapshot covers an entry", {
      snapshots: { ...snapshots, latest: { ...snapshots.latest, id: id(2, 4) } }
    }],
    ["an entry is removed that no snapshot covers", { log: log.compact(2) }]
  ])("if %s", (breach, change) => {
    assert.include(Assertions.breachOf(before, { ...before, ...change }, []), breach)
  })

  it("if it replaces a committed entry, but not another one", () => {
    const from = (truncateFrom: number) =>
      Assertions.breachOf(before, before, [persist(1, { truncateFrom })])
    assert.deepStrictEqual([from(3), from(4)], ["a committed entry is cut off", undefined])
  })

  it("if it replaces a committed entry after a compaction, but not another one", () => {
    const compact = { _tag: "Compact", seq: 1, snapshot: snapshots.latest, upTo: log.base } as const
    const from = (truncateFrom: number) =>
      Assertions.breachOf(before, before, [compact, persist(2, { truncateFrom })])
    assert.deepStrictEqual([from(3), from(4)], ["a committed entry is cut off", undefined])
  })

  it("with a report of the event and the state", () => {
    assert.throws(
      () => Assertions.step({ ...before, commit: 6 }, receive("n2", heartbeat(2, 1))),
      Assertions.AssertionFailure,
      /^n1 has stopped.*cut off.*\nevent: Heartbeat of n2\nbefore: Follower in term 2.*committed 6.*\nafter: /
    )
  })
})
