/**
 * Pending membership changes (Memberships.ts). The core only records what it receives.
 */
import { assert, describe, it } from "@effect/vitest"
import type { CorePort } from "../../src/node/CorePort.ts"
import type { MembershipOutcome } from "../../src/node/Node.ts"
import { Memberships, PENDING_CHANGES } from "../../src/node/requests/Memberships.ts"
import type { Configuration } from "../../src/raft/Configuration.ts"
import * as Configurations from "../../src/raft/Configuration.ts"
import type { Event } from "../../src/raft/Event.ts"
import type { State } from "../../src/raft/State.ts"
import * as States from "../../src/raft/State.ts"
import type { MembershipRequest } from "../../src/wire/MembershipMessage.ts"
import type { OperatorMessage } from "../../src/wire/PeerMessage.ts"

const TIME_LIMIT = 10
const DEADLINE = 100

const three = Configurations.bootstrap(["n1", "n2", "n3"], { n1: "a:1", n2: "a:2", n3: "a:3" })
const n4 = { id: "n4", address: "a:4" }

const learning: Configuration = {
  ...three,
  index: 5,
  learners: ["n4"],
  addresses: { ...three.addresses, n4: "a:4" }
}

const follower: State = {
  ...States.boot(
    {
      id: "n1",
      bootstrap: three,
      electionTimeoutTicks: 30,
      heartbeatTicks: 5,
      seed: 1,
      limits: States.defaultLimits
    },
    States.nothing
  ),
  leader: "n2"
}

const leader: State = { ...follower, role: "Leader", leader: "n1" }

class Bench {
  readonly sent: Array<readonly [to: string, message: OperatorMessage]> = []
  readonly run: Array<Event> = []
  readonly told: Array<MembershipOutcome> = []
  readonly self = new Memberships(TIME_LIMIT)
  #nextRef = 100
  readonly core: CorePort = {
    step: (event) => void this.run.push(event),
    send: (to, message) => void this.sent.push([to, message]),
    newRef: () => this.#nextRef++
  }

  /** Adds n4, as request 1. */
  adds(expected?: number): this {
    const change = { add: [n4], remove: [], expected }
    this.self.add(1, change, (outcome) => void this.told.push(outcome), DEADLINE)
    return this
  }

  /** Removes n3, as request 1. */
  removes(): this {
    const change = { add: [], remove: ["n3"], expected: undefined }
    this.self.add(1, change, (outcome) => void this.told.push(outcome), DEADLINE)
    return this
  }

  turn(state: State, now = 0): this {
    this.self.turn({ ...state, now }, this.core)
    return this
  }

  /** The messages sent since the last call. */
  takeSent() {
    return this.sent.splice(0)
  }
}

const asked = (fields: Partial<MembershipRequest> = {}): MembershipRequest => ({
  _tag: "MembershipRequest",
  id: 1,
  add: [n4],
  remove: [],
  expected: 0,
  isRepeated: false,
  ...fields
})

describe("a membership change requested from a follower", () => {
  it("is sent to the leader with the index of the configuration that the node knows", () => {
    const bench = new Bench().adds().turn(follower)
    assert.deepStrictEqual(bench.takeSent(), [["n2", asked()]])
    assert.deepStrictEqual(bench.turn(follower, 1).takeSent(), [])
  })

  it("waits for a leader", () => {
    const bench = new Bench().adds().turn({ ...follower, leader: undefined })
    assert.deepStrictEqual(bench.takeSent(), [])
    assert.deepStrictEqual(bench.turn(follower).takeSent().length, 1)
  })

  it("is answered with the outcome that the leader reports", () => {
    const bench = new Bench().adds().turn(follower)
    bench.self.answered(1, { _tag: "MembershipChanged", index: 5 }, 3)
    bench.self.answered(1, { _tag: "MembershipChanged", index: 5 }, 4)
    assert.deepStrictEqual(bench.told, [{ _tag: "MembershipChanged", index: 5 }])
    assert.strictEqual(bench.self.pending, 0)
  })

  it("is sent again, marked as repeated, to a leader that does not respond or to a new one", () => {
    const again = asked({ isRepeated: true })
    const bench = new Bench().adds().turn(follower)
    bench.takeSent()
    assert.deepStrictEqual(bench.turn(follower, TIME_LIMIT - 1).takeSent(), [])
    assert.deepStrictEqual(bench.turn(follower, TIME_LIMIT).takeSent(), [["n2", again]])
    const next = { ...follower, leader: "n3" }
    assert.deepStrictEqual(bench.turn(next, TIME_LIMIT + 1).takeSent(), [["n3", again]])
  })

  it("is sent again as a first request if the node it was sent to was not the leader", () => {
    const bench = new Bench().adds().turn(follower)
    bench.takeSent()
    bench.self.answered(1, { _tag: "NotLeader" }, 3)
    assert.deepStrictEqual(bench.turn(follower, 3).takeSent(), [])
    assert.deepStrictEqual(bench.turn(follower, 4).takeSent(), [["n2", asked()]])
  })

  it("is sent again with a newer configuration index, unless the client has given one", () => {
    const refused = { _tag: "MembershipRefused", why: "NotExpected", index: 9 } as const
    const bench = new Bench().adds().turn(follower)
    bench.takeSent()
    bench.self.answered(1, refused, 3)
    assert.deepStrictEqual(bench.turn(follower, 4).takeSent(), [["n2", asked({ expected: 9 })]])
    const strict = new Bench().adds(0).turn(follower)
    strict.self.answered(1, refused, 3)
    assert.deepStrictEqual(strict.told, [{ _tag: "ChangeRefused", why: "NotExpected" }])
  })

  it("has an unknown outcome if it was repeated and the configuration has changed", () => {
    const bench = new Bench().adds().turn(follower).turn(follower, TIME_LIMIT)
    bench.self.answered(1, { _tag: "MembershipRefused", why: "NotExpected", index: 9 }, 12)
    assert.deepStrictEqual(bench.told, [{ _tag: "UnknownOutcome" }])
  })

  it("waits while the leader is not ready, or while the change in progress may be its own", () => {
    const underWay = { _tag: "MembershipRefused", why: "UnderWay", index: 5 } as const
    const fresh = new Bench().adds().turn(follower)
    fresh.self.answered(1, { ...underWay, why: "NotReady" }, 3)
    assert.deepStrictEqual(fresh.told, [])
    const first = new Bench().adds().turn(follower)
    first.self.answered(1, underWay, 3)
    assert.deepStrictEqual(first.told, [{ _tag: "ChangeRefused", why: "UnderWay" }])
    const again = new Bench().adds().turn(follower).turn(follower, TIME_LIMIT)
    again.self.answered(1, underWay, 12)
    assert.deepStrictEqual(again.told, [])
  })

  it("is refused at its deadline if it was never sent, else its outcome is unknown", () => {
    const waiting = new Bench().adds()
    waiting.self.expire(DEADLINE - 1)
    assert.deepStrictEqual(waiting.told, [])
    waiting.self.expire(DEADLINE)
    assert.deepStrictEqual(waiting.told, [{ _tag: "Refused", reason: "NoLeader" }])
    const sent = new Bench().adds().turn(follower)
    sent.self.expire(DEADLINE)
    assert.deepStrictEqual(sent.told, [{ _tag: "UnknownOutcome" }])
    const stopping = new Bench().adds()
    stopping.self.close()
    assert.deepStrictEqual(stopping.told, [{ _tag: "Refused", reason: "Stopping" }])
  })
})

describe("a leader that receives a membership change", () => {
  it("passes the change to its core once, and sends back the outcome", () => {
    const bench = new Bench()
    bench.self.requested("n2", asked(), leader, bench.core)
    bench.self.requested("n2", asked({ isRepeated: true }), leader, bench.core)
    assert.deepStrictEqual(bench.run, [
      { _tag: "ChangeMembership", ref: 100, add: [n4], remove: [], expected: 0 }
    ])
    const outcome = { _tag: "MembershipChanged", index: 5 } as const
    assert.isTrue(bench.self.decided(100, outcome, leader, bench.core))
    assert.deepStrictEqual(bench.takeSent(), [
      ["n2", { _tag: "MembershipResponse", id: 1, outcome }]
    ])
  })

  it("includes the index of its configuration in a refusal", () => {
    const bench = new Bench()
    bench.self.requested("n2", asked(), leader, bench.core)
    bench.self.decided(100, { _tag: "MembershipRefused", why: "UnderWay" }, leader, bench.core)
    assert.deepStrictEqual(bench.takeSent(), [["n2", {
      _tag: "MembershipResponse",
      id: 1,
      outcome: { _tag: "MembershipRefused", why: "UnderWay", index: 0 }
    }]])
  })

  it("reports a change that has already happened as done once it is committed", () => {
    const bench = new Bench()
    const state = { ...leader, configuration: learning, commit: 4 }
    bench.self.requested("n2", asked(), state, bench.core)
    assert.deepStrictEqual(bench.run, [])
    assert.deepStrictEqual(bench.turn(state).takeSent(), [])
    const outcome = { _tag: "MembershipChanged", index: 5 } as const
    assert.deepStrictEqual(bench.turn({ ...state, commit: 5 }).takeSent(), [
      ["n2", { _tag: "MembershipResponse", id: 1, outcome }]
    ])
  })

  it("reports an unknown outcome if it is deposed before that change is committed", () => {
    const bench = new Bench()
    const state = { ...leader, configuration: learning, commit: 4 }
    bench.self.requested("n2", asked(), state, bench.core)
    assert.deepStrictEqual(bench.turn({ ...state, role: "Follower" }).takeSent(), [
      ["n2", { _tag: "MembershipResponse", id: 1, outcome: { _tag: "Unknown" } }]
    ])
  })

  it("treats the removal of an unknown node as done only if the request is repeated", () => {
    const removal = asked({ add: [], remove: ["n9"] })
    const first = new Bench()
    first.self.requested("n2", removal, leader, first.core)
    assert.strictEqual(first.run.length, 1)
    const again = new Bench()
    again.self.requested("n2", { ...removal, isRepeated: true }, leader, again.core)
    assert.deepStrictEqual(again.run, [])
    assert.strictEqual(again.takeSent().length, 1)
  })

  it("passes its own changes to its core", () => {
    const bench = new Bench().removes().turn(leader)
    assert.deepStrictEqual(bench.run, [
      { _tag: "ChangeMembership", ref: 100, add: [], remove: ["n3"], expected: 0 }
    ])
    bench.turn(leader, TIME_LIMIT)
    assert.strictEqual(bench.run.length, 1)
    bench.self.decided(100, { _tag: "Unknown" }, follower, bench.core)
    assert.deepStrictEqual(bench.turn(follower, TIME_LIMIT + 1).takeSent(), [
      ["n2", asked({ add: [], remove: ["n3"], isRepeated: true })]
    ])
  })

  it("ignores outcomes of other kinds of requests", () => {
    const bench = new Bench()
    assert.isFalse(bench.self.decided(7, { _tag: "NotLeader", leader: "n2" }, leader, bench.core))
    assert.isTrue(
      bench.self.decided(7, { _tag: "MembershipChanged", index: 5 }, leader, bench.core)
    )
  })
})

it("a node refuses changes of members beyond its limit", () => {
  const { self, told } = new Bench()
  for (let ref = 0; ref <= PENDING_CHANGES; ref++) {
    self.add(ref, { add: [n4], remove: [], expected: 0 }, (each) => told.push(each), DEADLINE)
  }
  assert.deepStrictEqual(told, [{ _tag: "Refused", reason: "Overloaded" }])
})
