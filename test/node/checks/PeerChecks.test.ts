import { describe, expect, it, vi } from "@effect/vitest"
import { PeerChecks } from "../../../src/node/checks/PeerChecks.ts"
import { FeatureLevels } from "../../../src/node/FeatureLevels.ts"
import type { State } from "../../../src/raft/State.ts"
import { realClock } from "../../Clocks.ts"
import { elected, follower, leader } from "../../raft/Fixtures.ts"

/** After its first peer check, which has the id 7. */
const checked = (state: State, hasDiverged = false) => {
  const [heard, confess, leaderPassed] = [1, 2, 3].map(() => vi.fn<() => void>())
  const sent: Array<object> = []
  const core = { step: () => {}, send: (_: string, it: object) => sent.push(it), newRef: () => 7 }
  const featureLevels = new FeatureLevels(11)
  featureLevels.introduced("n2", { featureLevel: 11, electionTimeoutMillis: 150 })
  const peerChecks = new PeerChecks({
    clock: realClock(),
    time: { heard },
    comparisons: { confess, heard: () => {}, standing: () => ({}) },
    applying: { hasDiverged, leaderPassed },
    featureLevels
  } as never)
  peerChecks.turn(state, core)
  const receive = (from: string, it: object) => peerChecks.receive(from, it as never, state, core)
  return { peerChecks, confess, heard, leaderPassed, receive, sent }
}

describe("a peer check", () => {
  it("tells the progress only of a leader that has committed an entry of its term", () => {
    const { leaderPassed, receive } = checked(follower())
    for (const state of [follower({ log: [1], commit: 1 }), elected(), leader()]) {
      receive("n2", checked(state).sent[0]!)
    }
    expect(leaderPassed!.mock.calls).toEqual([[{ applied: 1, commit: 1 }]])
  })

  it("takes the clocks only of members that answer this very peer check", () => {
    const { heard, receive } = checked(follower())
    for (const [from, id] of [["n9", 7], ["n2", 6], ["n3", 7]] as const) {
      receive(from, { _tag: "ClockReading", id, millis: 1 })
    }
    expect(heard!.mock.calls.map((call) => call.at(0))).toEqual(["n3"])
  })

  it.each([false, true])("raises the alarm if the node has diverged: %s", (hasDiverged) => {
    expect(checked(follower(), hasDiverged).confess).toHaveBeenCalledTimes(Number(hasDiverged))
  })
})

describe("a follower that is connected only to its leader", () => {
  const state = { ...follower(), leader: "n2" }

  it("misses the voters that the leader reaches, and no others", () => {
    const { peerChecks, receive, sent } = checked(state)
    const missingAfter = (from: string, ...members: Array<string>) => {
      receive(from, { _tag: "Connections", members })
      return peerChecks.missingVoters(state)
    }
    expect(sent).toContainEqual({ _tag: "Connections", members: ["n1", "n2"] })
    expect(missingAfter("n3", "n1")).toEqual(["n3"])
    expect(missingAfter("n2", "n1", "n2")).toEqual([])
    expect(missingAfter("n2", "n1", "n2", "n3", "learner")).toEqual(["n3"])
  })
})
