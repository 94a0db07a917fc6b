import { assert, describe, it } from "@effect/vitest"
import type { Event, Ref } from "../../../src/raft/Event.ts"
import * as Raft from "../../../src/raft/Raft.ts"
import * as LeaderLease from "../../../src/raft/reads/LeaderLease.ts"
import * as States from "../../../src/raft/State.ts"
import {
  accepted,
  actionsOf,
  append,
  change,
  elected,
  follower,
  heartbeat,
  heartbeatResponse,
  id,
  introduced,
  leader as unacquainted,
  lonely,
  node,
  persisted,
  preVoteResponse,
  propose,
  readIndexRequest,
  receive,
  reply,
  run,
  send,
  sendAll,
  tick,
  transfer,
  voteRequest,
  voteResponse
} from "../Fixtures.ts"

const equal = assert.deepStrictEqual

const leaseRead = (ref: Ref): Event => ({ _tag: "Read", ref, mode: "lease" })
const heldUp = (count: number): Event => ({ _tag: "Tick", count, heldUp: true })

/** For an election timeout of 10 ticks, with the default `clockDriftPercent`. */
const LENGTH_TICKS = 6

type Situation = Parameters<typeof unacquainted>[0]

/** n1 is the leader, and knows the election timeouts of all others. */
const leader = (situation?: Situation) =>
  run(unacquainted(situation), ...["n2", "n3", "n4", "n5"].map((peer) => introduced(peer)))[0]

/** n1 is the leader. n2 has just responded to its first heartbeat round. */
const leased = run(leader(), tick(2), receive("n2", heartbeatResponse(1, 1, 1)))[0]

const served = [reply(9, { _tag: "Readable", index: 1 })]
const asksAround = (round: number) => sendAll(heartbeat(1, round, 1))

/** After a fast round, only n2 is asked, which made the majority. */
const asksMajority = (round: number) => asksAround(round).slice(0, 1)

describe("a lease", () => {
  it("serves a read without contacting other nodes", () => {
    equal(actionsOf(leased, leaseRead(9)), served)
  })

  it("is neither used nor granted by a leader that is no voter", () => {
    const [joint] = run(leader({ voters: ["n1", "n2"] }), change(1, { remove: ["n1"] }))
    const [removed] = run(
      joint,
      persisted(joint.seq),
      receive("n2", accepted(1, 2)),
      tick(2),
      receive("n2", heartbeatResponse(1, 1, 2))
    )
    equal([removed.role, removed.configuration.index, removed.rounds], ["Leader", 3, []])
    equal(actionsOf(removed, leaseRead(9)), [send("n2", heartbeat(1, 2, 2))])
    const request = { _tag: "ReadLeaseRequest", term: 1, process: 0, askedAt: 1 } as const
    equal(actionsOf(removed, receive("n2", request)), [])
  })

  it("is not used for linearizable reads", () => {
    equal(actionsOf(leased, { _tag: "Read", ref: 9, mode: "linearizable" }), asksMajority(2))
  })

  it("ends by the leader's own ticks, after which a read needs a heartbeat round", () => {
    const late = (ticks: number) => run(leased, tick(ticks))[0]
    equal(actionsOf(late(LENGTH_TICKS - 1), leaseRead(9)), served)
    equal(actionsOf(late(LENGTH_TICKS), leaseRead(9)), asksAround(3))
  })

  it("begins when its heartbeat round was sent, no matter how late the response is", () => {
    const slow = run(leader(), tick(2), tick(5), receive("n2", heartbeatResponse(1, 1, 1)))[0]
    equal(actionsOf(slow, leaseRead(9)), served)
    equal(actionsOf(run(slow, tick(1))[0], leaseRead(9)), asksAround(3))
    const slower = run(leader(), tick(2), tick(6), receive("n2", heartbeatResponse(1, 1, 1)))[0]
    equal(actionsOf(slower, leaseRead(9)), asksAround(3))
  })

  it("needs responses of a majority", () => {
    const voters = ["n1", "n2", "n3", "n4", "n5"]
    const [one] = run(leader({ voters }), tick(2), receive("n2", heartbeatResponse(1, 1, 1)))
    assert.isFalse(LeaderLease.isHeld(one))
    assert.isTrue(LeaderLease.isHeld(run(one, receive("n3", heartbeatResponse(1, 1, 1)))[0]))
  })

  it("is limited by the shortest election timeout of the nodes that responded", () => {
    const answeredBy = (peer: string, ticks: number) =>
      run(
        unacquainted(),
        introduced(peer, ticks),
        tick(2),
        receive(peer, heartbeatResponse(1, 1, 1))
      )[0]
    assert.isTrue(LeaderLease.isHeld(run(answeredBy("n2", 8), tick(3))[0]))
    assert.isFalse(LeaderLease.isHeld(run(answeredBy("n2", 8), tick(4))[0]))
    // The lease is not longer than the leader's own timeout allows.
    equal(answeredBy("n2", 1_000).lease, answeredBy("n2", 10).lease)
  })

  it("does not exist if a node that responded has not reported its election timeout", () => {
    const older: Event = { _tag: "PeerIntroduced", peer: "n2", electionTimeoutTicks: undefined }
    for (const events of [[], [introduced("n2"), older]]) {
      const [state] = run(
        unacquainted(),
        ...events,
        introduced("n3"),
        tick(2),
        receive("n2", heartbeatResponse(1, 1, 1))
      )
      assert.isFalse(LeaderLease.isHeld(state))
      equal(actionsOf(state, leaseRead(9)), asksMajority(2))
    }
  })

  it("does not exist before the leader has committed an entry of its term", () => {
    const fresh = run(
      elected({ term: 1, log: [1] }),
      introduced("n2"),
      tick(2),
      receive("n2", heartbeatResponse(2, 1, 1))
    )[0]
    assert.isFalse(LeaderLease.isHeld(fresh))
    const ready = run(fresh, persisted(fresh.seq), receive("n2", accepted(2, 2, 1)))[0]
    assert.isTrue(LeaderLease.isHeld(ready))
  })

  it("lets a read wait until all committed entries are applied", () => {
    const ahead = run(leased, propose(1), persisted(3), receive("n2", accepted(1, 2, 1)))[0]
    const [waiting, nothing] = run(ahead, leaseRead(9))
    equal([nothing, waiting.confirmedReads], [[], [{ ref: 9, index: 2 }]])
  })

  it("ends for the rest of the term when the leader sends TimeoutNow", () => {
    const handingOver = run(leased, transfer(7, "n2"))[0]
    assert.isFalse(LeaderLease.isHeld(handingOver))
    const abandoned = run(
      handingOver,
      ...[2, 3, 4, 5, 6, 7].flatMap((round) => [
        tick(2),
        receive("n3", heartbeatResponse(1, round, 1))
      ])
    )[0]
    equal([abandoned.role, abandoned.transfer], ["Leader", undefined])
    assert.isFalse(LeaderLease.isHeld(abandoned))
  })

  it("continues while a transfer target is still catching up", () => {
    const behind = run(leased, propose(1), persisted(3), receive("n3", accepted(1, 2)))[0]
    const [bringing] = run(behind, transfer(7, "n2"))
    assert.isTrue(LeaderLease.isHeld(bringing))
    assert.isFalse(LeaderLease.isHeld(run(bringing, receive("n2", accepted(1, 2)))[0]))
  })

  it("ends if time may have passed that was not counted, until the next heartbeat round", () => {
    for (const count of [0, 1]) {
      const [away] = run(leased, tick(1), heldUp(count))
      assert.isFalse(LeaderLease.isHeld(away))
    }
    const unanswered = run(leader(), tick(2), heldUp(0))[0]
    const late = run(unanswered, receive("n2", heartbeatResponse(1, 1, 1)))[0]
    assert.isFalse(LeaderLease.isHeld(late))
    const again = run(late, tick(2), receive("n2", heartbeatResponse(1, 2, 1)))[0]
    assert.isTrue(LeaderLease.isHeld(again))
  })

  it("does not apply to a follower, which asks the leader for a read index", () => {
    equal(actionsOf(follower(), leaseRead(9)), [send("n2", readIndexRequest(1, 9))])
  })

  it("is always held by a single member after its first heartbeat", () => {
    const alone = leader({ voters: ["n1"] })
    equal(actionsOf(run(alone, tick(2))[0], leaseRead(9)), served)
  })
})

describe("the length of a lease", () => {
  const lengthOf = (electionTimeoutTicks: number, clockDriftPercent: number) =>
    LeaderLease.lengthTicks(electionTimeoutTicks, { ...States.defaultLimits, clockDriftPercent })

  it("is the election timeout minus the clock drift and one tick at either end", () => {
    equal([0, 25, 100].map((percent) => lengthOf(30, percent)), [28, 22, 13])
    equal([2, 3, 10].map((ticks) => lengthOf(ticks, 25)), [-1, 0, 6])
  })

  it("is shorter than the election timeout of the fastest clock", () => {
    for (let timeout = 2; timeout <= 200; timeout++) {
      for (const percent of [0, 1, 10, 25, 80]) {
        // Less than `lengthOf` ticks of the leader pass between a heartbeat and the last read, and
        // more than `timeout - 1` ticks of the voter between this heartbeat and a vote.
        assert.isAtMost(lengthOf(timeout, percent) * (100 + percent), (timeout - 1) * 100)
      }
    }
  })
})

describe("a voter, to protect leases,", () => {
  it("does not vote for an election timeout after its start", () => {
    const request = receive("n2", voteRequest(2, id(1, 1)))
    const restarted = node({ term: 1, log: [1] })
    equal(actionsOf(run(restarted, tick(9))[0], request), [send("n2", voteResponse(1, false))])
    const [state, actions] = run(lonely({ term: 1, log: [1] }), request)
    equal([state.vote, actions[0]?._tag], ["n2", "Persist"])
  })

  it("does not start an election for an election timeout after its start", () => {
    for (let seed = 1; seed <= 50; seed++) {
      const config = { ...leased.config, seed }
      const booted = Raft.boot(config, States.nothing)
      assert.isAtLeast(Raft.ticksUntilDue(booted), config.electionTimeoutTicks)
    }
  })

  it("keeps the promise of its previous process, even if that had a longer timeout", () => {
    const config = { ...leased.config, electionTimeoutTicks: 10, promisedTicks: 50 }
    const booted = Raft.boot(config, { ...States.nothing, hardState: { term: 1, vote: undefined } })
    const request = receive("n2", voteRequest(2, id(1, 1)))
    const [waiting, actions] = run(booted, ...Array.from({ length: 49 }, () => tick()))
    equal([waiting.role, actions], ["Follower", []])
    equal(actionsOf(waiting, request), [send("n2", voteResponse(1, false))])
    assert.strictEqual(run(waiting, tick())[0].role, "PreCandidate")
  })

  it("still rejects candidates after a response has moved it to a newer term", () => {
    const heard = follower({ log: [1], commit: 1 })
    const drawn = run(heard, tick(5), receive("n3", preVoteResponse(2, 2, false)), persisted(1))[0]
    equal([drawn.term, drawn.leader], [2, undefined])
    const request = receive("n3", voteRequest(2, id(1, 1)))
    equal(actionsOf(drawn, request), [send("n3", voteResponse(2, false))])
    equal(run(drawn, tick(5), request)[0].vote, "n3")
  })

  it("counts time during a pause by ticks, and rejects candidates until its timeout", () => {
    const heard = follower({ log: [1], commit: 1 })
    const request = receive("n3", voteRequest(2, id(1, 1)))
    equal(actionsOf(run(heard, heldUp(3))[0], request), [send("n3", voteResponse(1, false))])
    equal(run(heard, receive("n2", append(1, id(1, 1))), tick(10), request)[0].vote, "n3")
  })
})
