/**
 * A cluster that is recovered from the folder of one member repeats no revision and no fencing
 * token of the old cluster, whichever entries that folder lacks.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, References } from "effect"
import { TestClock } from "effect/testing"
import * as Command from "../../src/contract/Command.ts"
import * as IndexBump from "../../src/node/IndexBump.ts"
import * as NewCluster from "../../src/node/log/NewCluster.ts"
import { Disk } from "../../src/service/Disk.ts"
import * as MemoryDisk from "../../src/sim/disk/MemoryDisk.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, increment, told } from "./TestCluster.ts"

const NOW_MILLIS = Date.UTC(2030, 0, 1)

type Cluster = Effect.Success<ReturnType<typeof TestCluster.make>>

let leases = 0

/** Takes a lease that nobody holds. Returns its token, and the index of the entry. */
const takeLease = (cluster: Cluster, id: string, name = `lease ${leases}`) =>
  Effect.map(
    elapse(cluster.write(
      id,
      Command.encode({
        _tag: "TakeLease",
        mode: "IfFree",
        name,
        node: id,
        process: ++leases,
        number: 1,
        permits: 1,
        ttlMillis: 3_600_000
      })
    )),
    (outcome) => {
      assert(outcome._tag === "Done")
      return { token: Number(told(outcome)), revision: outcome.index }
    }
  )

/** Runs a cluster whose n1 misses the last entries. Returns its folder, and the last numbers. */
const oldCluster = (hasSnapshot: boolean) =>
  Effect.scoped(Effect.gen(function*() {
    yield* TestClock.setTime(NOW_MILLIS)
    const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 1)
    yield* elapse(cluster.write("n1", increment("count")))
    yield* takeLease(cluster, "n1", "held")
    if (hasSnapshot) yield* elapse(cluster.snapshot("n1"))
    yield* elapse(cluster.write("n1", increment("count")))
    yield* elapse(cluster.stop("n1"))
    const given = yield* Effect.replicateEffect(Effect.suspend(() => takeLease(cluster, "n2")), 5)
    return { folder: cluster.disks.get("n1")!, last: given.at(-1)! }
  }))

const recover = (from: MemoryDisk.MemoryDisk) =>
  Effect.gen(function*() {
    const source = yield* Effect.provide(Disk, MemoryDisk.layer(from))
    const survivor = yield* Effect.provideService(NewCluster.read, Disk, source)
    const folder = MemoryDisk.make()
    const making = NewCluster.make(survivor, source, { id: "n1", address: "" })
    yield* Effect.provide(making, MemoryDisk.layer(folder))
    return folder
  })

/** A cluster whose only node, n1, has this folder and does not run yet. */
const clusterOn = (folder: MemoryDisk.MemoryDisk) =>
  Effect.gen(function*() {
    const cluster = yield* TestCluster.make(["n1"], 1)
    yield* elapse(cluster.stop("n1"))
    cluster.disks.set("n1", folder)
    return cluster
  })

const firstLeaseOn = (folder: MemoryDisk.MemoryDisk) =>
  Effect.scoped(Effect.gen(function*() {
    const cluster = yield* clusterOn(folder)
    yield* elapse(cluster.start("n1"))
    assert.strictEqual(yield* elapse(cluster.read("n1", "count")), "2")
    return yield* takeLease(cluster, "n1")
  }))

type Numbers = Effect.Success<ReturnType<typeof takeLease>>

const assertAbove = (later: Numbers, earlier: Numbers): void => {
  assert.isAbove(later.token, earlier.token)
  assert.isAbove(later.revision, earlier.revision)
}

const quietly = Effect.provideService(References.MinimumLogLevel, "None")

describe("a recovered cluster", () => {
  for (const hasSnapshot of [false, true]) {
    it.effect(
      `has the data, and higher numbers than the old one: snapshot ${hasSnapshot}`,
      () =>
        quietly(Effect.gen(function*() {
          const { folder, last } = yield* oldCluster(hasSnapshot)
          assertAbove(yield* firstLeaseOn(yield* recover(folder)), last)
        }))
    )
  }

  it.effect("keeps a long script that has a verdict, and undoes one that has none", () =>
    quietly(Effect.scoped(Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1"], 1)
      const counting = (times: string) =>
        Command.encodeCall(
          Command.words("eval", `redis.call("incr", "count") for _ = 1, ${times} do end`, "0")
        )
      for (const _ of [1, 2]) yield* elapse(cluster.write("n1", counting("1e6")))
      yield* Effect.forkChild(cluster.write("n1", counting("math.huge")))
      yield* elapse(
        Effect.repeat(Effect.sleep(50), { until: () => cluster.status("n1").busy !== undefined })
      )
      yield* elapse(cluster.stop("n1"))
      yield* firstLeaseOn(yield* recover(cluster.disks.get("n1")!))
    }))))

  it.effect("has higher numbers than one that was recovered earlier from the same folder", () =>
    quietly(Effect.gen(function*() {
      const { folder: original } = yield* oldCluster(false)
      // This folder has high numbers already, so that no fixed gap would do.
      const folder = yield* recover(original)
      yield* firstLeaseOn(folder)
      const first = yield* firstLeaseOn(yield* recover(folder))
      assertAbove(yield* firstLeaseOn(yield* recover(folder)), first)
    })))

  it.effect("has no leases", () =>
    quietly(Effect.scoped(Effect.gen(function*() {
      const { folder, last } = yield* oldCluster(true)
      const cluster = yield* clusterOn(yield* recover(folder))
      yield* elapse(cluster.start("n1"))
      assertAbove(yield* takeLease(cluster, "n1", "held"), last)
    }))))

  it.effect("goes on counting after a restart", () =>
    quietly(Effect.gen(function*() {
      const folder = yield* recover((yield* oldCluster(false)).folder)
      const first = yield* firstLeaseOn(folder)
      assert.strictEqual((yield* firstLeaseOn(folder)).token, first.token + 1)
    })))

  it.effect("has higher numbers if the survivor never had a leader", () =>
    quietly(Effect.scoped(Effect.gen(function*() {
      yield* TestClock.setTime(NOW_MILLIS)
      const old = yield* TestCluster.make(["n1", "n2", "n3"], 1)
      yield* elapse(old.stop("n1"))
      yield* elapse(old.write("n2", increment("count")))
      const { lastIndex } = old.status("n2")
      const cluster = yield* clusterOn(yield* recover(old.disks.get("n1")!))
      yield* elapse(cluster.start("n1"))
      assertAbove(yield* takeLease(cluster, "n1"), { token: lastIndex, revision: lastIndex })
    }))))

  it.effect("has the data and higher numbers after a power cut during its first start", () =>
    quietly(Effect.gen(function*() {
      const { folder: survivor, last } = yield* oldCluster(true)
      const recovered = yield* recover(survivor)
      for (let operations = 0, hasFailed = true; hasFailed; operations++) {
        const folder = MemoryDisk.copy(recovered)
        let left = operations
        folder.fault = () => left-- > 0 ? undefined : "Failed"
        const start = Effect.flatMap(clusterOn(folder), (cluster) => elapse(cluster.start("n1")))
        hasFailed = Exit.isFailure(yield* Effect.exit(Effect.scoped(start)))
        folder.fault = () => undefined
        MemoryDisk.crash(folder)
        assertAbove(yield* firstLeaseOn(folder), last)
      }
    })))
})

describe("the index at which a recovered cluster continues", () => {
  it("is far above the old one even if the clock is behind", () => {
    const last = IndexBump.target(0, NOW_MILLIS)
    assert.isAbove(IndexBump.target(last, NOW_MILLIS - 1), last + 1e12)
    assert.isAbove(IndexBump.target(7, 0), 1e12)
  })
})
