/** How far the log of a node grows after a flush, and while the node is slow to apply it. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, TestClock } from "effect"
import * as Command from "../../src/kv/Command.js"
import { HOLD_MILLIS } from "../../src/node/SnapshotHold.js"
import * as Log from "../../src/raft/Log.js"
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

type Cluster = Effect.Effect.Success<ReturnType<typeof TestCluster.make>>

const call = (...words: Array<string>) => Command.encodeCall(Command.words(...words))

const fill = (cluster: Cluster, id: string, writes: number, keys = writes) =>
  Effect.gen(function*() {
    for (let at = 0; at < writes; at++) yield* elapse(cluster.write(id, set(`${at % keys}`, VALUE)))
  })

describe("after a FLUSHALL of 30 KB, a node", () => {
  const flushed = Effect.gen(function*() {
    const cluster = yield* TestCluster.make(["n1"], 3, limits)
    yield* elapse(cluster.leader)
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

describe("a node that applies more slowly than the others", () => {
  const script = call("eval", "for i = 1, 300000 do end return 1", "0")

  it.scoped("keeps a bounded log, and catches up", () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 5, limits)
      const leader = yield* elapse(cluster.leader)
      const [fast, slow] = cluster.ids.filter((id) => id !== leader) as [string, string]
      cluster.restMillis.set(slow, 60_000)
      yield* elapse(cluster.write(fast, script))
      yield* fill(cluster, fast, 60, 1)
      const { applied, log } = cluster.state(slow)
      expect(Log.rangeBytes(log, applied + 1, log.last)).toBeLessThan(2 * limits.snapshotBytes)
      cluster.restMillis.clear()
      yield* TestClock.adjust(60_000)
      expect(yield* elapse(cluster.read(slow, "0"))).toBe(VALUE)
    }))
})
