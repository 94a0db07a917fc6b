import { assert, describe, it } from "@effect/vitest"
import type { EntryId } from "../../src/raft/EntryId.ts"
import * as Raft from "../../src/raft/Raft.ts"
import {
  actionsOf,
  becameFollower,
  candidate,
  follower,
  hardState,
  id,
  leader,
  lonely,
  node,
  persist,
  persisted,
  preVoteRequest,
  preVoteResponse,
  receive,
  run,
  send,
  tick,
  TIMEOUT_TICKS,
  voteRequest,
  voteResponse
} from "./Fixtures.ts"

const equal = assert.deepStrictEqual

const five = ["n1", "n2", "n3", "n4", "n5"]

describe("a pre-vote", () => {
  it("is granted to a candidate with an up-to-date log if there is no leader", () => {
    const start = lonely({ term: 1, log: [1] })
    const [state, actions] = run(start, receive("n2", preVoteRequest(1, id(1, 1))))
    equal(actions, [send("n2", preVoteResponse(1, 2))])
    equal(state, start)
  })

  it("is granted to several candidates", () => {
    const [state] = run(lonely(), receive("n2", preVoteRequest(0, id(0, 0))))
    equal(actionsOf(state, receive("n3", preVoteRequest(0, id(0, 0)))), [
      send("n3", preVoteResponse(0, 1))
    ])
  })

  it("is granted for any later term, which the voter does not enter", () => {
    const [state, actions] = run(lonely({ term: 1 }), receive("n2", preVoteRequest(7, id(1, 1))))
    equal(actions, [send("n2", preVoteResponse(1, 8))])
    equal(state.term, 1)
  })

  it("is rejected within the shortest election timeout after a message of a leader", () => {
    const start = run(follower(), tick(9))[0]
    const ask = receive("n3", preVoteRequest(1, id(1, 5)))
    equal(actionsOf(start, ask), [send("n3", preVoteResponse(1, 2, false))])
    equal(actionsOf(start, tick(1), ask), [send("n3", preVoteResponse(1, 2))])
  })

  it("is rejected by a leader", () => {
    equal(actionsOf(leader(), receive("n3", preVoteRequest(1, id(9, 9)))), [
      send("n3", preVoteResponse(1, 2, false))
    ])
  })

  it("is rejected, with the voter's term, for a term that the voter has reached", () => {
    equal(actionsOf(lonely({ term: 5 }), receive("n2", preVoteRequest(3, id(9, 9)))), [
      send("n2", preVoteResponse(5, 4, false))
    ])
    equal(actionsOf(lonely({ term: 5 }), receive("n2", preVoteRequest(4, id(9, 9)))), [
      send("n2", preVoteResponse(5, 5, false))
    ])
  })
})

describe("a vote", () => {
  it("is granted to the first candidate that requests it, and restarts the election timer", () => {
    const start = run(lonely(), tick(4))[0]
    const [state, actions] = run(start, receive("n2", voteRequest(1, id(0, 0))), persisted(1))
    equal(actions, [send("n2", voteResponse(1))])
    equal(Raft.ticksUntilDue(state), TIMEOUT_TICKS)
  })

  it("is granted again only to the same candidate, even after a restart", () => {
    const voted = run(lonely(), receive("n2", voteRequest(1, id(0, 0))), persisted(1))[0]
    for (const state of [voted, lonely({ term: 1, vote: "n2" })]) {
      equal(actionsOf(state, receive("n2", voteRequest(1, id(0, 0)))), [
        send("n2", voteResponse(1))
      ])
      equal(actionsOf(state, receive("n3", voteRequest(1, id(0, 0)))), [
        send("n3", voteResponse(1, false))
      ])
    }
  })

  it("is granted once even if the candidate's name is empty or looks like a number", () => {
    for (const name of ["", "0"]) {
      const state = lonely({ term: 1, vote: name, voters: ["n1", "n2", name] })
      equal(actionsOf(state, receive("n2", voteRequest(1, id(0, 0)))), [
        send("n2", voteResponse(1, false))
      ])
    }
  })

  it("stays with the candidate itself after it has lost the election", () => {
    const lost = run(
      candidate({ voters: five }),
      persisted(1),
      ...["n2", "n3", "n4"].map((peer) => receive(peer, voteResponse(1, false)))
    )[0]
    equal([lost.role, lost.vote], ["Follower", "n1"])
    equal(actionsOf(lost, receive("n5", voteRequest(1, id(0, 0)))), [
      send("n5", voteResponse(1, false))
    ])
  })

  it.each<readonly [string, boolean, EntryId]>([
    ["the same log", true, id(2, 3)],
    ["a longer log", true, id(2, 4)],
    ["a shorter log that ends in a newer term", true, id(3, 1)],
    ["a shorter log", false, id(2, 2)],
    ["a longer log that ends in an older term", false, id(1, 9)],
    ["an empty log", false, id(0, 0)]
  ])("or pre-vote for a candidate with %s is granted: %s", (_, granted, last) => {
    const start = lonely({ term: 5, log: [1, 2, 2] })
    equal(actionsOf(start, receive("n2", preVoteRequest(5, last))), [
      send("n2", preVoteResponse(5, 6, granted))
    ])
    equal(actionsOf(start, receive("n2", voteRequest(6, last)), persisted(1)), [
      send("n2", voteResponse(6, granted))
    ])
  })

  it("does not restart the election timer if it is rejected", () => {
    const start = run(lonely({ term: 1, log: [1], vote: "n2" }), tick(4))[0]
    const refused = [voteRequest(1, id(1, 1)), voteRequest(2, id(0, 0))]
    for (const message of refused) {
      equal(Raft.ticksUntilDue(run(start, receive("n3", message))[0]), 1)
    }
  })

  it("is rejected, with the voter's term, for an older term", () => {
    equal(actionsOf(lonely({ term: 5 }), receive("n2", voteRequest(4, id(1, 9)))), [
      send("n2", voteResponse(5, false))
    ])
  })

  it("is rejected by a voter that has a leader, which does not enter the newer term", () => {
    for (const state of [run(follower(), tick(9))[0], leader(), node({ term: 1 })]) {
      const [after, actions] = run(state, receive("n3", voteRequest(7, id(6, 99))))
      equal(actions, [send("n3", voteResponse(1, false))])
      equal([after.term, after.role], [1, state.role])
    }
  })

  it("is rejected in a term that already has a leader", () => {
    const start = run(follower(), tick(10))[0]
    equal(actionsOf(start, receive("n3", voteRequest(1, id(0, 0)))), [
      send("n3", voteResponse(1, false))
    ])
  })

  it("ends the voter's own pre-vote in that term", () => {
    const start = run(node({ term: 1 }), tick(TIMEOUT_TICKS))[0]
    equal(actionsOf(start, receive("n2", voteRequest(1, id(0, 0)))), [
      persist(1, { hardState: hardState(1, "n2") }),
      becameFollower(1, "voted for n2")
    ])
  })

  it("turns a candidate of an older term into a follower", () => {
    const start = run(candidate(), persisted(1))[0]
    equal(actionsOf(start, receive("n2", voteRequest(2, id(0, 0)))), [
      persist(2, { hardState: hardState(2, "n2") }),
      becameFollower(2, "n2 is in term 2")
    ])
  })
})
