import { assert, describe, it } from "@effect/vitest"
import * as Progress from "../../../src/raft/replication/Progress.ts"
import * as DeepFreeze from "../DeepFreeze.ts"

const equal = assert.deepStrictEqual

/** Three appends in flight, of 10, 20 and 30 bytes. Their last entries are 4, 6 and 9. */
const streaming = (): Progress.Progress =>
  DeepFreeze.deepFreeze([[4, 10], [6, 20], [9, 30]].reduce(
    (progress, [last = 0, bytes = 0]) => Progress.sent(progress, last, bytes, 2, 0),
    Progress.replicate({ ...Progress.unknown(4), match: 3 }, 4)
  ))

describe("a follower without known progress", () => {
  it("is probed", () => {
    const { match, mode, next, paused } = Progress.unknown(7)
    equal([mode, match, next, paused], ["Probe", 0, 7, false])
  })

  it("is sent nothing more after a probe, which does not advance its next index", () => {
    const probed = Progress.sent(Progress.unknown(7), 9, 50, 4, 0)
    equal(probed, { ...Progress.unknown(7), paused: true, commitSent: 4 })
  })

  it("is replicated to without waiting after it has accepted a probe", () => {
    const { match, mode, next, paused } = Progress.accepted(
      Progress.sent(Progress.unknown(7), 9, 50, 4, 0),
      9
    )
    equal([mode, match, next, paused], ["Replicate", 9, 10, false])
  })
})

describe("a follower in mode Replicate", () => {
  it("has its next index after the last entry in flight", () => {
    const { inflight, inflightBytes, match, next } = streaming()
    equal([match, next, inflightBytes], [3, 10, 60])
    equal(inflight.map(({ last }) => last), [4, 6, 9])
  })

  it("does not advance after an empty append", () => {
    equal(Progress.sent(streaming(), 9, 0, 8, 0), { ...streaming(), commitSent: 8 })
  })

  it.each([
    [3, [4, 6, 9], 60],
    [4, [6, 9], 50],
    [5, [6, 9], 50],
    [6, [9], 30],
    [9, [], 0]
  ])(
    "has appends up to %d removed from its window when it accepts that index",
    (match, lasts, bytes) => {
      const after = Progress.accepted(streaming(), match)
      equal(after.inflight.map(({ last }) => last), lasts)
      equal([after.match, after.next, after.inflightBytes], [match, 10, bytes])
    }
  )

  it("keeps its match index after an older response", () => {
    const after = Progress.accepted(Progress.accepted(streaming(), 6), 4)
    equal([after.match, after.next], [6, 10])
  })

  it("can accept entries beyond those in flight", () => {
    const after = Progress.accepted(streaming(), 12)
    equal([after.match, after.next, after.inflight], [12, 13, []])
  })
})

describe("a follower that is probed again", () => {
  it("has an empty window, and must be sent the commit index again", () => {
    equal(Progress.probe(streaming(), 6), {
      ...streaming(),
      mode: "Probe",
      next: 6,
      inflight: [],
      inflightBytes: 0,
      commitSent: 0
    })
  })

  it("is never probed at or below its match index", () => {
    equal(Progress.probe(streaming(), 1).next, 4)
    equal(Progress.replicate(streaming(), 1).next, 4)
  })
})
