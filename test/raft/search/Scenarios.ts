/** The situations that are searched. Without a departure, n1 becomes the leader at tick 10. */
import type { Event, NodeId } from "../../../src/raft/Event.ts"
import {
  change,
  dataArrived,
  heartbeatResponse,
  propose,
  read,
  receive,
  refused,
  transfer
} from "../Fixtures.ts"
import type { Scenario } from "./Search.ts"

const THREE = ["n1", "n2", "n3"]

/** Requests to n1, by tick. The clients of `readers` want a read lease all the time. */
const asking =
  (
    events: Readonly<Record<number, Event>>,
    readers: ReadonlyArray<NodeId> = []
  ): Scenario["requests"] =>
  (now) => [
    ...readers.map((id) => [id, { _tag: "WantReadLease", isWanted: true }] as const),
    ...events[now] === undefined ? [] : [["n1", events[now]] as const]
  ]

/** Adds a linearizable read at `reader` in each tick of a period. */
const reading =
  (
    reader: NodeId,
    [first, last]: readonly [number, number],
    requests: Scenario["requests"]
  ): Scenario["requests"] =>
  (now) => [
    ...requests(now),
    ...now >= first && now <= last ? [[reader, read(100 + now)] as const] : []
  ]

/** Adds data that arrives in each tick of a period, even on a link that is cut meanwhile. */
const arriving =
  (
    [from, to]: readonly [NodeId, NodeId],
    [first, last]: readonly [number, number],
    requests: Scenario["requests"]
  ): Scenario["requests"] =>
  (now) => [
    ...requests(now),
    ...now >= first && now <= last ? [[to, dataArrived(from)] as const] : []
  ]

const writeAt = (now: number): Record<number, Event> => now < 15 ? {} : { [now]: propose(now) }

export const scenarios = {
  "the first election": { voters: THREE, window: [9, 12], requests: asking({}) },
  "writes": {
    voters: THREE,
    window: [14, 17],
    requests: asking({ 15: propose(1), 17: propose(2), 24: propose(3) })
  },
  "a transfer": { voters: THREE, window: [14, 17], requests: asking({ 15: transfer(1, "n2") }) },
  "a third voter joins": {
    voters: ["n1", "n2"],
    spares: ["n3"],
    window: [15, 17],
    requests: asking({ 15: change(1, { add: ["n3"] }) })
  },
  "the leader is removed": {
    voters: THREE,
    window: [15, 16],
    requests: asking({ 15: change(1, { remove: ["n1"] }) })
  },
  // The last voter does not wait after a restart, because it knows of no other.
  "the leader leaves a single voter": {
    voters: ["n1", "n2"],
    window: [15, 17],
    requests: asking({ 15: change(1, { remove: ["n1"] }) }, ["n2"])
  },
  "writes with a read lease": {
    voters: THREE,
    window: [14, 16],
    requests: asking({ 15: propose(1), 19: propose(2), 23: propose(3), 29: propose(4) }, ["n3"])
  },
  "a first read lease after a write": {
    voters: THREE,
    window: [15, 17],
    requests: (now) => asking({ 15: propose(1), 21: propose(2) }, now < 16 ? [] : ["n3"])(now)
  },
  "a read lease among five": {
    voters: [...THREE, "n4", "n5"],
    window: [14, 14],
    requests: asking({}, ["n3"])
  },
  "the leader learns of a later term during a read lease": {
    voters: THREE,
    window: [14, 14],
    requests: asking({ 25: receive("n2", heartbeatResponse(2, 0, 0)) }, ["n3"])
  },
  "a transfer with a read lease": {
    voters: THREE,
    window: [14, 16],
    requests: asking({ 15: transfer(1, "n2") }, ["n3"])
  },
  "the holder of a read lease is removed": {
    voters: THREE,
    window: [14, 16],
    requests: asking({ 15: change(1, { remove: ["n3"] }), 18: propose(2) }, ["n3"])
  },
  "the leader is removed during a read lease": {
    voters: THREE,
    window: [14, 16],
    requests: asking({ 15: change(1, { remove: ["n1"] }) }, ["n3"])
  },
  "old data reaches a leader that reads": {
    voters: THREE,
    window: [14, 16],
    requests: arriving(["n2", "n1"], [14, 36], reading("n1", [34, 35], asking({ 15: propose(1) })))
  },
  "a long message reaches the holder of a read lease": {
    voters: THREE,
    window: [14, 16],
    requests: arriving(["n1", "n3"], [14, 36], asking({ 15: propose(1), 29: propose(2) }, ["n3"]))
  },
  // With waivers, n1 binds its followers until tick 14, so they are free from tick 24 on.
  "a follower reads while the leader waives": {
    voters: THREE,
    waives: true,
    window: [25, 26],
    requests: reading("n3", [25, 28], asking({ 25: propose(1) }))
  },
  "one of five reads while the leader waives": {
    voters: [...THREE, "n4", "n5"],
    waives: true,
    window: [26, 26],
    requests: reading("n3", [27, 27], asking({}))
  },
  "a follower reads while the voters change": {
    voters: THREE,
    waives: true,
    window: [25, 25],
    requests: reading("n3", [25, 27], asking({ 25: change(1, { remove: ["n3"] }) }))
  },
  "rounds of reads overlap while the leader is replaced": {
    voters: THREE,
    waives: true,
    slowTicks: [24, 26, 27],
    window: [26, 28],
    requests: (now) => [
      ...[26, 28].includes(now) ? [1, 2].map((at) => ["n1", read(now + at)] as const) : [],
      ...now === 27 ? [["n2", refused("n1")], ["n3", refused("n1")]] as const : []
    ]
  },
  "a lease read ends a waiver": {
    voters: THREE,
    waives: true,
    window: [25, 27],
    requests: asking({ 26: { _tag: "Read", ref: 1, mode: "lease" }, 27: propose(2) })
  },
  "a read lease ends a waiver": {
    voters: THREE,
    waives: true,
    window: [25, 26],
    requests: (now) => asking({ 27: propose(1) }, now < 25 ? [] : ["n3"])(now)
  },
  "refused followers learn of a later term during a lease": {
    voters: THREE,
    waives: true,
    window: [14, 14],
    requests: (now) =>
      now !== 15 ? [] : ([["n2", "n3"], ["n3", "n2"]] as const).flatMap(([id, other]) => [
        [id, refused("n1")] as const,
        [id, receive(other, heartbeatResponse(2, 0, 0))] as const
      ])
  },
  "a waiver follows a lease": {
    voters: THREE,
    waives: true,
    window: [14, 17],
    requests: asking({})
  },
  "writes that wait for each disk": {
    voters: THREE,
    limits: {},
    window: [14, 17],
    requests: asking({ 15: propose(1), 17: propose(2), 24: propose(3) })
  },
  "a follower runs ahead of its disk, up to the bound": {
    voters: THREE,
    hung: [14, "n3"],
    limits: { aheadBytes: 99, inflightAppends: 1, inflightBytes: 33, windowsBytes: 33 },
    window: [17, 20],
    requests: (now) => reading("n3", [18, 20], asking(now < 22 ? writeAt(now) : {}))(now)
  },
  "a follower answers in a term that it cannot store": {
    voters: THREE,
    hung: [0, "n3"],
    window: [12, 15],
    requests: reading("n3", [14, 15], asking({ 13: propose(1), 15: read(2), 26: read(3) }, ["n3"]))
  },
  "a follower cannot store the term of a successor": {
    voters: THREE,
    hung: [14, "n3"],
    window: [15, 18],
    requests: (now) => [
      ...reading("n3", [18, 19], asking({ 14: propose(1), 15: transfer(2, "n2") }))(now),
      ...now === 17 ? [["n2", propose(3)], ["n1", read(4)]] as const : []
    ]
  },
  "two of five answer in a term that they cannot store": {
    voters: [...THREE, "n4", "n5"],
    hung: [0, "n4", "n5"],
    window: [14, 14],
    requests: reading("n4", [15, 15], asking({ 14: propose(1) }))
  },
  "a transfer to a follower whose disk hangs": {
    voters: THREE,
    hung: [14, "n2"],
    window: [14, 17],
    requests: asking({ 15: transfer(1, "n2"), 28: propose(2) })
  },
  "a leader runs ahead of its disk": {
    voters: THREE,
    hung: [14, "n1"],
    window: [15, 17],
    requests: reading("n1", [16, 17], asking({ 15: propose(1), 16: propose(2) }))
  }
} satisfies Record<string, Scenario>
