import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import * as MemoryDisk from "../../src/sim/disk/MemoryDisk.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, increment, set, told } from "./TestCluster.ts"

const three = TestCluster.make(["n1", "n2", "n3"], 7)

type Cluster = Effect.Success<typeof three>

const others = (cluster: Cluster, id: string) => cluster.ids.filter((each) => each !== id)

/** All nodes have the same state after each has served a read. */
const agree = (cluster: Cluster) =>
  Effect.gen(function*() {
    yield* elapse(Effect.forEach(cluster.ids, (id) => cluster.read(id, "x"), { concurrency: 3 }))
    const [first, ...rest] = cluster.ids.map(cluster.digest)
    for (const digest of rest) assert.strictEqual(digest, first)
  })

describe.concurrent("three nodes", () => {
  it.effect("elect a leader, and each node reads what any node has written", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      yield* elapse(cluster.leader)
      for (const id of cluster.ids) {
        assert.strictEqual(told(yield* elapse(cluster.write(id, set("x", id)))), "Ok")
        for (const reader of cluster.ids) {
          assert.strictEqual(yield* elapse(cluster.read(reader, "x")), id)
        }
      }
      yield* agree(cluster)
    }))

  it.effect("keep the order of writes from one node", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      const [follower] = others(cluster, leader)
      const outcomes = yield* elapse(Effect.all(
        Array.from({ length: 50 }, () => cluster.write(follower!, increment("n"))),
        { concurrency: "unbounded" }
      ))
      assert.deepStrictEqual(outcomes.map(told), outcomes.map((_, i) => String(i + 1)))
    }))

  it.effect("continue without a leader that is cut off, which serves no stale reads", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const old = yield* elapse(cluster.leader)
      yield* elapse(cluster.write(old, set("x", "before")))
      cluster.hub.isolate(old)
      const stale = yield* Effect.forkChild(cluster.read(old, "x"))
      const hanging = yield* Effect.forkChild(cluster.write(old, set("y", "from the old leader")))
      const [here] = others(cluster, old)
      assert.strictEqual(told(yield* elapse(cluster.write(here!, set("x", "after")))), "Ok")
      assert.strictEqual(yield* elapse(Fiber.join(stale)), "NoLeader")
      assert.strictEqual(told(yield* elapse(Fiber.join(hanging))), "UnknownOutcome")
      cluster.hub.heal()
      assert.strictEqual(yield* elapse(cluster.read(old, "x")), "after")
      yield* agree(cluster)
    }))

  it.effect("complete a write once if its leader was cut off for a short time", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const old = yield* elapse(cluster.leader)
      cluster.hub.isolate(old)
      const fiber = yield* Effect.forkChild(cluster.write(old, increment("n")))
      yield* elapse(Effect.sleep(1_500))
      cluster.hub.heal()
      assert.strictEqual(told(yield* elapse(Fiber.join(fiber))), "1")
      assert.strictEqual(yield* elapse(cluster.read(old, "n")), "1")
    }))

  it.effect("keep all data when all of them restart", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      yield* elapse(cluster.leader)
      for (let i = 0; i < 5; i++) yield* elapse(cluster.write("n1", increment("n")))
      yield* elapse(Effect.forEach(cluster.ids, cluster.stop))
      yield* Effect.forEach(cluster.ids, cluster.start)
      assert.strictEqual(yield* elapse(cluster.read("n2", "n")), "5")
      assert.strictEqual(told(yield* elapse(cluster.write("n2", increment("n")))), "6")
      yield* agree(cluster)
    }))

  it.effect("keep all acknowledged writes when all of them lose power", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      yield* elapse(cluster.leader)
      for (let i = 0; i < 5; i++) yield* elapse(cluster.write("n3", increment("n")))
      for (const disk of cluster.disks.values()) MemoryDisk.crash(disk)
      yield* elapse(Effect.forEach(cluster.ids, cluster.stop))
      yield* Effect.forEach(cluster.ids, cluster.start)
      assert.strictEqual(yield* elapse(cluster.read("n1", "n")), "5")
    }))

  it.effect("apply each write once if messages are lost, repeated, delayed and reordered", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      yield* elapse(cluster.leader)
      cluster.hub.setFaults({
        dropProbability: 0.1,
        duplicateProbability: 0.1,
        reorderProbability: 0.1,
        delayMaxMillis: 40
      })
      const outcomes = yield* elapse(Effect.forEach(
        cluster.ids.flatMap((id) => Array.from({ length: 10 }, () => id)),
        (id) => cluster.write(id, increment("n")),
        { concurrency: "unbounded" }
      ))
      const done = outcomes.filter((outcome) => outcome._tag === "Done").map(told)
      assert.strictEqual(new Set(done).size, done.length)
      cluster.hub.setFaults({ dropProbability: 0, duplicateProbability: 0, reorderProbability: 0 })
      const total = Number(yield* elapse(cluster.read("n1", "n")))
      assert.isAtLeast(total, done.length)
      assert.isAtMost(total, outcomes.length)
      yield* agree(cluster)
    }))

  it.effect("refuse requests without a majority, and do not apply them later", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      const [alone, gone] = others(cluster, leader)
      yield* elapse(Effect.all([cluster.stop(leader), cluster.stop(gone!)]))
      yield* elapse(Effect.sleep(2_000))
      assert.strictEqual(told(yield* elapse(cluster.write(alone!, increment("n")))), "NoLeader")
      assert.strictEqual(yield* elapse(cluster.read(alone!, "n")), "NoLeader")
      yield* cluster.start(leader)
      assert.strictEqual(told(yield* elapse(cluster.write(alone!, increment("n")))), "1")
      yield* cluster.start(gone!)
      yield* agree(cluster)
    }))
})

describe.concurrent("a node", () => {
  it.effect("is the leader at once if it is the only member", () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1"], 1)
      yield* TestCluster.elapse(cluster.leader)
      assert.strictEqual(told(yield* elapse(cluster.write("n1", increment("n")))), "1")
      assert.strictEqual(yield* elapse(cluster.read("n1", "n")), "1")
    }))

  it.effect("reports for how long its disk has stalled", () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1"], 1)
      yield* elapse(cluster.write("n1", increment("n")))
      const gate = cluster.gate("n1")
      yield* Effect.addFinalizer(() => gate.open)
      yield* gate.close
      yield* elapse(Effect.zip(cluster.write("n1", increment("n")), Effect.sleep(2_000)))
      assert.isAbove(cluster.status("n1").diskWaitMillis!, 5_000)
      yield* gate.open
      yield* elapse(Effect.sleep(1_000))
      assert.strictEqual(cluster.status("n1").diskWaitMillis, 0)
    }))

  it.effect("that is removed while its disk stalls answers pending requests, then stops", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      // Wait until the feature level has been raised.
      yield* elapse(Effect.sleep(1_000))
      const gate = cluster.gate(leader)
      yield* Effect.addFinalizer(() => gate.open)
      yield* gate.close
      const removal = yield* Effect.forkChild(cluster.changeMembers(leader, { remove: [leader] }))
      const write = yield* Effect.forkChild(cluster.write(leader, increment("n")))
      assert.strictEqual(told(yield* elapse(Fiber.join(write))), "Stopping")
      assert.strictEqual((yield* elapse(Fiber.join(removal)))._tag, "UnknownOutcome")
      yield* gate.open
      assert.strictEqual((yield* elapse(Effect.flip(cluster.stopped(leader))))._tag, "Removed")
    }))

  it.effect("whose disk fails stops and answers pending requests, and the others continue", () =>
    Effect.gen(function*() {
      const cluster = yield* three
      const leader = yield* elapse(cluster.leader)
      MemoryDisk.failNext(cluster.disks.get(leader)!, "sync", "Failed")
      const outcome = yield* elapse(cluster.write(leader, increment("n")))
      assert.strictEqual(told(outcome), "UnknownOutcome")
      assert.strictEqual(told(yield* elapse(cluster.write(leader, increment("n")))), "Stopping")
      const [here] = others(cluster, leader)
      assert.match(told(yield* elapse(cluster.write(here!, increment("n")))), /^[12]$/)
    }))
})
