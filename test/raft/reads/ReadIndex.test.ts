import { assert, describe, it } from "@effect/vitest"
import type { Configuration } from "../../../src/raft/Configuration.ts"
import type { State } from "../../../src/raft/State.ts"
import {
  accepted,
  actionsOf,
  append,
  applied,
  apply,
  becameFollower,
  command,
  elected,
  follower,
  hardState,
  heartbeat,
  heartbeatResponse,
  id,
  leader,
  leaderKnown,
  members,
  node,
  noop,
  notLeader,
  observe,
  persist,
  persisted,
  preVoteRequest,
  propose,
  read,
  readIndexGranted,
  readIndexRefused,
  readIndexRequest,
  receive,
  reply,
  run,
  send,
  sendAll,
  tick
} from "../Fixtures.ts"

const equal = assert.deepStrictEqual

const readable = (ref: number, index: number) => reply(ref, { _tag: "Readable", index })

describe("a leader's read", () => {
  it("begins a heartbeat round, and is answered when a majority has responded", () => {
    const [state, actions] = run(leader(), read(7))
    equal(actions, sendAll(heartbeat(1, 1, 1)))
    equal(actionsOf(state, receive("n2", heartbeatResponse(1, 1, 1))), [readable(7, 1)])
  })

  it("is confirmed by any response to a message of that round or a later one", () => {
    const state = run(leader(), read(7), propose(8))[0]
    equal(actionsOf(state, receive("n3", accepted(1, 2, 1))), [readable(7, 1)])
    const later = run(state, tick(2))[0]
    equal(actionsOf(later, receive("n3", heartbeatResponse(1, 2, 2))), [readable(7, 1)])
  })

  it("is not confirmed by a response to an earlier round", () => {
    const [state, actions] = run(
      leader(),
      tick(2), // round 1
      read(7), // round 2
      receive("n2", heartbeatResponse(1, 1, 1)),
      receive("n3", heartbeatResponse(1, 1, 1))
    )
    equal(actions, [])
    equal(actionsOf(state, receive("n3", heartbeatResponse(1, 2, 1))), [readable(7, 1)])
  })

  it("waits for the next round if one is in progress, together with all later reads", () => {
    const [state, actions] = run(leader(), read(7), read(8), read(9))
    equal(actions, [])
    const [next, answered] = run(state, receive("n2", heartbeatResponse(1, 1, 1)))
    equal(answered, [readable(7, 1), send("n2", heartbeat(1, 2, 1))])
    equal(actionsOf(next, receive("n2", heartbeatResponse(1, 2, 1))), [
      readable(8, 1),
      readable(9, 1)
    ])
  })

  it("is confirmed by a later heartbeat if its own is lost", () => {
    const [state, actions] = run(leader(), read(7), read(8), tick(2))
    equal(actions, sendAll(heartbeat(1, 2, 1)))
    equal(actionsOf(state, receive("n2", heartbeatResponse(1, 2, 1))), [
      readable(7, 1),
      readable(8, 1)
    ])
  })

  it("counts each follower once, and ignores responses to rounds that have not begun", () => {
    const five = leader({ voters: ["n1", "n2", "n3", "n4", "n5"] })
    const answer = receive("n2", heartbeatResponse(1, 1, 1))
    const beyond = receive("n3", heartbeatResponse(1, 99, 1))
    const [state, actions] = run(five, read(7), answer, answer, beyond)
    equal(actions, [])
    equal(actionsOf(state, receive("n3", heartbeatResponse(1, 1, 1))), [readable(7, 1)])
  })

  it("returns the commit index at its arrival, not a later one", () => {
    const [state] = run(leader(), read(7), propose(8), persisted(3), receive("n2", accepted(1, 2)))
    equal(actionsOf(state, receive("n2", heartbeatResponse(1, 1, 2))), [readable(7, 1)])
  })

  it("waits until all entries that were committed at its arrival are applied", () => {
    const [state, actions] = run(
      leader(),
      propose(8),
      persisted(3),
      receive("n2", accepted(1, 2)),
      read(7),
      receive("n2", heartbeatResponse(1, 1, 2))
    )
    equal(actions, [])
    equal(actionsOf(state, applied(2)), [
      reply(8, { _tag: "Committed", index: 2 }),
      readable(7, 2)
    ])
  })

  it("waits for the no-op of the term, because the commit index may lag behind before", () => {
    const start = elected({ term: 1, log: [1, 1] }) // term 2, no-op at 3, commit index 0
    const [state, actions] = run(start, read(7), receive("n2", heartbeatResponse(2, 1, 3)))
    equal(actions, [])
    const [committed] = run(state, persisted(2), receive("n2", accepted(2, 3)))
    equal(actionsOf(committed, applied(2)), [])
    equal(actionsOf(committed, applied(3)), [readable(7, 3)])
  })

  it("is refused if the leader steps down before a majority has responded", () => {
    equal(actionsOf(leader(), read(7), receive("n2", append(2, id(0, 0)))), [
      persist(3, { hardState: hardState(2), truncateFrom: undefined }),
      reply(7, notLeader()),
      becameFollower(2, "n2 is in term 2"),
      leaderKnown(2, "n2")
    ])
  })

  it("is answered at once by the only voter", () => {
    equal(actionsOf(leader({ voters: ["n1"] }), read(7)), [readable(7, 1)])
  })
})

describe("a follower's read", () => {
  const asked = (): State => run(follower({ log: [1] }), read(7))[0]

  it("is sent to the leader as a read index request", () => {
    equal(actionsOf(follower(), read(7)), [send("n2", readIndexRequest(1, 7))])
  })

  it("is answered when the follower has applied the read index", () => {
    equal(actionsOf(asked(), receive("n2", readIndexGranted(1, 7, 0))), [readable(7, 0)])
    const [state, actions] = run(asked(), receive("n2", readIndexGranted(1, 7, 1)))
    equal(actions, [])
    equal(actionsOf(state, receive("n2", heartbeat(1, 1, 1)), applied(1)), [readable(7, 1)])
  })

  it("is answered only once", () => {
    const grant = receive("n2", readIndexGranted(1, 7, 0))
    equal(actionsOf(asked(), grant, grant), [])
    equal(actionsOf(asked(), grant, receive("n2", readIndexRefused(1, 7))), [])
  })

  it("is refused if no leader is known", () => {
    equal(actionsOf(node(), read(7)), [reply(7, notLeader())])
  })

  it("is refused if the leader refuses it", () => {
    equal(actionsOf(asked(), receive("n2", readIndexRefused(1, 7))), [reply(7, notLeader("n2"))])
  })

  it("is refused after an election timeout without a response", () => {
    const start = run(asked(), tick(4), receive("n2", heartbeat(1, 1)), read(8), tick(5))[0]
    const [state, actions] = run(start, tick(1))
    equal(actions, [reply(7, notLeader("n2"))])
    equal(actionsOf(state, receive("n2", heartbeat(1, 2)), tick(4)), [reply(8, notLeader("n2"))])
    equal(actionsOf(state, receive("n2", readIndexGranted(1, 7, 0))), [])
  })

  it("is refused if there is another leader", () => {
    equal(actionsOf(asked(), receive("n3", append(2, id(1, 1)))), [
      persist(1, { hardState: hardState(2) }),
      reply(7, notLeader()),
      becameFollower(2, "n3 is in term 2"),
      leaderKnown(2, "n3")
    ])
  })

  it("is refused when the follower starts a pre-vote, even if the read index was granted", () => {
    const campaign = [
      observe({ _tag: "BecamePreCandidate", term: 1 }),
      ...sendAll(preVoteRequest(1, id(1, 1)))
    ]
    const start = run(follower({ log: [1] }), tick(9), read(7))[0]
    equal(actionsOf(start, tick(6)), [reply(7, notLeader()), ...campaign])
    const waiting = run(start, receive("n2", readIndexGranted(1, 7, 5)))[0]
    equal(actionsOf(waiting, tick(6)), [reply(7, notLeader()), ...campaign])
  })

  it("is still answered without a leader if the read index is committed on the follower", () => {
    const [state, actions] = run(
      follower({ log: [1] }),
      receive("n2", heartbeat(1, 1, 1)),
      tick(9),
      read(7),
      receive("n2", readIndexGranted(1, 7, 1)),
      tick(6)
    )
    equal(actions, [
      observe({ _tag: "BecamePreCandidate", term: 1 }),
      ...sendAll(preVoteRequest(1, id(1, 1)))
    ])
    equal(actionsOf(state, applied(1)), [readable(7, 1)])
  })

  const FIVE = { voters: ["n1", "n2", "n3", "n4", "n5"] }

  it("is confirmed at once if that follower and the leader are a majority", () => {
    equal(actionsOf(leader(), receive("n2", readIndexRequest(1, 4))), [
      send("n2", readIndexGranted(1, 4, 1))
    ])
  })

  it.each<[string, Partial<Configuration>]>([
    ["there are five voters", FIVE],
    ["it is a learner", { voters: ["n1", "n3", "n4"], learners: ["n2"] }],
    ["it is not among the outgoing voters", { outgoing: ["n1", "n3", "n4"] }],
    ["the leader is no voter", { voters: ["n2", "n3", "n4"] }]
  ])("waits for a round if %s", (_, change) => {
    const start = leader(FIVE)
    const configuration = members(9, ["n1", "n2", "n3"], change)
    const [state] = run({ ...start, configuration }, receive("n2", readIndexRequest(1, 4)))
    equal([state.reads.length, state.round], [1, 1])
  })

  it("is otherwise confirmed by the leader like the leader's own reads", () => {
    const answers = ["n3", "n4"].map((voter) => receive(voter, heartbeatResponse(1, 1, 1)))
    equal(actionsOf(leader(FIVE), receive("n2", readIndexRequest(1, 4)), ...answers), [
      send("n2", readIndexGranted(1, 4, 1))
    ])
  })

  it("is refused by a node that is not the leader", () => {
    equal(actionsOf(follower(), receive("n3", readIndexRequest(1, 4))), [
      send("n3", readIndexRefused(1, 4))
    ])
  })

  it("is refused by a leader that steps down before a majority has responded", () => {
    const start = run(leader(FIVE), receive("n2", readIndexRequest(1, 4)))[0]
    equal(actionsOf(start, receive("n3", append(2, id(0, 0)))), [
      persist(3, { hardState: hardState(2) }),
      send("n2", readIndexRefused(2, 4)),
      becameFollower(2, "n3 is in term 2"),
      leaderKnown(2, "n3")
    ])
  })
})

describe("a confirmed read that waits for an entry", () => {
  it("is refused if the leader that confirmed it is deposed, because the entry may be lost", () => {
    const start = run(
      elected({ term: 1, log: [1] }),
      read(7),
      receive("n2", heartbeatResponse(2, 1, 1)) // confirmed at 2, which no other node has
    )[0]
    const [state, actions] = run(
      start,
      receive("n3", append(3, id(0, 0), [command(1, 1), noop(3, 2)], 2))
    )
    equal(actions, [
      persist(3, { hardState: hardState(3), truncateFrom: 2, append: [noop(3, 2)] }),
      reply(7, notLeader()),
      becameFollower(3, "n3 is in term 3"),
      leaderKnown(3, "n3"),
      observe({ _tag: "Truncated", from: 2, to: 2 }),
      apply(command(1, 1))
    ])
    equal(actionsOf(state, persisted(3), applied(1)), [apply(noop(3, 2))])
  })
})
