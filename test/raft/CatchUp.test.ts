/** What a leader does for followers that are behind or far away, if its limits ask for it. */
import { assert, describe, it } from "@effect/vitest"
import type { Event } from "../../src/raft/Event.ts"
import * as Raft from "../../src/raft/Raft.ts"
import * as Window from "../../src/raft/replication/Window.ts"
import type { Limits, State } from "../../src/raft/State.ts"
import { defaultLimits } from "../../src/raft/State.ts"
import {
  accepted,
  actionsOf,
  applied,
  commands,
  heartbeatResponse,
  id,
  leader,
  persisted,
  propose,
  read,
  receive,
  reply,
  run,
  tick,
  unreachable
} from "./Fixtures.ts"

const equal = assert.deepStrictEqual

const ENTRY_BYTES = 33

const after = (state: State, ...events: ReadonlyArray<Event>) => run(state, ...events)[0]

const leading = (limits: Partial<Limits>, electionTimeoutTicks = 10): State => {
  const state = leader({ limits: { ...defaultLimits, ...limits } })
  return { ...state, config: { ...state.config, electionTimeoutTicks } }
}

/** Commits and applies entries with the help of n2 alone. */
const write = (state: State, count: number): State => {
  if (count === 0) return state
  const index = state.log.last + 1
  const stored = [persisted(state.seq + 1), receive("n2", accepted(1, index))]
  return write(after(state, propose(index), ...stored, applied(index)), count - 1)
}

const answers = (state: State, peer: string): State => {
  const sent = state.progress[peer]!.next - 1
  return after(state, receive(peer, heartbeatResponse(1, state.round, sent)))
}

/** Lets time pass, in which only n2 answers. */
const wait = (state: State, ticks: number): State =>
  ticks === 0 ? state : wait(answers(after(state, persisted(state.seq), tick()), "n2"), ticks - 1)

describe("the window of a follower", () => {
  const small = { appendBytes: 1, inflightAppends: 2, inflightBytes: 2 * ENTRY_BYTES }
  const growing = { ...small, windowsBytes: 20 * ENTRY_BYTES }

  /** How many entries of a burst are sent at once. */
  const burst = (state: State, peer = "n2") =>
    after(state, propose(...Array.from({ length: 50 }, (_, at) => 200 + at)))
      .progress[peer]!.inflight.length

  it("keeps its first size if `windowsBytes` has no room for more", () => {
    equal(burst(write(leading({ ...small, windowsBytes: 1 }), 30)), 2)
  })

  it("is empty again when the follower has got a snapshot in place of its appends", () => {
    const behind = write(leading({ ...small, trailingEntries: 0 }), 5)
    const snapshot = { ...behind.snapshots.latest, id: id(1, behind.applied), sizeBytes: 1 }
    const sending = after(
      behind,
      { _tag: "WantSnapshot", ref: 99 },
      { _tag: "SnapshotTaken", snapshot },
      receive("n3", accepted(1, behind.progress["n3"]!.inflight[0]!.last))
    )
    equal(sending.progress["n3"]!.mode, "Snapshot")
    equal(burst(after(sending, receive("n3", accepted(1, behind.applied))), "n3"), 2)
  })

  it("grows to a third of what this follower has acknowledged in an election timeout", () => {
    equal([0, 6, 15].map((count) => burst(write(leading(growing), count))), [2, 2, 5])
    equal(burst(write(leading(growing), 15), "n3"), 2)
  })

  it("is three times as large for one that is behind, while a majority answers without it", () => {
    const sizeAt = (state: State) => {
      const intake = Window.acknowledged(state, Window.NO_INTAKE, 300)
      return Window.sizeBytes(state, { ...state.progress["n3"]!, intake }, 0)
    }
    const state = wait(write(leading(growing), 5), 2)
    equal([sizeAt(state), sizeAt(after(state, tick(10)))], [300, 100])
  })

  it("shares its limit with the others", () => equal(burst(write(leading(growing), 60)), 10))

  it("shrinks again when the rate falls", () => {
    const state = write(leading(growing), 15)
    equal([burst(wait(state, 10)), burst(wait(state, 20))], [5, 2])
  })

  it.each([30, 1_000])("does not grow at 2.5 MB/s, with a timeout of %i ticks", (timeout) => {
    const state = leading({ windowsBytes: Infinity }, timeout)
    let progress = state.progress["n2"]!
    for (let now = 0; now < 2 * timeout; now++) {
      progress = {
        ...progress,
        intake: Window.acknowledged({ ...state, now }, progress.intake, 25_000)
      }
      equal(Window.sizeBytes({ ...state, now }, progress, 1 << 20), 1 << 20)
    }
  })
})

describe("a newer snapshot", () => {
  const SNAPSHOT_BYTES = 10 * ENTRY_BYTES
  const plain = {
    trailingEntries: 0,
    snapshotBytes: ENTRY_BYTES,
    inflightAppends: 1,
    chunkBytes: 4,
    inflightChunkBytes: 4,
    windowsBytes: 4
  }
  /** Has room for 32 entries, or for an older snapshot and 22. */
  const retaining = { ...plain, retentionFactor: 3 }

  /** Completes the snapshot that is being taken, and then one of all entries. */
  const snapshot = (state: State, isRepair?: true): State => {
    const taking = after(state, { _tag: "WantSnapshot", ref: 0, isRepair })
    const { configuration, snapshots } = taking
    const taken = {
      id: snapshots.taking!.id,
      configuration,
      sizeBytes: SNAPSHOT_BYTES,
      checksum: 7
    }
    const done = after(taking, { _tag: "SnapshotTaken", snapshot: taken })
    return taken.id.index < done.applied ? snapshot(done, isRepair) : done
  }

  const streamOf = (state: State) => state.progress["n3"]!.stream!

  const stored = (state: State, offset: number, receivedBytes: number): Event =>
    receive("n3", {
      _tag: "SnapshotProgress",
      term: 1,
      round: state.round,
      id: streamOf(state).snapshot.id,
      offset,
      receivedBytes
    })

  /** n3 has been sent the first chunk of the snapshot up to entry 5. */
  const begun = (limits: Partial<Limits> = retaining): State =>
    answers(wait(snapshot(write(after(leading(limits), unreachable("n3")), 4)), 2), "n3")

  const receiving = (limits?: Partial<Limits>) => after(begun(limits), stored(begun(limits), 0, 4))

  /** The same, but the latest snapshot is that up to entry 8. */
  const outlived = () => snapshot(write(receiving(), 3))

  /** The snapshot that n3 is sent, and the last entry that has left the log. */
  const kept = (state: State) => [streamOf(state)?.snapshot.id.index, state.log.base.index]

  it("replaces a transfer by default", () => {
    equal(kept(snapshot(write(receiving(plain), 3))), [8, 8])
  })

  it("replaces a transfer that has made no progress", () => {
    equal(kept(snapshot(write(begun(), 3))), [8, 8])
  })

  it("does not pause another transfer", () => {
    const taking = after(write(receiving(), 1), { _tag: "WantSnapshot", ref: 0 })
    equal(actionsOf(taking, stored(taking, 4, 8)).map(({ _tag }) => _tag), ["SendChunk"])
  })

  it("leaves a transfer and the entries after it, until the follower has them", () => {
    equal(kept(outlived()), [5, 5])
    const loaded = wait(after(outlived(), receive("n3", accepted(1, 5))), 1)
    equal([kept(loaded), loaded.snapshots.retained?.snapshots], [[undefined, 5], []])
    equal(kept(wait(after(loaded, receive("n3", accepted(1, 8))), 1)), [undefined, 8])
  })

  it("leaves them only while the disk has room", () => {
    equal([kept(write(outlived(), 19)), kept(write(outlived(), 20))], [[5, 5], [8, 8]])
  })

  it("first makes room by removing what the follower has got meanwhile", () => {
    const state = wait(after(outlived(), receive("n3", accepted(1, 5))), 1)
    equal(kept(write(after(state, receive("n3", accepted(1, 7))), 30)), [undefined, 7])
  })

  it("leaves them through a pause of the follower, but not for one that is gone", () => {
    equal([kept(wait(outlived(), 999)), kept(wait(outlived(), 1_000))], [[5, 5], [8, 8]])
  })

  it("leaves nothing for a follower that is down, unless that was catching up", () => {
    const behind = write(answers(wait(leading({ ...retaining, snapshotBytes: 1e6 }), 2), "n3"), 4)
    equal(snapshot(after(behind, unreachable("n3"))).log.base.index, 5)
    equal(wait(after(snapshot(behind), unreachable("n3")), 1).log.base.index, 1)
  })

  it("is sent if the follower has lost its part of the older one", () => {
    equal(kept(wait(after(outlived(), stored(outlived(), 4, 0)), 1)), [8, 8])
  })

  it("is sent if the older one cannot be read, or if it is a repair", () => {
    const state = outlived()
    const failed: Event = { _tag: "ChunkNotSent", to: "n3", snapshot: streamOf(state).snapshot }
    equal(kept(wait(after(state, failed), 1)), [8, 8])
    equal(kept(snapshot(state, true)), [8, 8])
  })

  it("removes after a restart what it has left", () => {
    const { config, snapshots } = outlived()
    const state = Raft.boot(
      { ...config, limits: { ...config.limits, trailingBytes: 0 } },
      {
        hardState: { term: 1, vote: "n1" },
        snapshot: snapshots.latest,
        base: id(1, 5),
        entries: commands(6, 1, 1, 1)
      }
    )
    equal(after(state, tick()).log.base.index, 8)
  })

  it("requests that compaction and a vote of the same step in the order of their numbers", () => {
    const { config, snapshots } = outlived()
    const limits = { ...config.limits, trailingBytes: 0 }
    const state = Raft.boot(
      { ...config, limits },
      {
        hardState: { term: 1, vote: "n1" },
        snapshot: snapshots.latest,
        base: id(1, 5),
        entries: commands(6, 1, 1, 1)
      }
    )
    const alone = { ...state, configuration: { ...state.configuration, voters: ["n1"] } }
    const writes = Raft.step(alone, tick(100))[1].filter((action) => "seq" in action)
    equal(writes.map(({ _tag, seq }) => [_tag, seq]), [["Compact", 1], ["Persist", 2]])
  })
})

describe("rounds of reads", () => {
  /** A leader whose first round has taken `ticks`. */
  const measured = (ticks: number) =>
    answers(after(leading({ roundsPerTick: 2 }), read(1), tick(ticks)), "n2")

  const underWay = (state: State) => after(state, read(2), read(3), read(4)).rounds.length

  it("do not overlap while they are fast", () => equal(underWay(measured(0)), 1))

  it("overlap after a slow one, up to a number in each tick", () => {
    const state = after(measured(1), read(2), read(3), read(4))
    equal([state.rounds.length, Raft.ticksUntilDue(state)], [2, 1])
    const later = after(state, tick())
    equal([later.rounds.length, Raft.ticksUntilDue(later)], [3, 2])
  })

  it("each confirm only the reads that arrived before they began", () => {
    const state = after(measured(1), read(2), read(3), read(4))
    const replies = (round: number) =>
      actionsOf(state, receive("n2", heartbeatResponse(1, round, 1)))
        .filter(({ _tag }) => _tag === "Reply")
    const readable = (ref: number) => reply(ref, { _tag: "Readable", index: 1 })
    equal([replies(2), replies(3)], [[readable(2)], [readable(2), readable(3)]])
  })
})
