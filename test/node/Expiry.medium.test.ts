import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import * as Command from "../../src/contract/Command.ts"
import * as EncodedReply from "../../src/contract/replies/EncodedReply.ts"
import type { WriteOutcome } from "../../src/node/Node.ts"
import * as TestCluster from "./TestCluster.ts"
import { elapse } from "./TestCluster.ts"

const IDS = ["n1", "n2", "n3"]
const TTL_MILLIS = 3_000

/** Takes a lock, and answers when it expires. */
const lock = Command.encode({
  _tag: "Transaction",
  watched: [],
  calls: [
    Command.words("set", "lock", "me", "px", String(TTL_MILLIS)),
    Command.words("pexpiretime", "lock")
  ]
})

const expiryOf = (outcome: WriteOutcome): number => {
  const answer = outcome._tag === "Done" ? EncodedReply.read(outcome.answer) : undefined
  const last = answer?._tag === "List" ? answer.items.at(-1) : undefined
  return last?._tag === "Integer" ? Number(last.value) : assert.fail(TestCluster.told(outcome))
}

/** A cluster that has carried out a write. */
const make = (ids: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const cluster = yield* TestCluster.make(ids, 1)
    const leader = yield* elapse(cluster.leader)
    yield* elapse(cluster.write(leader, TestCluster.set("a", "1")))
    return { cluster, leader, followers: ids.filter((id) => id !== leader) }
  })

describe("a key lives at least its TTL from when its command was sent", () => {
  it.effect("a millisecond after another write", () =>
    Effect.gen(function*() {
      const { cluster, leader } = yield* make(["n1"])
      yield* cluster.write(leader, TestCluster.set("a", "2"))
      yield* TestClock.adjust(1)
      const sentAt = yield* Clock.currentTimeMillis
      assert.strictEqual(expiryOf(yield* cluster.write(leader, lock)), sentAt + TTL_MILLIS)
    }))

  it.effect("while an earlier write waits for a majority", () =>
    Effect.gen(function*() {
      const { cluster, leader } = yield* make(IDS)
      cluster.hub.isolate(leader)
      yield* Effect.forkChild(cluster.write(leader, TestCluster.set("a", "2")))
      yield* TestClock.adjust(100)
      const sentAt = yield* Clock.currentTimeMillis
      const locking = yield* Effect.forkChild(cluster.write(leader, lock))
      yield* TestClock.adjust(10)
      cluster.hub.heal()
      assert.isAtLeast(expiryOf(yield* elapse(Fiber.join(locking))), sentAt + TTL_MILLIS)
    }))

  it.effect("if the forwarded command is lost, and its node then becomes the leader", () =>
    Effect.gen(function*() {
      const { cluster, followers: [next], leader } = yield* make(IDS)
      yield* TestClock.adjust(1_000)
      cluster.hub.cut(next!, leader)
      const sentAt = yield* Clock.currentTimeMillis
      const locking = yield* Effect.forkChild(cluster.write(next!, lock))
      yield* TestClock.adjust(10)
      yield* Effect.forkChild(cluster.transfer(leader, next))
      assert.isAtLeast(expiryOf(yield* elapse(Fiber.join(locking))), sentAt + TTL_MILLIS)
      assert.strictEqual(cluster.status(next!).role, "Leader")
    }))
})
