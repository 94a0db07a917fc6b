/**
 * Snapshots in the core (thesis 5): when they are taken, how the log is compacted, how a leader
 * sends them, and how a follower installs them.
 */
import { assert, describe, it } from "@effect/vitest"
import type { Action, SendChunk } from "../../src/raft/Action.ts"
import * as Configurations from "../../src/raft/Configuration.ts"
import * as Entries from "../../src/raft/Entry.ts"
import type { Index } from "../../src/raft/EntryId.ts"
import type { Event, SnapshotHold } from "../../src/raft/Event.ts"
import type { Message } from "../../src/raft/Message.ts"
import * as Raft from "../../src/raft/Raft.ts"
import type { Snapshot } from "../../src/raft/snapshots/Snapshot.ts"
import * as Snapshots from "../../src/raft/snapshots/Snapshot.ts"
import * as SnapshotSending from "../../src/raft/snapshots/SnapshotSending.ts"
import type { State } from "../../src/raft/State.ts"
import * as States from "../../src/raft/State.ts"
import {
  accepted,
  actionsOf,
  append,
  applied,
  command,
  commands,
  follower,
  heartbeat,
  heartbeatResponse,
  id,
  leader,
  leaderKnown,
  node,
  observe,
  persisted,
  propose,
  receive,
  rejected,
  reply,
  run,
  send,
  tick,
  unreachable
} from "./Fixtures.ts"

const equal = assert.deepStrictEqual

const configuration = Configurations.bootstrap(["n1", "n2", "n3"])

const snapshot = (term: number, index: Index, sizeBytes = 10, checksum = 7): Snapshot => ({
  id: id(term, index),
  configuration,
  sizeBytes,
  checksum
})

const limits = {
  ...States.defaultLimits,
  snapshotEntries: 3,
  trailingEntries: 1,
  chunkBytes: 4,
  inflightChunkBytes: 8
}

const taken = (of: Snapshot): Event => ({ _tag: "SnapshotTaken", snapshot: of })

const take = (term: number, index: Index): Action => ({
  _tag: "TakeSnapshot",
  id: id(term, index),
  configuration
})

const want = (ref: number): Event => ({ _tag: "WantSnapshot", ref })

const chunk = (of: Snapshot, offset: number, bytes = 4, term = 1, round = 3): Message => ({
  _tag: "SnapshotChunk",
  term,
  round,
  snapshot: of,
  offset,
  bytes: new Uint8Array(bytes)
})

const progress = (of: Snapshot, offset: number, receivedBytes: number, term: number): Message => ({
  _tag: "SnapshotProgress",
  term,
  round: 0,
  id: of.id,
  offset,
  receivedBytes
})

/** A follower that has applied its three entries, and now requests a snapshot from its shell. */
const due = (): readonly [State, ReadonlyArray<Action>] =>
  run(
    follower({ log: [1, 1, 1], limits }),
    receive("n2", heartbeat(1, 1, 3)),
    applied(3)
  )

describe("a hold of snapshots", () => {
  const HOLD = { ticks: 3, logBytes: Infinity, isWantedAfter: false }
  const ENTRY_BYTES = Entries.sizeBytes(commands(1, 1)[0]!)

  const held = (hold: Partial<SnapshotHold>, log = [1, 1, 1], workBytes = 0) =>
    run(follower({ log, limits }), receive("n2", heartbeat(1, 1, log.length)), {
      _tag: "Applied",
      index: log.length,
      workBytes,
      hold: { ...HOLD, ...hold }
    })

  /** Applies one more entry. */
  const more = (state: State, hold?: Partial<SnapshotHold>) => {
    const index = state.applied + 1
    return run(
      state,
      receive("n2", append(1, id(1, index - 1), commands(index, 1), index)),
      persisted(state.seq + 1),
      { _tag: "Applied", index, hold: hold && { ...HOLD, ...hold } }
    )
  }

  /** The last entry of the next snapshot, if no time passes. */
  const endOf = ([state]: readonly [State, unknown]): Index =>
    state.snapshots.taking?.id.index ?? endOf(more(state))

  it("postpones a snapshot that is due, until its time is up", () => {
    const [state, actions] = held({})
    equal([actions, actionsOf(state, tick(2))], [[], []])
    equal(actionsOf(state, tick(3)), [take(1, 3)])
  })

  it("ends when the log has reached its size", () => {
    equal(held({ logBytes: 1 })[1], [take(1, 3)])
  })

  it("does not take the work of applying for bytes of the log, but has a limit for it", () => {
    equal(held({ logBytes: 1_000 }, [1, 1, 1], 1e9)[1], [])
    equal(held({ workBytes: 1e8 }, [1, 1, 1], 1e9)[1], [take(1, 3)])
  })

  it("counts its time from the last of several", () => {
    const [state] = more(run(held({})[0], tick(2))[0], {})
    equal([actionsOf(state, tick(2)), actionsOf(state, tick(3))], [[], [take(1, 4)]])
  })

  it("leaves its reserve to a later one, and is not shortened by one", () => {
    const whole = { logBytes: 9 * ENTRY_BYTES }
    const modest = { ...whole, reservedBytes: [0, 3 * ENTRY_BYTES] }
    equal(endOf(more(held(modest)[0], modest)), 6)
    equal(endOf(more(held(modest)[0], { logBytes: 1, reservedBytes: [3 * ENTRY_BYTES, 0] })), 9)
    equal(endOf(more(held(whole)[0], modest)), 9)
  })

  it("does not count the entries of a snapshot that was under way when it began", () => {
    const [state] = more(due()[0], { logBytes: 4 * ENTRY_BYTES })
    equal(endOf(run(state, taken(snapshot(1, 3)))), 7)
  })

  it("causes a snapshot at its end only if it says so", () => {
    equal(actionsOf(held({}, [1])[0], tick(3)), [])
    equal(actionsOf(held({ isWantedAfter: true }, [1])[0], tick(3)), [take(1, 1)])
    for (const [first, second] of [[true, false], [false, true]] as const) {
      const [state] = more(held({ isWantedAfter: first }, [1])[0], { isWantedAfter: second })
      equal(actionsOf(state, tick(3)), [take(1, 2)])
    }
  })

  it("postpones the retry of a failed snapshot, unless that is a repair", () => {
    const failed = (request: Event) =>
      run(
        held({ ticks: 12 }, [1])[0],
        request,
        { _tag: "SnapshotNotTaken", id: id(1, 1) },
        tick(10)
      )
    const [state, actions] = failed(want(7))
    equal([actions, Raft.ticksUntilDue(state), actionsOf(state, tick(2))], [[], 5, [take(1, 1)]])
    equal(failed({ _tag: "WantSnapshot", ref: 7, isRepair: true })[1], [take(1, 1)])
  })

  it("ends with a snapshot that was requested", () => {
    const [state, actions] = run(held({ isWantedAfter: true })[0], want(7))
    equal(actions, [take(1, 3)])
    assert.isUndefined(run(state, taken(snapshot(1, 3)))[0].snapshots.hold)
  })
})

describe("a snapshot", () => {
  it("is requested after a number of entries, one at a time", () => {
    const [state, actions] = due()
    equal(actions, [take(1, 3)])
    const more = run(
      state,
      receive("n2", append(1, id(1, 3), commands(4, 1), 4)),
      persisted(state.seq + 1)
    )
    equal(more[1].map(({ _tag }) => _tag), ["Send", "Apply"])
    equal(actionsOf(more[0], applied(4)), [])
  })

  it("is requested after a number of bytes, and at least the size of the last snapshot", () => {
    const few = { ...limits, snapshotEntries: 1_000, snapshotBytes: 60 }
    const state = follower({ log: [1, 1, 1, 1], limits: few })
    const [one, first] = run(state, receive("n2", heartbeat(1, 1, 2)), applied(2))
    equal(first, [take(1, 2)])
    const large = taken(snapshot(1, 2, 1_000))
    const [two] = run(one, large, receive("n2", heartbeat(1, 2, 4)))
    equal(actionsOf(two, applied(4)), [])
  })

  it("is requested sooner if the entries have taken much work to apply", () => {
    const few = { ...limits, snapshotEntries: 1_000, snapshotBytes: 1_000 }
    const state = follower({ log: [1, 1, 1, 1], limits: few })
    const [committed] = run(state, receive("n2", heartbeat(1, 1, 2)))
    const after = (workBytes: number) =>
      actionsOf(committed, { _tag: "Applied", index: 2, workBytes })
    equal(after(8_000), [])
    equal(after(16_000), [take(1, 2)])
  })

  it("compacts the log except for its trailing entries once it is durable", () => {
    const [state] = due()
    const latest = snapshot(1, 3)
    const [after, actions] = run(state, taken(latest))
    equal(actions, [
      { _tag: "Compact", seq: state.seq + 1, snapshot: latest, upTo: id(1, 2) },
      observe({ _tag: "Compacted", upTo: 2, snapshot: 3 })
    ])
    equal([after.log.base, after.log.last, after.snapshots.latest], [id(1, 2), 3, latest])
  })

  it("is retried after a failure, with a growing delay", () => {
    const [state] = due()
    const failed: Event = { _tag: "SnapshotNotTaken", id: id(1, 3) }
    const [once] = run(state, failed)
    const heard = receive("n2", heartbeat(1, 2, 3))
    equal(actionsOf(once, heard, tick(9)), [])
    const [again, actions] = run(once, heard, tick(10))
    equal(actions, [take(1, 3)])
    equal(actionsOf(again, failed, heard, tick(10), heard, tick(9)), [])
    equal(actionsOf(again, failed, heard, tick(10), heard, tick(10)), [take(1, 3)])
  })

  it("can be requested by the shell at any time, and answers all waiting requests", () => {
    const state = follower({ log: [1, 1], commit: 2 })
    const [waiting, actions] = run(state, want(1))
    equal(actions, [take(1, 2)])
    const answers = actionsOf(waiting, want(2), taken(snapshot(1, 2)))
    equal(answers.filter(({ _tag }) => _tag === "Reply"), [
      reply(1, { _tag: "SnapshotDurable", index: 2 }),
      reply(2, { _tag: "SnapshotDurable", index: 2 })
    ])
    const [done] = run(waiting, taken(snapshot(1, 2)))
    equal(actionsOf(done, want(3)), [reply(3, { _tag: "SnapshotDurable", index: 2 })])
    equal(actionsOf(waiting, { _tag: "SnapshotNotTaken", id: id(1, 2) }), [
      reply(1, { _tag: "SnapshotFailed" })
    ])
  })

  it("is taken again at the same index to repair its file", () => {
    const repair: Event = { _tag: "WantSnapshot", ref: 1, isRepair: true }
    equal(actionsOf(due()[0], taken(snapshot(1, 3)), repair), [take(1, 3)])
  })

  it("leaves no more than `trailingBytes` in the log, and nothing after a repair", () => {
    const baseAfter = (entries: number, isRepair?: true) => {
      const trailingBytes = entries * Entries.sizeBytes(command(1, 1))
      const state = follower({
        log: [1, 1, 1],
        commit: 3,
        limits: { ...States.defaultLimits, trailingBytes }
      })
      return run(state, { _tag: "WantSnapshot", ref: 1, isRepair }, taken(snapshot(1, 3)))[0].log
        .base
    }
    equal([baseAfter(1), baseAfter(2), baseAfter(2, true)], [id(1, 2), id(1, 1), id(1, 3)])
  })

  it("sets the commit index and the applied index of a node that starts", () => {
    const recovered = {
      hardState: { term: 3, vote: undefined },
      snapshot: snapshot(2, 5),
      base: id(2, 4),
      entries: commands(5, 2, 3)
    }
    const state = States.boot(node().config, recovered)
    equal([state.commit, state.applied, state.stable, state.verifiedTo], [5, 5, 6, 5])
    equal([state.log.base, state.log.last], [id(2, 4), 6])
  })
})

/** Has the leader of term 1 commit these entries with n2 and apply them. */
const grown = (
  leader: State,
  ...indexes: ReadonlyArray<Index>
): readonly [State, ReadonlyArray<Action>] => {
  const last = indexes.at(-1)!
  const [state] = run(leader, propose(...indexes))
  return run(state, persisted(state.seq), receive("n2", accepted(1, last)), applied(last))
}

/** A leader of term 1. Its snapshot covers entries up to 4, and its log begins after 3. */
const compacted = (of = limits, latest = snapshot(1, 4)): State => {
  const [due] = grown(run(leader({ log: [], limits: of }), unreachable("n3"))[0], 2, 3, 4)
  return run(due, taken(latest), persisted(due.seq + 1))[0]
}

/** The same leader after it has learned that n3 has none of its entries. */
const streaming = (): readonly [State, ReadonlyArray<Action>] =>
  run(compacted(), unreachable("n3"), receive("n3", heartbeatResponse(1, 0, 0)))

const sendChunk = (offset: number, lengthBytes: number, of = snapshot(1, 4)): SendChunk => ({
  _tag: "SendChunk",
  to: "n3",
  term: 1,
  round: 0,
  snapshot: of,
  offset,
  lengthBytes
})

describe("a leader that has compacted entries that a follower needs", () => {
  it("sends the first chunk of its snapshot and waits for the response", () => {
    const [state, actions] = streaming()
    equal(actions, [observe({ _tag: "Streaming", to: "n3", snapshot: 4 }), sendChunk(0, 4)])
    equal(state.progress["n3"]?.mode, "Snapshot")
    equal(actionsOf(state, receive("n3", heartbeatResponse(1, 0, 0))), [])
  })

  it("then fills its window, and sends more when chunks are stored", () => {
    const [state] = streaming()
    const [flowing, actions] = run(state, receive("n3", progress(snapshot(1, 4), 0, 4, 1)))
    equal(actions, [sendChunk(4, 4), sendChunk(8, 2)])
    equal(actionsOf(flowing, receive("n3", progress(snapshot(1, 4), 4, 8, 1))), [])
  })

  it("drops a chunk that the follower has received while the chunk was read", () => {
    const [state] = streaming()
    const of = snapshot(1, 4)
    const neededAfter = (message: Message) => {
      const [next] = run(state, receive("n3", message))
      return [0, 4].filter((offset) =>
        SnapshotSending.isNeeded(next, "n3", { offset, snapshot: of })
      )
    }
    equal(neededAfter(progress(of, 0, 4, 1)), [4])
    equal(neededAfter(accepted(1, 4)), [])
  })

  it("ignores what concerns another snapshot", () => {
    const [flowing] = run(streaming()[0], receive("n3", progress(snapshot(1, 4), 0, 4, 1)))
    const [older, larger] = [snapshot(1, 3), snapshot(1, 4, 99)]
    const events: Array<Event> = [
      receive("n3", progress(older, 4, 8, 1)),
      receive("n3", progress(larger, 4, 50, 1)),
      { _tag: "ChunkNotSent", to: "n3", snapshot: larger }
    ]
    for (const event of events) equal(run(flowing, event)[0].progress, flowing.progress)
    assert.isFalse(SnapshotSending.isNeeded(flowing, "n3", { offset: 4, snapshot: older }))
  })

  it("probes at once after a lost connection", () => {
    const alive = receive("n3", heartbeatResponse(1, 0, 0))
    equal(actionsOf(streaming()[0], unreachable("n3"), alive), [sendChunk(0, 4)])
  })

  it("continues at the follower's position", () => {
    const [state] = streaming()
    equal(actionsOf(state, receive("n3", progress(snapshot(1, 4), 0, 8, 1))), [sendChunk(8, 2)])
  })

  it("sends a lost chunk again, once", () => {
    const [state] = streaming()
    const of = snapshot(1, 4)
    const [flowing] = run(state, receive("n3", progress(of, 0, 4, 1)))
    const [back, actions] = run(flowing, receive("n3", progress(of, 8, 4, 1)))
    equal(actions, [sendChunk(4, 4)])
    equal(actionsOf(back, receive("n3", progress(of, 8, 4, 1))), [])
    equal(actionsOf(back, receive("n3", progress(of, 4, 8, 1))), [sendChunk(8, 2)])
  })

  it("probes again if the transfer has made no progress for an election timeout", () => {
    const [state] = streaming()
    const alive = (round: number): Event => receive("n3", heartbeatResponse(1, round, 0))
    const others = (round: number): Event => receive("n2", heartbeatResponse(1, round, 4))
    const [later] = run(state, tick(5), alive(1), others(1), tick(5), others(2))
    const actions = actionsOf(later, alive(2))
    equal(actions, [{ ...sendChunk(0, 4), round: 2 }])
  })

  it("sends log entries again as soon as the follower has the entry before them", () => {
    const [state] = streaming()
    const [going, actions] = run(state, receive("n3", accepted(1, 4)))
    equal(going.progress["n3"]?.mode, "Replicate")
    equal(actions, [send("n3", append(1, id(1, 4), [], 4, 0))])
    const [hint] = run(state, receive("n3", heartbeatResponse(1, 0, 4)))
    equal(hint.progress["n3"]?.mode, "Probe")
  })

  it("ignores late responses about log entries", () => {
    const [state] = streaming()
    equal(run(state, receive("n3", accepted(1, 1)))[0].progress["n3"]?.mode, "Snapshot")
    const late = rejected(1, 2, id(1, 1))
    equal(run(state, receive("n3", late))[0].progress["n3"]?.mode, "Snapshot")
  })

  it("starts over with a newer snapshot once that is durable", () => {
    const [sending] = run(streaming()[0], receive("n3", progress(snapshot(1, 4), 0, 4, 1)))
    const [due] = grown(sending, 5, 6, 7, 8, 9, 10)
    const newer = snapshot(1, 10, 20)
    const actions = actionsOf(due, taken(newer))
    equal(actions.filter(({ _tag }) => _tag === "SendChunk"), [sendChunk(0, 4, newer)])
  })

  it("pauses the transfer while it takes the next snapshot, and continues if that fails", () => {
    const [taking] = run(grown(streaming()[0], 5)[0], want(1))
    const stored = receive("n3", progress(snapshot(1, 4), 0, 4, 1))
    equal(actionsOf(taking, stored), [])
    const failed: Event = { _tag: "SnapshotNotTaken", id: id(1, 5) }
    equal(
      actionsOf(taking, stored, failed, receive("n3", heartbeatResponse(1, 0, 0))),
      [sendChunk(4, 4), sendChunk(8, 2)]
    )
  })

  it("waits before it retries if the shell cannot read the snapshot", () => {
    const [state] = streaming()
    const failed: Event = { _tag: "ChunkNotSent", to: "n3", snapshot: snapshot(1, 4) }
    const [waiting, actions] = run(state, failed)
    equal(actions, [])
    equal(actionsOf(waiting, receive("n3", heartbeatResponse(1, 0, 0))), [])
  })
})

/** Both followers respond to a heartbeat. n3 has the log up to `verifiedTo`. */
const answered = (verifiedTo: Index): ReadonlyArray<Event> => [
  tick(5),
  receive("n2", heartbeatResponse(1, 1, 4)),
  receive("n3", heartbeatResponse(1, 1, verifiedTo))
]

const takings = (actions: ReadonlyArray<Action>): ReadonlyArray<Action> =>
  actions.filter(({ _tag }) => _tag === "TakeSnapshot")

describe("a leader with a follower that is catching up", () => {
  const holds = (index: Index): Event => receive("n3", accepted(1, index))

  it("postpones its next snapshot until the log has grown by twice the usual limit", () => {
    const [state] = run(streaming()[0], ...answered(0))
    const [later, few] = grown(state, 5, 6, 7, 8, 9)
    equal(takings(few), [])
    equal(takings(grown(later, 10)[1]), [take(1, 10)])
  })

  it("postpones it further while the log is smaller than the snapshot that it sends", () => {
    const large = snapshot(1, 4, 8 * Entries.sizeBytes(command(1, 5)))
    const lost = [unreachable("n3"), receive("n3", heartbeatResponse(1, 0, 0))]
    const [state] = run(compacted(limits, large), ...lost, ...answered(0))
    const [later, few] = grown(state, 5, 6, 7, 8, 9, 10, 11)
    equal(takings(few), [])
    equal(takings(grown(later, 12)[1]), [take(1, 12)])
  })

  it("takes it once the follower needs none of the entries that would be compacted", () => {
    const [state] = run(streaming()[0], holds(4), ...answered(4))
    const [later, actions] = grown(state, 5, 6, 7)
    equal(takings(actions), [])
    equal(takings(actionsOf(later, holds(5), tick())), [])
    equal(takings(actionsOf(later, holds(6), tick())), [take(1, 7)])
  })

  it("considers the size of the trailing entries", () => {
    const trailingBytes = 2 * Entries.sizeBytes(command(1, 5)) - 1
    const state = compacted({ ...limits, trailingEntries: 2, trailingBytes })
    const [later] = grown(run(state, holds(4), ...answered(4))[0], 5, 6, 7)
    equal(takings(actionsOf(later, holds(5), tick())), [])
    equal(takings(actionsOf(later, holds(6), tick())), [take(1, 7)])
  })

  it("does not wait for a follower that has stopped responding", () => {
    const [state] = run(streaming()[0], ...answered(0))
    const silent = [tick(5), receive("n2", heartbeatResponse(1, 2, 4)), tick(5)]
    equal(takings(grown(run(state, ...silent)[0], 5, 6, 7)[1]), [take(1, 7)])
  })

  it("takes one at once if the shell requests it", () => {
    const [state] = grown(run(streaming()[0], ...answered(0))[0], 5, 6, 7)
    equal(actionsOf(state, want(1)), [take(1, 7)])
  })
})

/** A follower of n2 in term 1 that has applied two of its three entries. */
const behind = (): State => follower({ log: [1, 1, 1], commit: 2, limits })

const store = (of: Snapshot, offset: number, bytes = 4): Action => ({
  _tag: "StoreChunk",
  snapshot: of,
  offset,
  bytes: new Uint8Array(bytes)
})

const stored = (of: Snapshot, offset: number, upTo: number): Event => ({
  _tag: "ChunkStored",
  snapshot: of,
  offset,
  upTo
})

const received = (of: Snapshot): Event => ({ _tag: "SnapshotReceived", snapshot: of })

const told = (of: Snapshot, offset: number, receivedBytes: number): Action =>
  send("n2", { ...progress(of, offset, receivedBytes, 1), round: 3 } as Message)

describe("a follower that receives a snapshot", () => {
  const of = snapshot(1, 9)

  it("responds to a chunk after storing it, so that its disk sets the pace", () => {
    const [state, actions] = run(behind(), receive("n2", chunk(of, 0)))
    equal(actions, [store(of, 0)])
    equal(actionsOf(state, stored(of, 0, 4)), [told(of, 0, 4)])
  })

  it("treats a chunk as a sign of life of the leader", () => {
    const state = run(node({ term: 1 }), tick(14))[0]
    const [heard, actions] = run(state, receive("n2", chunk(of, 0)), tick(14))
    equal(actions, [])
    equal([heard.role, heard.leader], ["Follower", "n2"])
  })

  it("ignores repeated chunks and chunks after a gap, and reports its position", () => {
    const [state] = run(behind(), receive("n2", chunk(of, 0)), stored(of, 0, 4))
    equal(actionsOf(state, receive("n2", chunk(of, 0))), [told(of, 0, 4)])
    equal(actionsOf(state, receive("n2", chunk(of, 8, 2))), [told(of, 8, 4)])
    equal(actionsOf(behind(), receive("n2", chunk(of, 4))), [told(of, 4, 0)])
  })

  it("starts over if the leader sends a different snapshot of the same index", () => {
    const [state] = run(behind(), receive("n2", chunk(of, 0)))
    const other = snapshot(1, 9, 10, 8)
    equal(actionsOf(state, receive("n2", chunk(other, 4))), [told(other, 4, 0)])
    equal(actionsOf(state, receive("n2", chunk(other, 0))), [store(other, 0)])
  })

  it("replaces its log in one write, then accepts the snapshot and restores it", () => {
    const [state] = run(behind(), receive("n2", chunk(of, 0, 10)))
    const [installing, actions] = run(state, received(of))
    const { seq } = installing
    equal(actions, [
      { _tag: "InstallSnapshot", seq, snapshot: of },
      observe({ _tag: "Installed", snapshot: 9 })
    ])
    equal([installing.log.base, installing.log.last, installing.commit], [id(1, 9), 9, 9])
    const [durable, then] = run(installing, persisted(seq))
    equal(then, [
      send("n2", accepted(1, 9, 3)),
      { _tag: "RestoreSnapshot", snapshot: of }
    ])
    equal(actionsOf(durable, receive("n2", append(1, id(1, 9), commands(10, 1), 10))).length, 1)
    equal(run(durable, applied(9))[0].applied, 9)
  })

  it("keeps it when an older snapshot of its own becomes durable", () => {
    const [installed] = run(due()[0], receive("n2", chunk(of, 0, 10)), received(of))
    equal(run(installed, taken(snapshot(1, 3)))[0].snapshots.latest, of)
  })

  it("ignores pending writes of the old log when they become durable", () => {
    const conflict = append(1, id(1, 2), [command(1, 3), command(1, 4)], 2)
    const [state] = run(follower({ log: [1, 1], commit: 2, limits }), receive("n2", conflict))
    const [installing] = run(state, receive("n2", chunk(of, 0, 10)), received(of))
    equal(run(installing, persisted(installing.seq - 1))[0].stable, 2)
    equal(run(installing, persisted(installing.seq))[0].stable, 9)
  })

  it("accepts a snapshot that its log already covers without receiving it", () => {
    const [state, actions] = run(behind(), receive("n2", chunk(snapshot(1, 3), 0)))
    equal(actions, [
      send("n2", accepted(1, 3, 3)),
      { _tag: "Apply", entries: [command(1, 3)] }
    ])
    equal([state.commit, state.log.last, state.log.base.index], [3, 3, 0])
  })

  it("accepts a snapshot that is older than its state", () => {
    equal(actionsOf(behind(), receive("n2", chunk(snapshot(1, 1), 0))), [
      send("n2", accepted(1, 1, 3))
    ])
  })

  it("starts over after a failure to store it, with a growing delay", () => {
    const lost: Event = { _tag: "SnapshotNotReceived", snapshot: of }
    const timeout = tick(behind().config.electionTimeoutTicks)
    const [once] = run(behind(), receive("n2", chunk(of, 0)), lost)
    equal(actionsOf(once, receive("n2", chunk(of, 4))), [])
    const [later] = run(once, timeout)
    equal(actionsOf(later, receive("n2", chunk(of, 4))), [told(of, 4, 0)])

    const [twice] = run(later, receive("n2", chunk(of, 0)), lost, timeout)
    const [still, actions] = run(twice, receive("n2", chunk(of, 0)))
    equal(actions, [])
    equal(actionsOf(run(still, timeout)[0], receive("n2", chunk(of, 0))), [store(of, 0)])
  })

  it("ignores a second snapshot until the first one is restored", () => {
    const [state] = run(behind(), receive("n2", chunk(of, 0, 10)), received(of))
    equal(actionsOf(state, receive("n2", chunk(snapshot(1, 12), 0))), [])
  })

  it("responds to a leader of an older term with its own term", () => {
    const state = follower({ term: 2, log: [1] })
    const [, actions] = run(state, receive("n3", chunk(of, 0, 4, 1)))
    equal(actions, [send("n3", { ...progress(of, 0, 0, 2), round: 0 } as Message)])
  })

  it("follows the leader that sends it", () => {
    const actions = actionsOf(node({ term: 1 }), receive("n2", chunk(of, 0)))
    equal(actions, [leaderKnown(1, "n2"), store(of, 0)])
  })

  it("does not install it once it has started an election", () => {
    const [state] = run(behind(), receive("n2", chunk(of, 0, 10)))
    const [standing] = run(state, tick(40))
    equal(standing.role, "PreCandidate")
    equal(actionsOf(standing, received(of)), [])
  })
})

describe("two snapshots", () => {
  it("are equal only if their checksums are", () => {
    assert.isTrue(Snapshots.equals(snapshot(1, 2), snapshot(1, 2)))
    assert.isFalse(Snapshots.equals(snapshot(1, 2), snapshot(1, 2, 10, 8)))
    assert.isFalse(Snapshots.equals(snapshot(1, 2), snapshot(2, 2)))
  })
})

describe("a follower whose disk reports late", () => {
  const [older, newer] = [snapshot(1, 8), snapshot(1, 9)]
  const [state] = run(behind(), receive("n2", chunk(newer, 0)))

  it.each(["SnapshotReceived", "SnapshotNotReceived"] as const)(
    "ignores %s of another snapshot",
    (_tag) => {
      equal(run(state, { _tag, snapshot: older })[0].snapshots, state.snapshots)
    }
  )

  it("does not answer a round of the old term to a new leader", () => {
    const [later] = run(state, receive("n3", heartbeat(2, 1)), persisted(state.seq + 1))
    equal(actionsOf(later, stored(newer, 0, 4)), [])
  })
})
