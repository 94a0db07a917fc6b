/** The least election timeout has 10 ticks, and the heartbeat interval 2. */
import { describe, expect, it } from "@effect/vitest"
import type { Event } from "../../../src/raft/Event.ts"
import type { State } from "../../../src/raft/State.ts"
import {
  accepted,
  candidate,
  heartbeat,
  heartbeatResponse,
  id,
  leader,
  node,
  persisted,
  propose,
  receive,
  run,
  tick,
  voteRequest
} from "../Fixtures.ts"

describe("an election", () => {
  const extension = ({ electionDueAt, electionTimeout, now }: State) =>
    Math.max(0, electionDueAt - now - electionTimeout)
  const voter = (term: number) =>
    run(node(), tick(10), receive("n2", voteRequest(term, id(0, 0))))[0]

  it.each([[0, 2], [40, 20], [100, 90]])("gets %d more ticks after a sync of %d", (more, ticks) => {
    for (const state of [candidate(), voter(1)]) {
      expect(extension(run(state, tick(ticks), persisted(1))[0])).toBe(more)
    }
  })

  it.each([[0, 1], [20, 2], [100, 50]])("gets %d more ticks after %d failures", (more, term) => {
    expect([candidate({ term }), voter(term + 1)].map(extension)).toEqual([more, more])
  })

  it("gets no more time once its winner is known", () => {
    expect(extension(run(voter(1), tick(20), receive("n2", heartbeat(1, 1)), persisted(1))[0]))
      .toBe(0)
  })
})

describe("a leader whose disk hangs steps down", () => {
  /** The follower has received the entries up to `received`, and has stored those up to `stored`. */
  const has = (peer: string, { round }: State, received: number, stored: number) => [
    receive(peer, accepted(1, stored)),
    receive(peer, heartbeatResponse(1, round, received))
  ]

  it.each<[number, string, (state: State, ticks: number) => Array<Event>]>([
    [300, "waits for its disk, too", (state) => has("n3", state, 3, 1)],
    [
      70,
      "waits for its disk for 50 ticks",
      (state, ticks) => has("n3", state, 3, ticks > 50 ? 3 : 1)
    ],
    [30, "only waits for later entries", (state) => has("n3", state, 3, 2)],
    [30, "has not received the entries", (state) => has("n3", state, 1, 1)],
    [30, "is silent", () => []]
  ])("after %d ticks if one of two followers %s", (expected, _, events) => {
    let [state] = run(leader(), propose(7), propose(8))
    let ticks = 0
    for (; state.role === "Leader" && ticks < 1_000; ticks++) {
      state = run(state, ...has("n2", state, 3, 3), ...events(state, ticks), tick())[0]
    }
    expect(ticks).toBe(expected)
  })
})
