/** A core that keeps only the tail of its log in memory. Each command here counts 33 bytes. */
import { describe, expect, it } from "vitest"
import type { Entry } from "../../src/raft/Entry.ts"
import * as Entries from "../../src/raft/Entry.ts"
import type { Event } from "../../src/raft/Event.ts"
import * as Log from "../../src/raft/Log.ts"
import * as LogCompaction from "../../src/raft/snapshots/LogCompaction.ts"
import * as Snapshots from "../../src/raft/snapshots/Snapshot.ts"
import type { Limits } from "../../src/raft/State.ts"
import { defaultLimits } from "../../src/raft/State.ts"
import {
  accepted,
  actionsOf,
  append,
  applied,
  apply,
  command,
  commands,
  configured,
  follower,
  heartbeat,
  id,
  leader,
  members,
  persisted,
  propose,
  receive,
  run,
  send,
  unreachable
} from "./Fixtures.ts"
import { Rng } from "./Rng.ts"

const limits = { ...defaultLimits, tailBytes: 70 }

const asks = (reader: string, from: number) => ({ _tag: "ReadEntries", reader, from })

/** A read for a follower takes a quarter of its window, and there are two followers. */
const asksForFollower = { ...asks("n3", 2), wantedBytes: limits.windowsBytes / 2 / 4 }

const got = (reader: string, entries: ReadonlyArray<Entry>): Event => ({
  _tag: "EntriesRead",
  reader,
  entries
})

describe("a log", () => {
  it("knows all terms and configurations, whatever is unloaded, truncated or compacted", () => {
    const rng = new Rng(1)
    let [log, whole, term] = [Log.empty, Log.empty, 1]
    for (let round = 0; round < 300; round++) {
      const added = Array.from({ length: rng.between(1, 100) }, (_, at) => {
        if (rng.chance(0.02)) term++
        const index = log.last + 1 + at
        return rng.chance(0.02) ? configured(term, members(index, ["n1"])) : command(term, index)
      })
      const index = rng.between(log.base.index + 1, log.last + added.length)
      const change = rng.pick([
        (each: Log.Log) => each,
        (each: Log.Log) => each.truncate(index),
        (each: Log.Log) => each.compact(index)
      ])
      whole = change(whole.append(added))
      log = change(log.append(added).unload(rng.below(3_000), Infinity))
      const all = Log.slice(whole, whole.base.index + 1, whole.last, Infinity)
      expect([log.base, log.last]).toEqual([whole.base, whole.last])
      expect(all.every((entry) => Log.has(log, entry))).toBe(true)
      const kept = all.filter(({ index, kind }) => index > log.unloaded || kind === "Configuration")
      expect(kept.every((entry) => Entries.equals(entry, log.at(entry.index)!))).toBe(true)
      expect(log.loadedBytes).toBe(Log.rangeBytes(whole, log.unloaded + 1, log.last))
      expect(Log.rangeBytes(log, 0, log.last)).toBe(whole.loadedBytes)
    }
  })

  it("describes 100,000 unloaded entries by a few objects", () => {
    const entries = Array.from({ length: 100_000 }, (_, at) => command(1, at + 1))
    const log = Log.fromEntries(entries).unload(Infinity, Infinity)
    expect([log.outline.length, log.loadedBytes]).toEqual([4, 0])
  })
})

describe("a follower", () => {
  const entries = commands(1, 1, 1, 1, 1)
  const [writing] = run(follower({ limits }), receive("n2", append(1, id(0, 0), entries)))
  const [durable] = run(writing, persisted(writing.seq))

  it("unloads entries only when they are durable", () => {
    expect([writing.log.unloaded, durable.log.unloaded]).toEqual([0, 3])
  })

  it("reads them back once, and applies those that are committed", () => {
    const [reading, actions] = run(durable, receive("n2", heartbeat(1, 1, 1)))
    expect(actions).toContainEqual(asks("n1", 1))
    const [waiting, again] = run(reading, receive("n2", heartbeat(1, 2, 2)))
    expect(again).not.toContainEqual(asks("n1", 1))
    expect(actionsOf(waiting, got("n1", entries))).toEqual([apply(...entries.slice(0, 2))])
  })

  it("discards what a truncation has overtaken", () => {
    const [replaced] = run(
      durable,
      receive("n2", heartbeat(1, 1, 1)),
      receive("n3", append(2, id(1, 1), commands(2, 2, 2, 2, 2), 5))
    )
    expect(actionsOf(replaced, persisted(replaced.seq), got("n1", entries)))
      .toEqual([asks("n1", 2), apply(entries[0]!)])
  })
})

describe("a leader with a follower that is behind", () => {
  const behind = (limits: Limits) => {
    const [proposed] = run(leader({ limits }), unreachable("n3"), propose(2, 3, 4, 5))
    const committed = [persisted(proposed.seq), receive("n2", accepted(1, 5)), applied(5)]
    return run(proposed, ...committed, receive("n3", accepted(1, 1)))
  }
  const sent = send("n3", append(1, id(1, 1), commands(2, 1, 1, 1, 1), 5))
  const [reading, actions] = behind(limits)

  it("asks for no read with the default `tailBytes`", () => {
    expect(behind(defaultLimits)[1]).toEqual([sent])
  })

  it("sends it the entries from the disk", () => {
    expect(actions).toEqual([asksForFollower])
    expect(actionsOf(reading, got("n3", commands(2, 1, 1, 1, 1)))).toEqual([sent])
  })

  it("takes no snapshot for an unreadable entry that none could cover", () => {
    expect(actionsOf(reading, { _tag: "EntriesNotRead", reader: "n3", from: 6 }))
      .toEqual([asksForFollower])
  })

  it("drops unreadable entries that its snapshot covers already", () => {
    const snapshot = { ...Snapshots.none, id: id(1, 5), sizeBytes: 10 }
    const [state] = run(
      reading,
      { _tag: "WantSnapshot", ref: 9 },
      { _tag: "SnapshotTaken", snapshot }
    )
    expect(actionsOf(state, { _tag: "EntriesNotRead", reader: "n3", from: 2 })[0])
      .toMatchObject({ _tag: "Compact", upTo: id(1, 5) })
  })

  it("reads them again after a while, if no snapshot has replaced them", () => {
    const [failed] = run(reading, { _tag: "EntriesNotRead", reader: "n3", from: 2 })
    const actionsAt = (now: number) => actionsOf({ ...failed, now }, propose(6))
    expect(actionsAt(failed.now + 1)).not.toContainEqual(asksForFollower)
    expect(actionsAt(failed.now + 1_000)).toContainEqual(asksForFollower)
  })

  it("sends it a new snapshot if they cannot be read", () => {
    const [taking, actions] = run(reading, { _tag: "EntriesNotRead", reader: "n3", from: 2 })
    expect(actions).toMatchObject([{ _tag: "TakeSnapshot", id: id(1, 5) }])
    const snapshot = { ...Snapshots.none, id: id(1, 5), sizeBytes: 10 }
    expect(actionsOf(taking, { _tag: "SnapshotTaken", snapshot }).at(-1))
      .toMatchObject({ _tag: "SendChunk", to: "n3", snapshot })
  })
})

it("more entries cause a larger snapshot, unless they all stay in memory", () => {
  const due = (limits: Limits, mib: number) => {
    const state = follower({ limits })
    const latest = { ...Snapshots.none, sizeBytes: mib * 2 ** 20 }
    return LogCompaction.dueEntries({ ...state, snapshots: { ...state.snapshots, latest } })
  }
  expect([due(limits, 1), due(limits, 5_120), due(defaultLimits, 5_120)]).toEqual([1e6, 1e7, 1e6])
})
