/** Rounds for reads that go only to the last majority (`Limits.narrowRoundTicks`). */
import { describe, expect, it } from "@effect/vitest"
import type { Event } from "../../../src/raft/Event.ts"
import * as HeartbeatRounds from "../../../src/raft/reads/HeartbeatRounds.ts"
import type { Limits, State } from "../../../src/raft/State.ts"
import { defaultLimits } from "../../../src/raft/State.ts"
import {
  accepted,
  actionsOf,
  heartbeatResponse,
  leader,
  persisted,
  propose,
  read,
  receive,
  reply,
  run,
  tick,
  transfer
} from "../Fixtures.ts"

const after = (state: State, ...events: ReadonlyArray<Event>) => run(state, ...events)[0]

const answer = (state: State, peer: string) =>
  receive(peer, heartbeatResponse(1, state.round, state.log.last))

const answered = (state: State, ...peers: ReadonlyArray<string>) =>
  after(state, ...peers.map((peer) => answer(state, peer)))

/** A leader with a heartbeat of 5 ticks, which has just begun a round for a read. */
const leading = (
  limits: Partial<Limits> = { narrowRoundTicks: 5 },
  voters = ["n1", "n2", "n3"]
) => {
  const state = leader({ limits: { ...defaultLimits, ...limits }, voters })
  return after({ ...state, config: { ...state.config, heartbeatTicks: 5 } }, read(1))
}

const asked = (state: State, event = read(9)) =>
  actionsOf(state, event).flatMap((action) =>
    action._tag === "Send" && action.message._tag === "Heartbeat" ? [action.to] : []
  )

describe("a round for reads", () => {
  it("goes to all followers if `narrowRoundTicks` is 0", () => {
    expect(asked(answered(leading({ narrowRoundTicks: 0 }), "n3", "n2"))).toEqual(["n2", "n3"])
  })

  it("goes only to the followers that made the last majority", () => {
    expect(asked(answered(leading(), "n3", "n2"))).toEqual(["n3"])
    const five = leading(undefined, ["n1", "n2", "n3", "n4", "n5"])
    expect(asked(answered(five, "n5", "n3", "n2"))).toEqual(["n3", "n5"])
  })

  it("goes to all followers after a slow round", () => {
    expect(asked(answered(after(leading(), tick()), "n3"))).toEqual(["n2", "n3"])
  })

  it("goes to all followers while the next heartbeat is further away than the limit", () => {
    const state = answered(leading({ narrowRoundTicks: 2 }), "n3")
    expect([asked(after(state, tick(2))), asked(after(state, tick(3)))])
      .toEqual([["n2", "n3"], ["n3"]])
  })

  it("goes to all followers while one of them lacks an entry", () => {
    const written = after(answered(leading(), "n3"), propose(2), receive("n3", accepted(1, 2)))
    expect([asked(written), asked(after(written, receive("n2", accepted(1, 2))))])
      .toEqual([["n2", "n3"], ["n3"]])
  })

  it("goes to all followers if the last majority is none any more", () => {
    const state = answered(leading(), "n3")
    const configuration = { ...state.configuration, voters: ["n1", "n2"] }
    expect(asked({ ...state, configuration })).toContain("n2")
  })

  it("is confirmed by the next heartbeat if its follower stalls, which is then left out", () => {
    const waiting = after(answered(leading(), "n3"), tick(3), read(2), tick())
    expect(asked(waiting, tick())).toEqual(["n2", "n3"])
    const beating = after(waiting, tick())
    expect(actionsOf(beating, answer(beating, "n2")))
      .toContainEqual(reply(2, { _tag: "Readable", index: 1 }))
    expect(asked(answered(beating, "n2"))).toEqual(["n2"])
  })
})

describe("a follower that a round has left out", () => {
  it("owes no answer to that round", () => {
    const state = after(answered(leading(), "n3", "n2"), read(2), tick(5), tick(6))
    // The narrow round began 11 ticks ago, and the heartbeat to all 6 ticks ago.
    expect([state.role, HeartbeatRounds.quorumLostAt(state) - state.now]).toEqual(["Leader", 5])
  })

  it("can be the successor of the leader", () => {
    const narrow = after(answered(leading(), "n3", "n2"), read(2))
    const written = after(answered(narrow, "n3"), propose(3))
    const state = after(written, persisted(written.seq), receive("n2", accepted(1, 2)), transfer(4))
    expect(state.transfer?.to).toBe("n2")
  })
})
