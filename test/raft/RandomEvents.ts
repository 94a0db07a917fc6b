/**
 * Random events for a node: messages that a correct peer could send, with terms and indexes close
 * to the node's own, and messages that no correct peer would send.
 */
import * as Configurations from "../../src/raft/Configuration.ts"
import type { Entry } from "../../src/raft/Entry.ts"
import * as Entries from "../../src/raft/Entry.ts"
import type { EntryId, Index, Term } from "../../src/raft/EntryId.ts"
import * as EntryIds from "../../src/raft/EntryId.ts"
import type { Event, NodeId } from "../../src/raft/Event.ts"
import * as Log from "../../src/raft/Log.ts"
import type { Message } from "../../src/raft/Message.ts"
import type { Snapshot } from "../../src/raft/snapshots/Snapshot.ts"
import type { State } from "../../src/raft/State.ts"
import type { Rng } from "./Rng.ts"

const HUGE = Number.MAX_SAFE_INTEGER

/** Invalid values for any field of a message. */
const garbage: ReadonlyArray<unknown> = [
  Number.NaN,
  -1,
  -0,
  0.5,
  HUGE,
  HUGE + 1,
  Infinity,
  -Infinity,
  1e308,
  undefined,
  null,
  true,
  "",
  "1",
  "constructor",
  1n,
  [],
  [undefined],
  {},
  { term: 1 },
  { index: Number.NaN, term: 1 },
  new Uint8Array(1)
]

const foreign = ["", "n9", "constructor", "toString"]

const near = (rng: Rng, value: number): number =>
  rng.chance(0.6) ? value : rng.chance(0.95) ? Math.max(0, value + rng.between(-3, 2)) : HUGE

const drawTerm = (rng: Rng, { term }: State): Term =>
  rng.chance(0.85) ? term : rng.chance(0.98) ? Math.max(0, term + rng.between(-2, 2)) : HUGE

const drawIndex = (rng: Rng, { commit, log, verifiedTo }: State): Index =>
  near(rng, rng.pick([0, commit, verifiedTo, log.last, rng.below(log.last + 1)]))

const drawEntryId = (rng: Rng, state: State): EntryId => {
  const index = drawIndex(rng, state)
  const term = Log.termAt(state.log, index) ?? drawTerm(rng, state)
  return EntryIds.make(index === 0 ? 0 : near(rng, term), index)
}

/** Any well-formed configuration, in which this node may have any role or none. */
const drawConfiguration = (rng: Rng, { config: { id } }: State): Configurations.Configuration => {
  const ids = rng.shuffle([id, "n2", "n3", "n4", "m1", "m2"])
  const votes = rng.between(1, 4)
  const some = (from: ReadonlyArray<NodeId>) =>
    rng.chance(0.5) ? [] : rng.shuffle(from).slice(0, rng.below(3))
  const voting = ids.slice(0, votes)
  const outgoing = some(ids)
  const learners = some(ids.slice(votes).filter((each) => !outgoing.includes(each)))
  const leaving = some(voting)
  return { ...Configurations.bootstrap(voting), outgoing, learners, leaving }
}

/** The entries that this node has after `prev`, or other ones. */
const drawEntries = (
  rng: Rng,
  state: State,
  prev: EntryId,
  term: Term
): ReadonlyArray<Entry> => {
  const { log } = state
  let before = Math.max(1, prev.term)
  return Array.from({ length: rng.below(4) }, (_, i) => {
    const index = prev.index + 1 + i
    const known = log.at(index)
    if (known !== undefined && known.term >= before && rng.chance(0.7)) {
      before = known.term
      return known
    }
    if (before < term && rng.chance(0.5)) before = rng.chance(0.5) ? before + 1 : term
    const bytes = new Uint8Array(rng.below(40))
    if (rng.chance(0.15)) {
      return Entries.configuration(before, index, drawConfiguration(rng, state))
    }
    return rng.chance(0.2)
      ? Entries.noop(before, index)
      : Entries.command(before, index, bytes)
  })
}

const tags = [
  "PreVoteRequest",
  "PreVoteResponse",
  "VoteRequest",
  "VoteResponse",
  "Append",
  "Append",
  "Append",
  "AppendAccepted",
  "AppendAccepted",
  "AppendRejected",
  "Heartbeat",
  "HeartbeatResponse",
  "HeartbeatResponse",
  "ReadIndexRequest",
  "ReadIndexGranted",
  "ReadIndexRefused",
  "ReadLeaseRequest",
  "ReadLeaseGranted",
  "ReadLeaseRecalled",
  "ReadLeaseReturned",
  "SnapshotChunk",
  "SnapshotChunk",
  "SnapshotProgress",
  "TimeoutNow",
  "Dismissed"
] as const

const drawMessage = (rng: Rng, state: State): Message => {
  const _tag = rng.pick(tags)
  const term = drawTerm(rng, state)
  const round = near(rng, state.round)
  const granted = rng.chance(0.7)
  switch (_tag) {
    case "PreVoteRequest":
      return { _tag, term, campaignTerm: term + 1, last: drawEntryId(rng, state) }
    case "PreVoteResponse":
      return { _tag, term, campaignTerm: near(rng, state.term + 1), granted }
    case "VoteRequest": {
      const last = drawEntryId(rng, state)
      return rng.chance(0.3) ? { _tag, term, last, transfer: true } : { _tag, term, last }
    }
    case "TimeoutNow":
    case "ReadLeaseRecalled":
      return { _tag, term }
    case "Dismissed":
      return { _tag, term, index: drawIndex(rng, state) }
    case "VoteResponse":
      return { _tag, term, granted }
    case "Append": {
      const prev = drawEntryId(rng, state)
      const entries = drawEntries(rng, state, prev, term)
      return { _tag, term, round, prev, entries, commit: drawIndex(rng, state) }
    }
    case "AppendAccepted":
      return { _tag, term, round, match: drawIndex(rng, state) }
    case "AppendRejected": {
      const rejected = drawIndex(rng, state)
      return { _tag, term, round, rejected, hint: drawEntryId(rng, state) }
    }
    case "Heartbeat":
      return { _tag, term, round, commit: drawIndex(rng, state), ...granted && { isWaived: true } }
    case "HeartbeatResponse":
      return { _tag, term, round, verifiedTo: drawIndex(rng, state) }
    case "ReadIndexRequest":
    case "ReadIndexRefused":
      return { _tag, term, id: rng.below(20) }
    case "ReadLeaseRequest":
    case "ReadLeaseReturned":
      return { _tag, term, process: rng.below(2), askedAt: near(rng, state.now) }
    case "ReadLeaseGranted": {
      const asked = { process: rng.below(2), askedAt: near(rng, state.now) }
      return { _tag, term, ...asked, commit: drawIndex(rng, state), ticks: rng.below(20) }
    }
    case "ReadIndexGranted":
      return { _tag, term, id: rng.below(20), index: drawIndex(rng, state) }
    case "SnapshotChunk": {
      const { incoming } = state.snapshots
      const snapshot = drawSnapshot(rng, state, term)
      const offset = rng.chance(0.6) ? incoming?.received ?? 0 : rng.below(CHUNKS + 1)
      return { _tag, term, round, snapshot, offset, bytes: new Uint8Array(rng.between(1, 2)) }
    }
    case "SnapshotProgress": {
      const id = rng.chance(0.8) ? state.snapshots.latest.id : drawEntryId(rng, state)
      const offset = rng.below(CHUNKS)
      return { _tag, term, round, id, offset, receivedBytes: rng.below(CHUNKS + 2) }
    }
  }
}

/** Size of every snapshot. */
const CHUNKS = 4

const drawSnapshot = (rng: Rng, state: State, term: Term): Snapshot => {
  const { incoming } = state.snapshots
  if (incoming !== undefined && rng.chance(0.8)) return incoming.snapshot
  const index = Math.max(1, near(rng, state.log.last) + rng.below(3))
  const id = EntryIds.make(Math.max(1, Math.min(term, near(rng, state.term))), index)
  const configuration = rng.chance(0.5)
    ? { ...state.configuration, index: 0 }
    : { ...drawConfiguration(rng, state), index: rng.between(0, index) }
  return { id, configuration, sizeBytes: CHUNKS, checksum: rng.below(2) }
}

/** Reports of the shell about snapshots, including late ones. */
const drawOfSnapshot = (rng: Rng, state: State, newRef: () => number): Event => {
  const { incoming, latest, taking } = state.snapshots
  const snapshot = rng.chance(0.9) ? incoming?.snapshot ?? latest : latest
  const id = taking?.id ?? latest.id
  const offset = rng.below(CHUNKS)
  const to = drawPeer(rng, state)
  return rng.pick<Event>([
    { _tag: "WantSnapshot", ref: newRef() },
    { _tag: "SnapshotTaken", snapshot: { ...latest, id, sizeBytes: CHUNKS } },
    { _tag: "SnapshotTaken", snapshot: { ...latest, id, sizeBytes: CHUNKS } },
    { _tag: "SnapshotNotTaken", id },
    { _tag: "ChunkStored", snapshot, offset, upTo: offset + 1 },
    incoming?.received === CHUNKS
      ? { _tag: "SnapshotReceived", snapshot }
      : { _tag: "ChunkNotSent", to, snapshot: latest },
    { _tag: "SnapshotNotReceived", snapshot }
  ])
}

/** Returns the value with one invalid part. */
const spoil = (rng: Rng, value: unknown): unknown => {
  if (typeof value !== "object" || value === null || rng.chance(0.1)) return rng.pick(garbage)
  if (value instanceof Uint8Array) return rng.pick(garbage)
  if (Array.isArray(value)) {
    const items = [...value]
    if (items.length === 0) return rng.pick(garbage)
    if (rng.chance(0.3)) return rng.shuffle(items)
    if (rng.chance(0.3)) return [...items, rng.pick(items)]
    const at = rng.below(items.length)
    if (rng.chance(0.3)) return items.filter((_, i) => i !== at)
    items[at] = spoil(rng, items[at])
    return items
  }
  const copy: Record<string, unknown> = { ...value }
  const keys = Object.keys(copy)
  if (keys.length === 0) return rng.pick(garbage)
  const key = rng.pick(keys)
  if (rng.chance(0.2)) delete copy[key]
  else copy[key] = spoil(rng, copy[key])
  return copy
}

/** All nodes that this node may know. */
const drawPeer = (rng: Rng, state: State): NodeId =>
  rng.chance(0.05)
    ? rng.pick(foreign)
    : rng.chance(0.2)
    ? rng.pick(["m1", "m2", "n2", "n3"])
    : rng.pick([...Configurations.members(state.configuration), "n2"])

const drawChange = (rng: Rng, state: State, ref: number): Event => {
  const { configuration, log } = state
  const some = (ids: ReadonlyArray<NodeId>) => rng.shuffle(ids).slice(0, rng.below(3))
  return {
    _tag: "ChangeMembership",
    ref,
    add: some(["m1", "m2", "m3", "n2", "constructor"]).map((id) => ({ id, address: `of ${id}` })),
    remove: some([...Configurations.members(configuration), rng.pick(foreign)]),
    expected: rng.chance(0.9) ? undefined : rng.below(log.last + 1)
  }
}

const drawReceive = (rng: Rng, state: State): Event => {
  const from = drawPeer(rng, state)
  const message = drawMessage(rng, state)
  if (rng.chance(0.7)) return { _tag: "Receive", from, message }
  const sender = rng.chance(0.95) ? from : rng.pick(garbage)
  return { _tag: "Receive", from: sender as NodeId, message: spoil(rng, message) as Message }
}

const drawRead = (rng: Rng, ref: number): Event => ({
  _tag: "Read",
  ref,
  mode: rng.pick(["linearizable", "lease", "local"] as const)
})

/** `newRef` returns a ref that was never used. */
export const draw = (rng: Rng, state: State, newRef: () => number): Event => {
  const kind = rng.weighted({
    receive: 60,
    tick: 8,
    persisted: 15,
    applied: 5,
    ask: 10,
    lost: 2,
    snapshot: 8
  })
  switch (kind) {
    case "snapshot":
      return drawOfSnapshot(rng, state, newRef)
    case "receive":
      return drawReceive(rng, state)
    case "tick":
      if (rng.chance(0.1)) return { _tag: "Tick", count: rng.below(2), heldUp: true }
      return { _tag: "Tick", count: rng.chance(0.5) ? 1 : rng.between(1, 30) }
    case "persisted":
      return { _tag: "Persisted", seq: rng.between(state.persistedSeq, state.seq + 1) }
    case "applied":
      return { _tag: "Applied", index: rng.between(state.applied, state.applying + 1) }
    case "lost":
      if (rng.chance(0.4)) return { _tag: "DataArrived", from: drawPeer(rng, state) }
      return {
        _tag: rng.chance(0.5) ? "PeerUnreachable" : "PeerRefused",
        peer: drawPeer(rng, state)
      }
    case "ask": {
      if (rng.chance(0.2)) return drawChange(rng, state, newRef())
      if (rng.chance(0.1)) {
        const to = rng.chance(0.3) ? undefined : drawPeer(rng, state)
        return { _tag: "TransferLeadership", ref: newRef(), to }
      }
      if (rng.chance(0.5)) return drawRead(rng, newRef())
      const items = Array.from({ length: rng.below(4) }, () => {
        return { ref: newRef(), bytes: new Uint8Array(rng.below(40)) }
      })
      return { _tag: "Propose", items }
    }
  }
}
