/** The election timeout has 10 ticks, and the bound on postponing 300. */
import { describe, expect, it } from "@effect/vitest"
import type { Event } from "../../../src/raft/Event.ts"
import { NEWEST } from "../../../src/raft/FeatureLevel.ts"
import { BULK_BYTES } from "../../../src/raft/Limits.ts"
import type { State } from "../../../src/raft/State.ts"
import {
  accepted,
  actionsOf,
  append,
  dataArrived,
  follower,
  heartbeat,
  heartbeatResponse,
  id,
  introduced,
  leader,
  members,
  observe,
  persisted,
  preVoteRequest,
  preVoteResponse,
  propose,
  read,
  readIndexGranted,
  readIndexRequest,
  receive,
  refused,
  rejected,
  reply,
  run,
  send,
  tick,
  transfer,
  unreachable
} from "../Fixtures.ts"

const receipt = receive("n2", heartbeatResponse(1, 0, 1))

/** For how many ticks `holds` stays true, if `events` happen before each tick. */
const ticksWhile = (
  state: State,
  holds: (state: State) => boolean,
  events: (state: State) => ReadonlyArray<Event>
) => {
  let ticks = 0
  for (; ticks < 1_000 && holds(state); ticks++) state = run(state, ...events(state), tick())[0]
  return ticks
}

describe("a leader whose round is not answered", () => {
  const [waiting] = run(leader(), introduced("n2"), propose(2), persisted(3), read(7))
  const ticksAsLeader = (state: State, ...events: Array<Event>) =>
    ticksWhile(state, ({ role }) => role === "Leader", () => events)
  const signs: Array<[string, Event]> = [["data", dataArrived("n2")], ["a receipt", receipt]]

  it.each(signs)("stays for 30 election timeouts while it gets %s", (_, sign) => {
    expect(ticksAsLeader(waiting, sign)).toBe(301)
  })

  it.each(signs)("confirms no read and gets no lease by %s", (_, sign) => {
    const [state, actions] = run(waiting, sign)
    expect([state.lease, state.reads, actions]).toEqual([waiting.lease, waiting.reads, []])
  })

  it("stays for an election timeout after new entries were acknowledged", () => {
    expect(ticksAsLeader(run(waiting, tick(8))[0], receive("n2", accepted(1, 2)))).toBe(11)
  })

  it("is not kept by the data of a minority", () => {
    const [state] = run(leader({ voters: ["n1", "n2", "n3", "n4", "n5"] }), read(7))
    expect(ticksAsLeader(state, dataArrived("n2"), dataArrived("stranger"))).toBe(11)
  })

  it.each<[string, Array<Event>]>([
    ["has lost its connection", [unreachable("n2"), dataArrived("n2")]],
    ["campaigns", [receive("n2", preVoteRequest(1, id(1, 1)))]]
  ])("does not wait for a follower that %s", (_, events) => {
    expect(ticksAsLeader(run(waiting, tick(10), receipt, ...events)[0])).toBe(1)
  })
})

describe("a follower to which a long message is arriving", () => {
  const part = dataArrived("n2")
  const [patient] = run(follower(), tick(9), part, tick(9), part)
  const ticksAsFollower = (state: State, ...events: Array<Event>) =>
    ticksWhile(state, ({ role }) => role === "Follower", () => events)

  it("sends a receipt that names no round", () => {
    expect(actionsOf(follower(), receive("n2", heartbeat(1, 5)), part))
      .toEqual([send("n2", heartbeatResponse(1, 0, 0))])
  })

  it("postpones its campaign by 30 election timeouts from the last whole message", () => {
    expect(ticksAsFollower(follower(), part)).toBe(ticksAsFollower(follower()) + 300)
  })

  it("does not extend its read lease", () => {
    expect(patient.readLease).toEqual(follower().readLease)
  })

  it("postpones nothing for another node than its leader", () => {
    expect(ticksAsFollower(follower(), dataArrived("n3"))).toBe(ticksAsFollower(follower()))
  })

  it("campaigns a heartbeat interval after it has lost the connection", () => {
    expect(ticksAsFollower(run(patient, unreachable("n2"))[0], part)).toBe(2)
  })

  it("refuses a pre-vote, but has made no promise", () => {
    const request = receive("n3", preVoteRequest(1, id(1, 1)))
    expect(actionsOf(patient, request)).toEqual([send("n3", preVoteResponse(1, 2, false))])
    expect(actionsOf(patient, refused("n2"), request)).toEqual([send("n3", preVoteResponse(1, 2))])
  })
})

describe("a follower that repeats overdue reads", () => {
  const alive = receive("n2", heartbeat(1, 1))
  const [asked] = run(follower({ repeatsReads: true }), read(7), read(8), tick(9), alive)
  const isWaiting = ({ forwardedReads }: State) => forwardedReads.length > 0

  it("asks again only for the latest one", () => {
    expect(actionsOf(asked, tick())).toEqual([send("n2", readIndexRequest(1, 8))])
  })

  it("serves the earlier reads with a late answer, but no later read", () => {
    expect(actionsOf(asked, tick(), read(9), receive("n2", readIndexGranted(1, 8, 0))))
      .toEqual([7, 8].map((ref) => reply(ref, { _tag: "Readable", index: 0 })))
  })

  it("gives up when the leader is silent, and after 30 election timeouts", () => {
    expect([[], [alive]].map((events) => asked.now + ticksWhile(asked, isWaiting, () => events)))
      .toEqual([20, 300])
  })
})

describe("a probe", () => {
  const answer = (round: number) => receive("n3", heartbeatResponse(1, round, 1))

  it("is not repeated for the heartbeats that were sent before it", () => {
    const [state] = run(leader(), unreachable("n3"), propose(2), tick(2), tick(2), tick(2))
    expect(actionsOf(state, answer(1))).toHaveLength(1)
    expect(actionsOf(state, answer(1), answer(2))).toEqual([])
    expect(actionsOf(state, answer(1), tick(2), answer(4))).toHaveLength(1)
  })

  it("still shows that a follower has lost entries when it is repeated", () => {
    const bootstrap = members(0, ["n1", "n2", "n3"], { featureLevel: NEWEST })
    const [state] = run(leader({ bootstrap }), unreachable("n3"), propose(2), tick(2), answer(1))
    expect(actionsOf(state, receive("n3", rejected(1, 1, id(0, 0), 1))))
      .toEqual([observe({ _tag: "FollowerWentBack", peer: "n3", acknowledged: 1 })])
  })

  it("carries no bulky entries", () => {
    const items = [{ ref: 1, bytes: new Uint8Array(BULK_BYTES) }]
    expect(actionsOf(leader(), unreachable("n3"), { _tag: "Propose", items }))
      .toContainEqual(send("n3", append(1, id(1, 1), [], 1)))
  })
})

describe("a transfer while data gets through", () => {
  const written = [propose(2), persisted(3)]
  const overtaken = [unreachable("n2"), ...written, receive("n3", accepted(1, 2))]

  it.each<[number, string, Array<Event>]>([
    [10, "fast", written],
    [30, "congested", [...written, tick(2), tick(3)]]
  ])("waits %d ticks for a target that stalls on a %s link", (ticks, _, before) => {
    const [begun] = run(leader(), ...before, transfer(7, "n2"), receipt)
    expect(ticksWhile(begun, (state) => state.transfer !== undefined, () => [dataArrived("n3")]))
      .toBe(ticks)
  })

  it.each<[number, string, Array<Event>]>([
    [300, "waits for the same entries as the majority", written],
    [100, "is behind the majority", overtaken],
    [300, "is behind a majority that is congested, too", [...overtaken, tick(2), tick(3)]],
    [19, "has the whole log and does not campaign", []]
  ])("ends after %d ticks if the target %s", (ticks, _, before) => {
    const [begun] = run(leader(), ...before, transfer(7, "n2"))
    const events = ({ round }: State) => [receive("n2", heartbeatResponse(1, round, 1)), receipt]
    expect(ticksWhile(begun, (state) => state.transfer !== undefined, events)).toBe(ticks)
  })

  it.each<[number, string, (round: number) => number]>([
    [10, "answers, but stores nothing", (round) => round],
    [10, "has never answered", () => 0],
    [300, "has stopped answering", () => 1]
  ])("ends after %d ticks if the target forwards writes and %s", (ticks, _, answered) => {
    const [begun] = run(leader(), ...written, tick(2), transfer(7, "n2"))
    const events = ({ round }: State) => [
      receive("n3", heartbeatResponse(1, round, 2)),
      receive("n2", accepted(1, 1, answered(round))),
      dataArrived("n2")
    ]
    expect(ticksWhile(begun, (state) => state.transfer !== undefined, events)).toBe(ticks)
  })
})
