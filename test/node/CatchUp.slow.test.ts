/**
 * A follower catches up while the leader is busy. Time passes in turns: each has one batch of
 * writes, and each wait for a read of the disk takes a whole turn.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import type { Limits } from "../../src/raft/State.ts"
import { defaultLimits } from "../../src/raft/State.ts"
import * as MemoryDisk from "../../src/sim/disk/MemoryDisk.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, set } from "./TestCluster.ts"

const KEYS = 40
const VALUE = "x".repeat(1_000)
const TURN_MILLIS = 20

/** A chunk and the first windows are smaller than the write of a turn. */
const limits: Limits = {
  ...defaultLimits,
  appendBytes: 500,
  inflightBytes: 500,
  chunkBytes: 250,
  inflightChunkBytes: 500,
  windowsBytes: 64_000,
  retentionFactor: 3,
  snapshotBytes: 10_000,
  trailingBytes: 0,
  tailBytes: 4_000
}

/** A cluster in which `late` is down, and has missed all keys. */
const make = (changes: Partial<Limits> = {}) =>
  Effect.gen(function*() {
    const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 11, { ...limits, ...changes })
    const leader = yield* elapse(cluster.leader)
    const late = cluster.ids.find((id) => id !== leader)!
    yield* elapse(cluster.stop(late))
    yield* TestClock.adjust("4 seconds")
    let turns = 0
    const turn = (millis = TURN_MILLIS) =>
      Effect.gen(function*() {
        yield* Effect.forkChild(cluster.write(leader, set(`k${turns++ % KEYS}`, VALUE)))
        yield* cluster.readGate.release
        yield* TestClock.adjust(millis)
      })
    yield* cluster.readGate.close
    yield* Effect.addFinalizer(() => cluster.readGate.open)
    while (turns < KEYS) yield* turn()
    const until = (holds: () => boolean, most: number, millis?: number) =>
      Effect.gen(function*() {
        for (let count = 0; !holds(); count++) {
          assert.isBelow(count, most, "the turns")
          yield* turn(millis)
        }
      })
    const caughtUp = (id: string) =>
      until(() => cluster.state(id).log.last >= cluster.state(leader).commit, KEYS)
    const snapshots = () =>
      MemoryDisk.fileNames(cluster.disks.get(leader)!).filter((name) => name.endsWith(".snapshot"))
    return { cluster, leader, late, until, caughtUp, snapshots }
  })

describe("under writes, a follower", () => {
  it.effect("catches up by one snapshot before the store is overwritten", () =>
    Effect.gen(function*() {
      const { caughtUp, cluster, late } = yield* make()
      yield* cluster.start(late)
      yield* caughtUp(late)
      assert.strictEqual(cluster.meters(late).snapshotsReceived, 1)
    }))

  it.effect("catches up by the log from the disk", () =>
    Effect.gen(function*() {
      const { caughtUp, cluster, late } = yield* make({ snapshotBytes: Infinity, tailBytes: 1_000 })
      yield* cluster.start(late)
      yield* caughtUp(late)
      assert.strictEqual(cluster.meters(late).snapshotsReceived, 0)
    }))

  it.effect("finishes its transfer after a newer snapshot, and then the old file goes", () =>
    Effect.gen(function*() {
      const { caughtUp, cluster, late, leader, snapshots, until } = yield* make()
      const stream = () => cluster.state(leader).progress[late]!.stream
      yield* cluster.start(late)
      yield* until(() => (stream()?.acknowledged ?? 0) > 0, KEYS)
      const { index } = stream()!.snapshot.id
      yield* elapse(cluster.snapshot(leader))
      assert.lengthOf(snapshots(), 2)
      yield* until(() => stream() === undefined, KEYS)
      assert.strictEqual(cluster.status(late).snapshotIndex, index)
      yield* caughtUp(late)
      assert.lengthOf(snapshots(), 1)
    }))

  it.effect("that is too slow is reported with both rates, until it has caught up", () =>
    Effect.gen(function*() {
      const { cluster, late, leader, until } = yield* make({
        windowsBytes: 1,
        inflightChunkBytes: 250
      })
      const slow = () => cluster.status(leader).slowFollowers!
      yield* cluster.start(late)
      yield* until(() => slow().length > 0, 110, 100)
      assert.deepStrictEqual(slow().map(({ id }) => id), [late])
      assert.closeTo(slow()[0]!.taken, 2_500, 200)
      assert.closeTo(slow()[0]!.written, 11_500, 1_000)
      yield* cluster.readGate.open
      yield* TestClock.adjust("11 seconds")
      assert.isEmpty(slow())
    }))
})
