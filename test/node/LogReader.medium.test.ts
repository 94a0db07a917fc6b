/** Whole nodes that read their logs back from the disk. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Fiber, Logger } from "effect"
import * as Command from "../../src/contract/Command.ts"
import { defaultLimits } from "../../src/raft/State.ts"
import * as MemoryDisk from "../../src/sim/disk/MemoryDisk.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse, increment, told, until } from "./TestCluster.ts"

type Cluster = Effect.Success<ReturnType<typeof TestCluster.make>>

const tailBytes = 500
/** More than ten tails. */
const WRITES = 80
const SEGMENT = "000000000001.log"

const call = (...words: ReadonlyArray<string>) => Command.encodeCall(Command.words(...words))

const count = (cluster: Cluster, id: string) =>
  Effect.forEach(
    Array.from({ length: WRITES }),
    (_, at) => Effect.delay(cluster.write(id, increment("n")), at),
    { concurrency: "unbounded" }
  )

const damage = (cluster: Cluster, id: string) => {
  const disk = cluster.disks.get(id)!
  MemoryDisk.flipBit(disk, SEGMENT, 4 * MemoryDisk.sizeBytes(disk, SEGMENT))
}

const test = (
  title: string,
  body: (
    cluster: Cluster,
    leader: string,
    follower: string,
    logged: ReadonlyArray<string>
  ) => Effect.Effect<void, unknown>
) => {
  const logged: Array<string> = []
  const logger = Logger.make(({ message }) => void logged.push(String(message)))
  it.effect(title, () =>
    Effect.gen(function*() {
      const cluster = yield* TestCluster.make(["n1", "n2", "n3"], 3, {
        ...defaultLimits,
        tailBytes
      })
      const leader = yield* elapse(cluster.leader)
      yield* elapse(cluster.write(leader, increment("warm")))
      yield* body(cluster, leader, cluster.ids.find((id) => id !== leader)!, logged)
    }).pipe(Effect.provide(Logger.layer([logger]))))
}

describe("a follower that was away", () => {
  test(
    "gets the entries from the leader's disk",
    (cluster, leader, follower) =>
      Effect.gen(function*() {
        yield* elapse(cluster.stop(follower))
        yield* elapse(count(cluster, leader))
        expect(cluster.state(leader).log.loadedBytes).toBeLessThanOrEqual(tailBytes)
        yield* cluster.start(follower)
        expect(yield* elapse(cluster.read(follower, "n"))).toBe(`${WRITES}`)
        expect(cluster.meters(follower).snapshotsReceived).toBe(0)
      })
  )

  test(
    "gets a snapshot if they are damaged there, and the leader replaces the file",
    (cluster, leader, follower, logged) =>
      Effect.gen(function*() {
        yield* elapse(cluster.stop(follower))
        yield* elapse(count(cluster, leader))
        damage(cluster, leader)
        yield* cluster.start(follower)
        expect(yield* elapse(cluster.read(follower, "n"))).toBe(`${WRITES}`)
        expect(cluster.meters(follower).snapshotsReceived).toBe(1)
        expect(logged.filter((line) => line.includes(SEGMENT))).toHaveLength(2)
        yield* until(() => !MemoryDisk.exists(cluster.disks.get(leader)!, SEGMENT))
      })
  )
})

describe("ten tails of writes behind a long script", () => {
  const pileUp = (cluster: Cluster, leader: string) =>
    Effect.gen(function*() {
      const script = call("eval", "redis.call('incr', 'n') while true do end", "0")
      yield* Effect.forkChild(cluster.write(leader, script))
      yield* until(() => cluster.store(leader).trials.current !== undefined)
      const wanted = cluster.state(leader).log.last + WRITES
      const writes = yield* Effect.forkChild(count(cluster, leader))
      yield* elapse(Effect.sleep(2 * WRITES))
      yield* until(() => cluster.ids.every((id) => cluster.state(id).commit >= wanted))
      for (const { applied, log } of cluster.ids.map(cluster.state)) {
        expect(log.unloaded).toBeGreaterThan(applied + WRITES / 2)
      }
      return { writes }
    })

  const restart = (cluster: Cluster) =>
    Effect.gen(function*() {
      yield* elapse(Effect.forEach(cluster.ids, cluster.stop, { concurrency: "unbounded" }))
      yield* Effect.forEach(cluster.ids, cluster.start)
      yield* elapse(cluster.leader)
    })

  test(
    "are applied after restarts before and after its verdict",
    (cluster, leader) =>
      Effect.gen(function*() {
        yield* pileUp(cluster, leader)
        yield* restart(cluster)
        yield* elapse(cluster.write(leader, call("script", "kill")))
        expect(yield* elapse(cluster.read(leader, "n"))).toBe(`${WRITES}`)
        yield* restart(cluster)
        for (const id of cluster.ids) expect(yield* elapse(cluster.read(id, "n"))).toBe(`${WRITES}`)
      })
  )

  test(
    "stop a node at which they are damaged",
    (cluster, leader, follower) =>
      Effect.gen(function*() {
        const { writes } = yield* pileUp(cluster, leader)
        damage(cluster, follower)
        yield* elapse(cluster.write(leader, call("script", "kill")))
        const { message } = yield* elapse(Effect.flip(cluster.stopped(follower)))
        expect(message).toMatch(new RegExp(`${SEGMENT}: .* is damaged.*The node stops`))
        expect((yield* elapse(Fiber.join(writes))).map(told)).toContain(`${WRITES}`)
      })
  )
})
