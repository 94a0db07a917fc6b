/** Reads of keys that have expired by the clock of their node, but not by the log's clock. */
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Layer, Option, Result, Stream } from "effect"
import * as MemoryNode from "../../../src/cache/embedded/MemoryNode.ts"
import * as NodeService from "../../../src/cache/embedded/NodeService.ts"
import * as Keys from "../../../src/cache/keys/Keys.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as NodeOptions from "../../../src/live/NodeOptions.ts"
import { Node } from "../../../src/node/Node.ts"

const TTL_MILLIS = 3_600_000

interface World {
  /** The leader's clock. Setting it wakes no node, as when the event loop is blocked. */
  leaderMillis: number
  /** How far the clock of the node that reads is ahead of the leader's. */
  aheadMillis: number
  timedReads: number
}

/** Runs a test on a cache in which `gone` has a TTL, and `kept` has none. */
const withCache =
  <E>(test: (world: World) => Effect.Effect<void, E, RaftCache.RaftCache>) => () => {
    const world: World = { leaderMillis: 1_000, aheadMillis: 0, timedReads: 0 }
    const reading = Effect.map(Node, (node) =>
      Node.of({
        ...node,
        readNow: (mode, keys) => {
          const nowMillis = node.readNow?.(mode, keys)
          return nowMillis === undefined ? undefined : nowMillis + world.aheadMillis
        },
        read: (answer, mode) => {
          if (mode === "timed") world.timedReads++
          node.read((outcome) => {
            if (!("nowMillis" in outcome)) return answer(outcome)
            answer({ ...outcome, nowMillis: outcome.nowMillis + world.aheadMillis })
          }, mode)
        }
      }))
    const layer = NodeService.layer(NodeOptions.defaults).pipe(
      Layer.provide(Layer.effect(Node, reading)),
      Layer.provide(RaftCache.layerMemory),
      Layer.provideMerge(Layer.succeed(Clock.Clock, MemoryNode.clockOf(() => world.leaderMillis)))
    )
    const written = RaftCache.setMany([["gone", "old", { ttl: TTL_MILLIS }], ["kept", "1"]])
    return Effect.provide(Effect.andThen(written, test(world)), layer)
  }

const get = (key: string, reads?: RaftCache.ReadMode) =>
  Effect.flatMap(RaftCache.RaftCache, (cache) => cache.get(key, reads))

const listed = Keys.changes("g", { after: 0 }).pipe(
  Stream.takeUntil(({ _tag }) => _tag === "Synced"),
  Stream.runCollect,
  Effect.map((changes) => changes.some(({ _tag }) => _tag === "Set"))
)

/** Each way to read, and whether it shows the key `gone`. */
const SHOWS: Record<string, Effect.Effect<boolean, unknown, RaftCache.RaftCache>> = {
  get: Effect.map(get("gone"), Option.isSome),
  "a lease read": Effect.map(get("gone", "lease"), Option.isSome),
  getMany: Effect.map(RaftCache.getMany(["kept", "gone"]), (all) => all.every(Option.isSome)),
  ttl: Effect.map(RaftCache.ttl("gone"), Option.isSome),
  transaction: RaftCache.transaction((tx) => Result.succeed(Option.isSome(tx.get("gone")))),
  getOrSet: Effect.map(
    RaftCache.getOrSet("gone", Effect.succeed("new"), { ttl: 1_000 }),
    (value) => value === "old"
  ),
  size: Effect.map(Keys.size("g"), (size) => size > 0),
  changes: listed
}

describe("a key that has expired by the node's clock, but not by the log's,", () => {
  for (const [name, shows] of Object.entries(SHOWS)) {
    it.live(
      `is gone for ${name}`,
      withCache((world) =>
        Effect.gen(function*() {
          world.leaderMillis += TTL_MILLIS
          assert.isFalse(yield* shows)
        })
      )
    )

    it.live(
      `exists for ${name} while the leader's clock says so`,
      withCache((world) =>
        Effect.gen(function*() {
          world.aheadMillis = TTL_MILLIS
          assert.isTrue(yield* shows)
          assert.strictEqual(world.timedReads, 1)
        })
      )
    )
  }

  it.live(
    "is hidden from a stale read, and delays no read of another key",
    withCache((world) =>
      Effect.gen(function*() {
        world.aheadMillis = TTL_MILLIS
        assert.deepStrictEqual(yield* get("gone", "stale"), Option.none())
        assert.deepStrictEqual(yield* get("kept"), Option.some("1"))
        assert.strictEqual(yield* Keys.size("k"), 1)
        assert.strictEqual(world.timedReads, 0)
      })
    )
  )

  it.live(
    "is changed and deleted also by a caller whose reads are stale",
    withCache((world) =>
      Effect.gen(function*() {
        world.aheadMillis = TTL_MILLIS
        yield* RaftCache.transaction((tx) =>
          Result.succeed(tx.set("copy", Option.getOrElse(tx.get("gone"), () => "none")))
        )
        assert.deepStrictEqual(yield* get("copy"), Option.some("old"))
        assert.strictEqual(yield* Keys.deletePrefix("g"), 1)
      }).pipe(RaftCache.withRequestOptions({ reads: "stale" }))
    )
  )
})
