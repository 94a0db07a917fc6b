/**
 * Logs are synced once a second if the members have agreed to it. A node that has lost its power
 * may then lack entries that it has acknowledged, and its vote is conditional until it has caught
 * up.
 */
import { assert, describe, it } from "@effect/vitest"
import type { Configuration } from "../../../src/raft/Configuration.ts"
import * as Configurations from "../../../src/raft/Configuration.ts"
import * as Raft from "../../../src/raft/Raft.ts"
import type { State } from "../../../src/raft/State.ts"
import {
  accepted,
  actionsOf,
  append,
  command,
  commands,
  configured,
  heartbeat,
  id,
  leader,
  node,
  observe,
  persisted,
  preVoteRequest,
  propose,
  receive,
  run,
  send,
  tick,
  voteRequest,
  voteResponse,
  waiting
} from "../Fixtures.ts"

const equal = assert.deepStrictEqual

/** A node that has lost its power. Its log had more entries. */
const incomplete = (...log: ReadonlyArray<number>): State => {
  const { config } = node({ process: 7 })
  return waiting(Raft.boot(config, {
    hardState: { term: 1, vote: undefined },
    entries: commands(1, ...log),
    mayLackEntries: true
  }))
}

const request = { _tag: "RejoinRequest", term: 1, process: 7, last: id(1, 2) } as const
const response = { _tag: "RejoinResponse", term: 1, process: 7, last: 4 } as const

describe("a node that may lack entries", () => {
  it("grants votes only on condition that all voters do", () => {
    const alone = run(incomplete(1, 1), tick(10))[0]
    const condition = { granted: true, isConditional: true } as const
    equal(actionsOf(alone, receive("n2", preVoteRequest(1, id(1, 2)))), [
      send("n2", { _tag: "PreVoteResponse", term: 1, campaignTerm: 2, ...condition })
    ])
    equal(actionsOf(alone, receive("n2", voteRequest(2, id(1, 2))), persisted(1)), [
      send("n2", { _tag: "VoteResponse", term: 2, ...condition })
    ])
  })

  it("asks the leader how much it must hold, until it knows that", () => {
    const start = incomplete(1, 1)
    const [asking, actions] = run(start, receive("n2", heartbeat(1, 3)))
    assert.deepInclude(actions, send("n2", request))
    const [answered] = run(asking, receive("n2", response))
    equal(answered.rejoining, { goal: id(1, 4) })
    const again = actionsOf(answered, receive("n2", heartbeat(1, 4)))
    equal(again.filter((each) => each._tag === "Send").length, 1)
  })

  it("ignores the answer to an earlier process", () => {
    const [state] = run(incomplete(1), receive("n2", { ...response, process: 6 }))
    equal(state.rejoining, { goal: undefined })
  })

  it("has its full vote when it holds all entries on its disk", () => {
    const start = run(incomplete(1, 1), receive("n2", response))[0]
    const entries = [command(1, 3), command(1, 4)]
    const [written] = run(start, receive("n2", append(1, id(1, 2), entries)))
    assert.isDefined(written.rejoining)
    const [whole, actions] = run(written, persisted(written.seq))
    assert.isUndefined(whole.rejoining)
    assert.deepInclude(actions, observe({ _tag: "Rejoined", term: 1 }))
  })

  it("asks again in the next term", () => {
    const start = run(incomplete(1, 1), receive("n2", response))[0]
    const [state, actions] = run(start, receive("n3", heartbeat(2, 9)), persisted(1))
    assert.deepInclude(actions.concat(actionsOf(state, receive("n3", heartbeat(2, 10)))), {
      ...send("n3", { ...request, term: 2 })
    })
  })
})

describe("a leader", () => {
  it("sends a follower again what it has lost", () => {
    const start = run(leader(), propose(1, 2))[0]
    const [held] = run(start, persisted(start.seq), receive("n2", accepted(1, 3)))
    equal(held.progress["n2"]!.match, 3)
    const [state, actions] = run(held, receive("n2", { ...request, last: id(1, 1) }))
    equal(state.progress["n2"]!.match, 0)
    equal(state.commit, held.commit)
    equal(actions.map((each) => each._tag === "Send" && each.message._tag), [
      "RejoinResponse",
      "Append"
    ])
  })

  it("says that entries may be lost if a majority of its votes are conditional", () => {
    const conditional = { ...voteResponse(2), isConditional: true as const }
    const start = run(incomplete(1), tick(15))[0]
    const promise = { _tag: "PreVoteResponse", term: 1, campaignTerm: 2, granted: true } as const
    const asked = run(
      start,
      receive("n2", { ...promise, isConditional: true }),
      receive("n3", promise)
    )[0]
    equal(asked.role, "Candidate")
    const [waitingForAll] = run(asked, persisted(asked.seq), receive("n2", conditional))
    equal(waitingForAll.role, "Candidate")
    const [elected, actions] = run(waitingForAll, receive("n3", voteResponse(2)))
    equal([elected.role, elected.rejoining], ["Leader", undefined])
    assert.deepInclude(actions, observe({ _tag: "MayHaveLostEntries", term: 2 }))
  })
})

describe("a write is synced later", () => {
  const relaxed = (index: number): Configuration => ({
    ...Configurations.bootstrap(["n1", "n2", "n3"]),
    index,
    featureLevel: 5,
    sync: "everysec"
  })
  const following = run(
    node({ term: 1 }),
    receive("n2", append(1, id(0, 0), [configured(1, relaxed(1))]))
  )

  it("if the members have agreed to it and it only adds entries", () => {
    const [state, [first]] = following
    assert.deepInclude(first, { _tag: "Persist" })
    assert.notProperty(first, "syncsLater")
    const [persist] = actionsOf(state, receive("n2", append(1, id(1, 1), [command(1, 2)])))
    assert.deepInclude(persist, { _tag: "Persist", syncsLater: true })
  })

  it("but not with a new term, a new configuration or a truncation", () => {
    const state = run(following[0], receive("n2", append(1, id(1, 1), [command(1, 2)])))[0]
    for (
      const message of [
        append(2, id(1, 2), [command(2, 3)]),
        append(1, id(1, 2), [configured(1, relaxed(3))])
      ]
    ) assert.notProperty(actionsOf(state, receive("n2", message))[0], "syncsLater")
    const later = run(state, receive("n3", heartbeat(2, 1)))[0]
    const [persist] = actionsOf(later, receive("n3", append(2, id(1, 1), [command(2, 2)])))
    assert.deepInclude(persist, { truncateFrom: 2 })
    assert.notProperty(persist, "syncsLater")
  })
})
