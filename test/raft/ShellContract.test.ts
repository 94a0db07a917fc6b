import { assert, describe, it } from "@effect/vitest"
import * as Assertions from "../../src/raft/Assertions.ts"
import type { Event } from "../../src/raft/Event.ts"
import type { State } from "../../src/raft/State.ts"
import { applied, follower, id, leader, persisted, propose, run, tick } from "./Fixtures.ts"

/** Entries 1 to 5 are committed. The shell has applied 1 to 3, and was asked to apply 4 and 5. */
const applying = (): State => {
  const state = follower({ log: [1, 1, 1, 1, 1], commit: 3 })
  return { ...state, commit: 5, applying: 5 }
}

/** The last of two writes is number 3, and only the first is durable. */
const writing = (): State => run(leader(), propose(7))[0]

const { snapshots: { latest } } = follower()
const snapshot = { ...latest, id: id(1, 3), sizeBytes: 10 }

const taking = (): State => {
  const state = applying()
  return { ...state, snapshots: { ...state.snapshots, taking: { id: id(1, 3), bytesSince: 0 } } }
}

describe("a shell keeps its contract", () => {
  it.each<[string, State, Event]>([
    ["applied a part of what it was given", applying(), applied(4)],
    ["applied all that it was given", applying(), applied(5)],
    ["applied what it has reported before", applying(), applied(3)],
    ["persisted the last write", writing(), persisted(3)],
    ["persisted what it has reported before", writing(), persisted(2)],
    ["taken the snapshot that was requested", taking(), { _tag: "SnapshotTaken", snapshot }],
    ["failed to take it", taking(), { _tag: "SnapshotNotTaken", id: id(1, 3) }],
    ["stored a chunk", applying(), { _tag: "ChunkStored", snapshot, offset: 4, upTo: 10 }],
    ["counted a tick", applying(), tick()],
    ["been paused", applying(), { _tag: "Tick", count: 0, heldUp: true }]
  ])("if it reports that it has %s", (_, state, event) => {
    assert.doesNotThrow(() => Assertions.step(state, event))
  })
})

describe("a shell breaks its contract", () => {
  it.each<[string, State, Event, RegExp]>([
    ["applied entries that it was not given", applying(), applied(6), /entry 6.*up to entry 5/],
    ["applied an entry that has no index", applying(), applied(Number.NaN), /entry NaN/],
    [
      "persisted a write that it was not given",
      writing(),
      persisted(4),
      /write 4 is durable.*last write is 3/
    ],
    ["persisted a write that has no number", writing(), persisted(0.5), /write 0.5/],
    [
      "taken a snapshot that nobody requested",
      applying(),
      { _tag: "SnapshotTaken", snapshot },
      /3/
    ],
    [
      "taken another snapshot than the requested one",
      taking(),
      { _tag: "SnapshotTaken", snapshot: { ...snapshot, id: id(1, 2) } },
      /up to entry 2.*up to entry 3/
    ],
    [
      "failed to take a snapshot that nobody requested",
      applying(),
      { _tag: "SnapshotNotTaken", id: id(1, 3) },
      /up to entry 3/
    ],
    [
      "stored more of a snapshot than there is",
      applying(),
      { _tag: "ChunkStored", snapshot, offset: 4, upTo: 11 },
      /bytes 4 to 11.*10 bytes/
    ],
    [
      "stored an empty chunk",
      applying(),
      { _tag: "ChunkStored", snapshot, offset: 4, upTo: 4 },
      /bytes 4 to 4/
    ],
    ["counted no tick", applying(), tick(0), /0 ticks/],
    ["counted a part of a tick", applying(), tick(1.5), /1.5 ticks/]
  ])("if it reports that it has %s", (_, state, event, message) => {
    assert.throws(() => Assertions.step(state, event), message)
  })
})
