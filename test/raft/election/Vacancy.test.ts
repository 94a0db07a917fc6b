import { assert, describe, it } from "@effect/vitest"
import type { Action } from "../../../src/raft/Action.ts"
import type { Event } from "../../../src/raft/Event.ts"
import type { Message } from "../../../src/raft/Message.ts"
import * as Raft from "../../../src/raft/Raft.ts"
import type { State } from "../../../src/raft/State.ts"
import type { Situation } from "../Fixtures.ts"
import {
  actionsOf,
  heartbeat,
  heartbeatResponse,
  id,
  lonely,
  persisted,
  preVoteRequest,
  preVoteResponse,
  receive,
  refused,
  run,
  tick,
  unreachable,
  voteRequest,
  voteResponse,
  waived
} from "../Fixtures.ts"

const equal = assert.deepStrictEqual

const LAST = id(1, 2)
const FIVE = ["n1", "n2", "n3", "n4", "n5"]

/** A node that has run for an election timeout, and has then heard only a waiver of n2. */
const unbound = (situation: Situation = {}): State =>
  run(lonely({ term: 1, log: [1, 1], ...situation }), receive("n2", waived(heartbeat(1, 1))))[0]

const campaigning = (situation: Situation = {}): State => run(unbound(situation), refused("n2"))[0]

const sent = (actions: ReadonlyArray<Action>, tag: Message["_tag"]) =>
  actions.flatMap((action) => action._tag === "Send" && action.message._tag === tag ? [action] : [])

const asked = (state: State, ...events: Array<Event>) =>
  sent(actionsOf(state, ...events), "PreVoteRequest").map(({ to }) => to)

const grants = (state: State, rival: string, last = LAST): boolean => {
  const [answer] = sent(
    actionsOf(state, receive(rival, preVoteRequest(state.term, last))),
    "PreVoteResponse"
  )
  return answer?.message._tag === "PreVoteResponse" && answer.message.granted
}

describe("a follower whose leader refuses a connection", () => {
  it("begins its pre-vote at once if it owes no promise", () => {
    equal(asked(unbound(), refused("n2")), ["n2", "n3"])
  })

  it("votes at once", () => {
    equal(run(campaigning(), receive("n3", voteRequest(2, LAST)))[0].vote, "n3")
  })

  it.each<[string, State, Array<Event>]>([
    ["the connection is only closed", unbound(), [unreachable("n2")]],
    ["the refusal is of another peer", unbound(), [refused("n3")]],
    ["the leader has not waived", unbound(), [receive("n2", heartbeat(1, 2)), refused("n2")]],
    ["a waiver has only followed a promise", unbound(), [
      receive("n2", heartbeat(1, 2)),
      tick(9),
      receive("n2", waived(heartbeat(1, 3))),
      refused("n2")
    ]],
    ["it has promised, and entered a later term", unbound(), [
      receive("n2", heartbeat(1, 2)),
      refused("n2"),
      receive("n3", heartbeatResponse(2, 0, 0))
    ]],
    ["it has just started", unbound({ promisedTicks: 14 }), [refused("n2")]],
    ["it hears the leader again", campaigning(), [receive("n2", waived(heartbeat(1, 2)))]]
  ])("waits as usual if %s", (_, start, events) => {
    const [state] = run(start, ...events)
    equal(state.role, "Follower")
    assert.isFalse(grants(state, "n3", id(1, 9)))
    equal(run(state, receive("n3", voteRequest(3, LAST)))[0].vote, undefined)
  })

  it("begins when its last promise ends", () => {
    const events = [receive("n2", heartbeat(1, 2)), tick(7), receive("n2", waived(heartbeat(1, 3)))]
    const [state] = run(unbound(), ...events, refused("n2"))
    equal(Raft.ticksUntilDue(state), 3)
    equal(asked(state, tick(3)), ["n2", "n3"])
  })

  it("asks those that have not agreed again after a heartbeat interval", () => {
    const refusals = ["n4", "n5"].map((voter) => receive(voter, preVoteResponse(1, 2, false)))
    const events = [receive("n3", preVoteResponse(1, 2)), ...refusals, tick(2)]
    equal(asked(campaigning({ voters: FIVE }), ...events), ["n2", "n4", "n5"])
    equal(asked(campaigning(), tick(1)), [])
  })

  it("does not campaign if it is no voter, or its disk hangs", () => {
    equal(asked(unbound({ voters: ["n2", "n3"] }), refused("n2")), [])
    equal(
      asked({ ...unbound(), seq: 1, writes: [{ seq: 1, last: 0, since: 0 }] }, refused("n2")),
      []
    )
  })

  it("begins an ordinary pre-vote no later than after a closed connection", () => {
    const { electionDueAt } = run(unbound(), unreachable("n2"))[0]
    const [gaveWay] = run(campaigning(), receive("n3", preVoteRequest(1, id(1, 3))))
    equal([campaigning().electionDueAt, gaveWay.electionDueAt], [electionDueAt, electionDueAt])
  })
})

describe("a survivor that campaigns early", () => {
  it.each([
    ["n1", "n3", LAST, false],
    ["n3", "n1", LAST, true],
    ["n1", "n3", id(1, 3), true],
    ["n3", "n1", id(1, 1), false]
  ])("as %s, asked by %s with the log %o, grants: %s", (self, rival, last, isGranted) => {
    const state = campaigning({ id: self })
    equal(grants(state, rival, last), isGranted)
    const request = receive(rival, preVoteRequest(1, last))
    equal(asked(state, request), isGranted ? [] : [rival])
    equal(asked(state, request, tick(2)).length > 0, !isGranted)
  })

  it("tries again a heartbeat interval after a split vote", () => {
    const [candidate] = run(campaigning(), receive("n3", preVoteResponse(1, 2)))
    const [lost] = run(candidate, persisted(candidate.seq), receive("n3", voteResponse(2, false)))
    equal(lost.role, "Follower")
    equal(asked(lost, tick(2)), ["n2", "n3"])
  })

  it("has no rank after it has given way, or after an election timeout", () => {
    assert.isTrue(grants(run(campaigning(), receive("n3", preVoteRequest(1, id(1, 3))))[0], "n3"))
    assert.isTrue(grants(run(campaigning(), tick(10))[0], "n3"))
  })

  it("asks for no more pre-votes as a candidate, and gives way to none", () => {
    const [candidate] = run(campaigning(), receive("n3", preVoteResponse(1, 2)))
    equal(asked(candidate, tick(2)), [])
    equal(asked(candidate, receive("n3", preVoteRequest(2, LAST))), [])
    equal(run(candidate, receive("n3", preVoteRequest(2, id(1, 3))))[0].role, "Candidate")
  })

  it("does not count the leader as refusing if that has granted its pre-vote", () => {
    equal(run(campaigning(), receive("n2", preVoteResponse(1, 2)))[0].votes, {})
  })

  it("leaves the term to a candidate that has entered it first", () => {
    equal(asked(campaigning(), receive("n3", preVoteResponse(2, 2, false)), tick(2)), [])
  })
})

// Under `everysec`, n3 may have lost a committed entry in a power cut. Then only n2 has the entry.
describe("a conditional vote in a vacancy", () => {
  const conditional = (message: Message) => ({ ...message, isConditional: true }) as Message

  it("wins the pre-vote only when the dead leader is back and grants its own", () => {
    const [waiting] = run(campaigning(), receive("n3", conditional(preVoteResponse(1, 2))))
    equal(waiting.role, "PreCandidate")
    equal(run(waiting, receive("n2", preVoteResponse(1, 2)))[0].role, "Candidate")
  })

  it("wins the election only when the dead leader is back and grants its own", () => {
    // If n3 grants the pre-vote, n2 counts as refusing. If n2 grants it, the vote of n2 is open.
    for (const preVoter of ["n3", "n2"]) {
      const [candidate] = run(campaigning(), receive(preVoter, preVoteResponse(1, 2)))
      const vote = receive("n3", conditional(voteResponse(2)))
      const [waiting] = run(candidate, persisted(candidate.seq), vote)
      equal(waiting.role, "Candidate")
      equal(run(waiting, receive("n2", voteResponse(2)))[0].role, "Leader")
    }
  })
})
