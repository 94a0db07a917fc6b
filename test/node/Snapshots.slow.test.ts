/**
 * Snapshots on a node: on request, after a number of entries, for a follower that lags behind, and
 * with a full disk.
 */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Logger } from "effect"
import * as States from "../../src/raft/State.ts"
import * as MemoryDisk from "../../src/sim/disk/MemoryDisk.ts"
import * as Garbage from "../Garbage.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, increment, set, told } from "./TestCluster.ts"

const often = {
  ...States.defaultLimits,
  snapshotEntries: 10,
  trailingEntries: 2,
  chunkBytes: 50,
  inflightChunkBytes: 100
}

const three = TestCluster.make(["n1", "n2", "n3"], 11, often)

type Cluster = Effect.Success<typeof three>

const count = (cluster: Cluster, id: string, times: number) =>
  Effect.gen(function*() {
    for (let i = 0; i < times; i++) yield* elapse(cluster.write(id, increment("n")))
  })

const filesOf = (cluster: Cluster, id: string) =>
  MemoryDisk.fileNames(cluster.disks.get(id)!).filter((name) => name.endsWith(".snapshot"))

/** The memory of a command in the log. */
const entryOf = (cluster: Cluster, id: string, index: number) => {
  const entry = cluster.state(id).log.at(index)
  assert(entry?.kind === "Command")
  return new WeakRef(entry.bytes.buffer)
}

describe.concurrent("a node", () => {
  it.effect("takes a snapshot on request, but no new one if nothing was applied since", () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1"], 3)
      yield* elapse(cluster.leader)
      yield* elapse(cluster.write("n1", set("x", "1")))
      const { appliedIndex, snapshotAtMillis } = cluster.status("n1")
      assert.isUndefined(snapshotAtMillis)
      const beganAtMillis = yield* Clock.currentTimeMillis
      const outcome = yield* elapse(cluster.snapshot("n1"))
      assert.deepStrictEqual(outcome, { _tag: "SnapshotTaken", index: appliedIndex })
      assert.deepStrictEqual(yield* elapse(cluster.snapshot("n1")), outcome)
      assert.strictEqual(cluster.status("n1").snapshotIndex, appliedIndex)
      assert.isAtLeast(cluster.status("n1").snapshotAtMillis ?? 0, beganAtMillis)
      assert.lengthOf(filesOf(cluster, "n1"), 1)
    }))

  it.effect("starts from its snapshot, and does not repeat writes that it covers", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      yield* count(cluster, leader, 25)
      yield* Effect.forEach(cluster.ids, (id) => elapse(cluster.stop(id)), { discard: true })
      yield* Effect.forEach(cluster.ids, cluster.start, { discard: true })
      yield* elapse(cluster.leader)
      for (const id of cluster.ids) {
        assert.isAbove(cluster.state(id).log.base.index, 0)
        assert.strictEqual(yield* elapse(cluster.read(id, "n")), "25")
        assert.lengthOf(filesOf(cluster, id), 1)
      }
      assert.strictEqual(told(yield* elapse(cluster.write("n1", increment("n")))), "26")
    }))

  it.effect("frees the memory of recovered entries after they are compacted", () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1"], 3, often)
      yield* elapse(cluster.leader)
      yield* count(cluster, "n1", 6)
      yield* elapse(cluster.stop("n1"))
      yield* cluster.start("n1")
      yield* elapse(cluster.leader)
      const index = cluster.state("n1").log.base.index + 1
      const found = entryOf(cluster, "n1", index)
      assert.isDefined(yield* Effect.promise(() => Garbage.aliveAfterCollection(found)))
      yield* count(cluster, "n1", 20)
      assert.isAtLeast(cluster.state("n1").log.base.index, index)
      assert.isUndefined(yield* Effect.promise(() => Garbage.aliveAfterCollection(found)))
    }))

  it.effect("whose missing entries were compacted installs the leader's snapshot", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      const away = cluster.ids.find((id) => id !== leader)!
      yield* elapse(cluster.stop(away))
      yield* count(cluster, leader, 40)
      assert.isAbove(cluster.state(leader).log.base.index, cluster.state(leader).termStart)
      yield* cluster.start(away)
      assert.strictEqual(yield* elapse(cluster.read(away, "n")), "40")
      assert.isAbove(cluster.state(away).log.base.index, 10)
      assert.strictEqual(cluster.digest(away), cluster.digest(leader))
    }))

  it.effect("reports an unknown outcome for a write that an installed snapshot covers", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      const [one, other] = cluster.ids.filter((id) => id !== leader)
      // The node receives nothing, but the writes that it forwards still arrive.
      cluster.hub.cut(leader, one!)
      cluster.hub.cut(other!, one!)
      const asking = yield* Effect.forkChild(cluster.write(one!, increment("n")))
      yield* elapse(Effect.sleep(100))
      yield* count(cluster, leader, 40)
      cluster.hub.heal()
      const outcome = yield* elapse(Fiber.join(asking))
      assert.include(["UnknownOutcome", "NoLeader", "1"], told(outcome))
      const n = yield* elapse(cluster.read(one!, "n"))
      if (told(outcome) === "NoLeader") assert.strictEqual(n, "40")
    }))

  it.effect("continues if its disk has no space for a snapshot, and takes one later", () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1"], 5, often)
      yield* elapse(cluster.leader)
      const disk = cluster.disks.get("n1")!
      disk.fault = (operation, file) =>
        operation === "append" && file.endsWith(".partial") ? "NoSpace" : undefined
      yield* count(cluster, "n1", 15)
      assert.deepStrictEqual(yield* elapse(cluster.snapshot("n1")), { _tag: "SnapshotNotTaken" })
      assert.deepStrictEqual(MemoryDisk.fileNames(disk).filter((each) => /partial/.test(each)), [])
      disk.fault = () => undefined
      yield* elapse(Effect.sleep(15_000))
      assert.isAbove(cluster.status("n1").snapshotIndex, 10)
      assert.strictEqual(told(yield* elapse(cluster.write("n1", increment("n")))), "16")
    }))

  it.effect("without disk space for the leader's snapshot retries with growing delays", () =>
    Effect.gen(function*() {
      const warnings: Array<string> = []
      const listen = Logger.make<unknown, void>(({ logLevel, message }) => {
        if (logLevel === "Warn") warnings.push(String(message))
      })
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      const away = cluster.ids.find((id) => id !== leader)!
      yield* elapse(cluster.stop(away))
      yield* count(cluster, leader, 40)
      const disk = cluster.disks.get(away)!
      let writes = 0
      disk.fault = (operation, file) => {
        if (operation !== "append" || file !== "received.partial") return undefined
        return ++writes % 3 === 0 ? "NoSpace" : undefined
      }
      yield* Effect.provide(cluster.start(away), Logger.layer([listen]))
      yield* elapse(Effect.sleep(5_000))
      for (const warning of warnings) assert.match(warning, /^could not store .* no space is left/)
      // The delays are one election timeout, two, four and so on.
      assert.isAtLeast(warnings.length, 3)
      assert.isAtMost(warnings.length, 5)
      assert.isAtMost(writes, 3 * warnings.length + 2)
      disk.fault = () => undefined
      yield* elapse(Effect.sleep(10_000))
      assert.strictEqual(yield* elapse(cluster.read(away, "n")), "40")
    }))

  it.effect("reports a requested snapshot that cannot be written", () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1"], 3)
      yield* elapse(cluster.leader)
      const disk = cluster.disks.get("n1")!
      disk.fault = (operation) => operation === "rename" ? "Failed" : undefined
      yield* elapse(cluster.write("n1", set("x", "1")))
      assert.deepStrictEqual(yield* elapse(cluster.snapshot("n1")), { _tag: "SnapshotNotTaken" })
    }))
})
