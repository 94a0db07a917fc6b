/** How far the log of a node grows after a flush. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, TestClock } from "effect"
import * as Command from "../../src/contract/Command.js"
import { HOLD_MILLIS } from "../../src/node/SnapshotHold.js"
import * as States from "../../src/raft/State.js"
import * as TestCluster from "./TestCluster.js"
import { elapse, set } from "./TestCluster.js"

const VALUE = "v".repeat(1_000)

const limits = {
  ...States.defaultLimits,
  snapshotBytes: 10_000,
  tailBytes: 2_000,
  trailingBytes: 0
}

const rarelyAwake = { electionTimeoutMillis: 30_000, heartbeatMillis: 10_000 }

type Cluster = Effect.Effect.Success<ReturnType<typeof TestCluster.make>>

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

  it.scoped("takes no snapshot until the log has three times that size, also after a restart", () =>
    Effect.gen(function*() {
      const { cluster, isCovered } = yield* flushed
      yield* elapse(cluster.stop("n1"))
      yield* cluster.start("n1")
      yield* fill(cluster, "n1", 1)
      expect(isCovered()).toBe(false)
      yield* fill(cluster, "n1", 30)
      expect(isCovered()).toBe(true)
    }))

  it.scoped("takes none for ten minutes", () =>
    Effect.gen(function*() {
      const { isCovered } = yield* flushed
      yield* TestClock.adjust(0.9 * HOLD_MILLIS)
      expect(isCovered()).toBe(false)
      yield* TestClock.adjust(0.2 * HOLD_MILLIS)
      expect(isCovered()).toBe(true)
    }))
})

it.scoped("the flush of a database does not use up the log that another one needs", () =>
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
