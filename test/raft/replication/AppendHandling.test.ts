import { assert, describe, it } from "@effect/vitest"
import type { Entry } from "../../../src/raft/Entry.ts"
import {
  accepted,
  actionsOf,
  append,
  apply,
  becameFollower,
  candidate,
  command,
  commands,
  follower,
  hardState,
  heartbeat,
  heartbeatResponse,
  id,
  leader,
  leaderKnown,
  node,
  observe,
  persist,
  persisted,
  preVoteRequest,
  receive,
  rejected,
  run,
  send,
  sendAll,
  tick
} from "../Fixtures.ts"

const equal = assert.deepStrictEqual

describe("a follower that receives an append", () => {
  it("appends the entries to its log", () => {
    const entries = commands(3, 1, 1)
    const [state, actions] = run(
      follower({ log: [1, 1] }),
      receive("n2", append(1, id(1, 2), entries))
    )
    equal(actions, [persist(1, { append: entries })])
    equal(state.log.last, 4)
  })

  it("appends only entries that it does not have", () => {
    const [, actions] = run(
      follower({ log: [1, 1] }),
      receive("n2", append(1, id(1, 1), commands(2, 1, 1)))
    )
    equal(actions, [persist(1, { append: commands(3, 1) })])
  })

  it("reports the new leader once", () => {
    const [state, actions] = run(node({ term: 1 }), receive("n2", append(1, id(0, 0))))
    equal(actions, [leaderKnown(1, "n2"), send("n2", accepted(1, 0))])
    equal(actionsOf(state, receive("n2", append(1, id(0, 0)))), [send("n2", accepted(1, 0))])
  })

  it("enters the leader's term and clears its vote of the older one", () => {
    const start = node({ term: 1, vote: "n3", log: [1] })
    const [state, actions] = run(start, receive("n2", append(4, id(1, 1))))
    equal(actions, [persist(1, { hardState: hardState(4) }), leaderKnown(4, "n2")])
    equal([state.term, state.vote], [4, undefined])
  })

  it("keeps its vote if the term does not change", () => {
    const [state] = run(node({ term: 1, vote: "n3" }), receive("n2", append(1, id(0, 0))))
    equal(state.vote, "n3")
  })

  it("returns the heartbeat round, even in a rejection", () => {
    const start = follower({ log: [1] })
    equal(actionsOf(start, receive("n2", append(1, id(1, 1), [], 0, 7))), [
      send("n2", accepted(1, 1, 7))
    ])
    equal(actionsOf(start, receive("n2", append(1, id(1, 2), [], 0, 8))), [
      send("n2", rejected(1, 2, id(1, 1), 8))
    ])
  })

  it("acknowledges only entries that the append covers, even if its log is longer", () => {
    const start = follower({ term: 3, log: [1, 1, 2, 2] })
    equal(actionsOf(start, receive("n2", append(3, id(1, 1), commands(2, 1)))), [
      send("n2", accepted(3, 2))
    ])
  })

  it("remembers up to which index its log matches the leader's", () => {
    const start = run(follower(), receive("n2", append(1, id(0, 0), commands(1, 1, 1))))[0]
    const late = run(start, persisted(1), receive("n2", append(1, id(0, 0), commands(1, 1))))[0]
    equal(actionsOf(late, receive("n2", heartbeat(1, 1))), [
      send("n2", heartbeatResponse(1, 1, 2))
    ])
  })

  it("lowers that index if an append truncates its log", () => {
    const start = run(
      node({ term: 3 }),
      receive("n2", append(3, id(0, 0), commands(1, 1, 1, 1))),
      receive("n2", append(3, id(1, 1), commands(2, 2), 3))
    )[0]
    equal([start.verifiedTo, start.commit, start.log.last], [2, 2, 2])
  })

  it("ignores it if it is the leader of the same term", () => {
    equal(actionsOf(leader(), receive("n2", append(1, id(0, 0), commands(1, 1), 1))), [])
  })
})

describe("a follower rejects an append whose previous entry it does not have", () => {
  const refusal = (log: ReadonlyArray<number>, prev: ReturnType<typeof id>) =>
    actionsOf(
      follower({ term: 9, log }),
      receive("n2", append(9, prev, commands(prev.index + 1, 9)))
    )

  it("with its last entry as a hint if its log is shorter", () => {
    equal(refusal([1, 1], id(1, 5)), [send("n2", rejected(9, 5, id(1, 2)))])
    equal(refusal([], id(1, 5)), [send("n2", rejected(9, 5, id(0, 0)))])
  })

  it("with a hint before all entries of its term there if that is newer than the leader's", () => {
    equal(refusal([1, 4, 4, 4], id(2, 4)), [send("n2", rejected(9, 4, id(1, 1)))])
    equal(refusal([4, 4, 4, 4], id(2, 4)), [send("n2", rejected(9, 4, id(0, 0)))])
  })

  it("with the same index as a hint if its own term there is older than the leader's", () => {
    equal(refusal([1, 1, 2], id(5, 3)), [send("n2", rejected(9, 3, id(2, 3)))])
  })

  it("without changing its log", () => {
    const start = follower({ term: 9, log: [1, 4] })
    const [state] = run(start, receive("n2", append(9, id(2, 2), commands(3, 9), 5)))
    assert.strictEqual(state.log, start.log)
    equal([state.commit, state.verifiedTo], [start.commit, start.verifiedTo])
  })
})

describe("a follower truncates its log", () => {
  const start = () => follower({ term: 5, log: [1, 2, 2, 2], commit: 1 })
  const receiveFrom = (entries: ReadonlyArray<Entry>) =>
    run(start(), receive("n3", append(6, id(1, 1), entries)))

  it("from the first conflicting entry on", () => {
    const entries = [command(2, 2), ...commands(3, 3, 3)]
    const [state, actions] = receiveFrom(entries)
    equal(actions, [
      persist(1, { hardState: hardState(6), truncateFrom: 3, append: entries.slice(1) }),
      becameFollower(6, "n3 is in term 6"),
      leaderKnown(6, "n3"),
      observe({ _tag: "Truncated", from: 3, to: 4 })
    ])
    equal(state.log.last, 4)
  })

  it("but not for an append that only ends before its log does", () => {
    const [state, actions] = receiveFrom([command(2, 2)])
    equal(actions, [
      persist(1, { hardState: hardState(6) }),
      becameFollower(6, "n3 is in term 6"),
      leaderKnown(6, "n3")
    ])
    equal(state.log.last, 4)
  })
})

describe("a follower commits", () => {
  it("up to the leader's commit index, but only entries that match the leader's log", () => {
    // Entries 3 and 4 are from another leader, and the append does not cover them.
    const start = node({ term: 3, log: [1, 1, 2, 2] })
    const [state, actions] = run(start, receive("n2", append(3, id(1, 1), commands(2, 1), 4)))
    equal(actions, [
      leaderKnown(3, "n2"),
      send("n2", accepted(3, 2)),
      apply(command(1, 1), command(1, 2))
    ])
    equal(state.commit, 2)
    const [same, answer] = run(state, receive("n2", heartbeat(3, 1, 4)))
    equal([answer, same.commit], [[send("n2", heartbeatResponse(3, 1, 2))], 2])
  })

  it("up to the commit index of a heartbeat", () => {
    const [state, actions] = run(follower({ log: [1, 1] }), receive("n2", heartbeat(1, 1, 1)))
    equal(actions, [send("n2", heartbeatResponse(1, 1, 2)), apply(command(1, 1))])
    equal(state.commit, 1)
  })

  it("without ever lowering its commit index", () => {
    const start = follower({ log: [1, 1], commit: 2 })
    const late = [receive("n2", append(1, id(1, 2), [], 1)), receive("n2", heartbeat(1, 1, 1))]
    equal(run(start, ...late)[0].commit, 2)
  })

  it("nothing more under a new leader until its log is known to match that leader's", () => {
    const start = follower({ log: [1, 1, 1], commit: 1 })
    const [state, actions] = run(start, receive("n3", heartbeat(2, 1, 3)), persisted(1))
    equal(actions, [send("n3", heartbeatResponse(2, 1, 1))])
    equal(state.commit, 1)
  })

  it("recovered entries again after a restart, when it receives a commit index", () => {
    const start = node({ term: 1, log: [1, 1] })
    equal([start.commit, start.applied, start.verifiedTo], [0, 0, 0])
    const [state] = run(start, receive("n2", append(1, id(1, 2), [], 2)))
    equal(state.commit, 2)
  })
})

describe("a late append that begins before the commit index", () => {
  const start = () => follower({ log: [1, 1, 1], commit: 2 })

  it("is acknowledged up to the commit index, even if it ends before that", () => {
    equal(actionsOf(start(), receive("n2", append(1, id(0, 0), commands(1, 1)))), [
      send("n2", accepted(1, 2))
    ])
  })

  it("adds only the entries that the follower does not have", () => {
    equal(actionsOf(start(), receive("n2", append(1, id(0, 0), commands(1, 1, 1, 1, 1)))), [
      persist(1, { append: commands(4, 1) })
    ])
  })

  it("is rejected if it conflicts with committed entries", () => {
    const foreign = append(4, id(0, 0), commands(1, 1, 3, 3))
    const [state] = run(start(), receive("n3", foreign))
    equal(state.log.last, 3)
    equal(actionsOf(state, persisted(1)), [send("n3", rejected(4, 2, id(1, 2)))])
  })
})

describe("a message of a leader", () => {
  const words = [append(1, id(0, 0)), append(1, id(1, 7)), heartbeat(1, 1)]

  it.each(words)("restarts the election timer: $_tag %#", (message) => {
    const [state] = run(follower(), tick(9), receive("n2", message))
    const [waiting, nothing] = run(state, tick(14))
    equal(nothing, [])
    equal(actionsOf(waiting, tick(1)), [
      observe({ _tag: "BecamePreCandidate", term: 1 }),
      ...sendAll(preVoteRequest(1, id(0, 0)))
    ])
  })

  it("turns a candidate of the same term into a follower", () => {
    const start = run(candidate(), persisted(1))[0]
    equal(actionsOf(start, receive("n2", append(1, id(0, 0)))), [
      becameFollower(1, "n2 leads"),
      leaderKnown(1, "n2"),
      send("n2", accepted(1, 0))
    ])
    equal(actionsOf(start, receive("n2", heartbeat(1, 1))), [
      becameFollower(1, "n2 leads"),
      leaderKnown(1, "n2"),
      send("n2", heartbeatResponse(1, 1, 0))
    ])
  })

  it("is rejected with the newer term if the leader's term is older", () => {
    const start = node({ term: 3, log: [1, 2] })
    const [state, actions] = run(
      start,
      receive("n2", append(2, id(1, 1), commands(2, 1), 2, 7))
    )
    equal(actions, [send("n2", rejected(3, 1, id(1, 1), 0))])
    equal([state.log.last, state.commit, state.leader], [2, 0, undefined])
    equal(actionsOf(start, receive("n2", heartbeat(2, 7, 2))), [
      send("n2", heartbeatResponse(3, 0, 0))
    ])
  })

  it("is accepted from a node that is not in the follower's configuration yet", () => {
    const [state] = run(node(), receive("n9", append(1, id(0, 0), commands(1, 1))))
    equal([state.leader, state.log.last], ["n9", 1])
  })

  it("is ignored if it comes from the node itself", () => {
    equal(actionsOf(node(), receive("n1", append(1, id(0, 0), commands(1, 1)))), [])
  })
})
