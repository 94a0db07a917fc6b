/** How far the log of a node grows after a flush. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import * as Command from "../../src/contract/Command.ts"
import { LARGE_BYTES } from "../../src/kv/store/Drops.ts"
import { HOLD_MILLIS } from "../../src/node/SnapshotHold.ts"
import * as States from "../../src/raft/State.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, set, until } from "./TestCluster.ts"

const VALUE = "v".repeat(1_000)

const limits = {
  ...States.defaultLimits,
  snapshotBytes: 10_000,
  tailBytes: 2_000,
  trailingBytes: 0
}

const rarelyAwake = { electionTimeoutMillis: 30_000, heartbeatMillis: 10_000 }

type Cluster = Effect.Success<ReturnType<typeof TestCluster.make>>

const call = (...words: Array<string>) => Command.encodeCall(Command.words(...words))

const fill = (cluster: Cluster, id: string, writes: number, keys = writes) =>
  Effect.gen(function*() {
    for (let at = 0; at < writes; at++) yield* elapse(cluster.write(id, set(`${at % keys}`, VALUE)))
  })

describe("after a FLUSHALL of 30 KB, a node", () => {
  const flushed = Effect.gen(function*() {
    const cluster = yield* TestCluster.make(["n1"], 3, limits, rarelyAwake)
    yield* elapse(cluster.leader)
    yield* TestClock.adjust(0.2 * HOLD_MILLIS)
    yield* fill(cluster, "n1", 30)
    yield* elapse(cluster.snapshot("n1"))
    yield* elapse(cluster.write("n1", call("flushall")))
    const { appliedIndex } = cluster.status("n1")
    yield* fill(cluster, "n1", 90, 30)
    return { cluster, isCovered: () => cluster.status("n1").snapshotIndex >= appliedIndex }
  })

  it.effect("takes no snapshot until the log has three times that size, also after a restart", () =>
    Effect.gen(function*() {
      const { cluster, isCovered } = yield* flushed
      yield* elapse(cluster.stop("n1"))
      yield* cluster.start("n1")
      yield* fill(cluster, "n1", 1)
      expect(isCovered()).toBe(false)
      yield* fill(cluster, "n1", 30)
      expect(isCovered()).toBe(true)
    }))

  it.effect("takes none for ten minutes", () =>
    Effect.gen(function*() {
      const { isCovered } = yield* flushed
      yield* TestClock.adjust(0.9 * HOLD_MILLIS)
      expect(isCovered()).toBe(false)
      yield* TestClock.adjust(0.2 * HOLD_MILLIS)
      expect(isCovered()).toBe(true)
    }))
})

it.effect("the flush of a database does not use up the log that another one needs", () =>
  Effect.gen(function*() {
    const cluster = yield* TestCluster.make(["n1"], 3, limits)
    yield* fill(cluster, "n1", 30)
    yield* elapse(cluster.snapshot("n1"))
    const other = call("eval", "redis.call('select', 1) return redis.call('flushdb')", "0")
    expect(TestCluster.told(yield* elapse(cluster.write("n1", other)))).not.toBe("Error")
    yield* fill(cluster, "n1", 90, 30)
    yield* elapse(cluster.write("n1", call("flushall")))
    const { appliedIndex } = cluster.status("n1")
    yield* fill(cluster, "n1", 55, 30)
    expect(cluster.status("n1").snapshotIndex).toBeLessThan(appliedIndex)
  }))

describe("a follower postpones no snapshot for a flush that the leader's snapshot covers", () => {
  /** `missFlush` must isolate the follower. */
  const catchUp = (
    missFlush: (cluster: Cluster, leader: string, follower: string) => Effect.Effect<void>
  ) =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 3, limits)
      const leader = yield* elapse(cluster.leader)
      const follower = cluster.ids.find((id) => id !== leader)!
      yield* fill(cluster, leader, 1)
      yield* missFlush(cluster, leader, follower)
      yield* fill(cluster, leader, 1)
      yield* elapse(cluster.snapshot(leader))
      cluster.hub.heal()
      const installed = cluster.status(leader).snapshotIndex
      yield* until(() => cluster.status(follower).appliedIndex >= installed)
      expect(cluster.status(follower).snapshotIndex).toBe(installed)
      yield* fill(cluster, leader, 15, 1)
      expect(cluster.status(follower).snapshotIndex).toBeGreaterThan(installed)
    })

  it.effect("if it has applied the flush just before a script that it abandons", () =>
    catchUp((cluster, leader, follower) =>
      Effect.gen(function*() {
        const batch = [call("flushall"), call("eval", "while true do end", "0")]
        yield* Effect.forEach(batch, (command) => Effect.forkChild(cluster.write(leader, command)))
        yield* until(() => cluster.store(follower).trials.current !== undefined)
        cluster.hub.isolate(follower)
        yield* elapse(cluster.write(leader, call("script", "kill")))
      })
    ))

  it.effect("if that snapshot is much smaller than its old data", () =>
    catchUp((cluster, leader, follower) =>
      Effect.gen(function*() {
        cluster.hub.isolate(follower)
        // Stands for a large store, whose snapshots would take the test many seconds.
        cluster.store(follower).drops.note(2 * LARGE_BYTES)
        yield* elapse(cluster.write(leader, call("flushall")))
      })
    ))
})
