import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { WORDS_AT_ONCE } from "../../../src/base/Steps.ts"
import * as KeySlot from "../../../src/redis/state/KeySlot.ts"
import { serve } from "../FakeServer.ts"
import { request } from "../RawClient.ts"

const TTL_MILLIS = 100

const lines = (...requests: ReadonlyArray<string>): string =>
  requests.map((line) => request(...line.split(" "))).join("")

/**
 * A server whose key `gone` and field `old` have expired by the clocks of the node and the leader.
 * The log's clock is behind.
 */
const overdue = Effect.gen(function*() {
  const { converse, node, ...server } = yield* serve()
  const say = (...requests: ReadonlyArray<string>) =>
    Effect.map(converse(lines(...requests)), (text) => text.trim().split("\r\n").join(" "))
  yield* say(
    `SET gone v PX ${TTL_MILLIS}`,
    `SET kept v PX ${TTL_MILLIS + 1}`,
    "HSET hash old 1 new 2",
    `HPEXPIRE hash ${TTL_MILLIS} FIELDS 1 old`
  )
  Object.assign(node.clocks, { own: TTL_MILLIS, leader: TTL_MILLIS })
  return { ...server, node, say }
})

const READS: ReadonlyArray<readonly [name: string, read: string, reply: string]> = [
  ["GET", "GET gone", "$-1"],
  ["MGET", "MGET kept gone", "*2 $1 v $-1"],
  ["a long EXISTS", `EXISTS kept${" gone".repeat(WORDS_AT_ONCE + 1)}`, ":1"],
  ["HGET", "HGET hash old", "$-1"],
  ["HGETALL", "HGETALL hash", "*2 $3 new $1 2"],
  ["HSCAN", "HSCAN hash 0", "*2 $1 0 *2 $3 new $1 2"],
  ["KEYS", "KEYS g*", "*0"],
  ["SCAN", "SCAN 0 MATCH g*", "*2 $1 0 *0"],
  ["GETKEYSINSLOT", `CLUSTER GETKEYSINSLOT ${KeySlot.of(Buffer.from("gone"))} 1`, "*0"]
]

describe("what has expired by the node's clock, but not by the log's,", () => {
  for (const [name, read, reply] of READS) {
    it.live(`makes ${name} wait for the leader's time`, () =>
      Effect.gen(function*() {
        const { node, say } = yield* overdue
        assert.strictEqual(yield* say(read), reply)
        assert.deepStrictEqual(node.modes, ["linearizable", "timed"])
      }))

    it.live(`is hidden from ${name} as a stale read`, () =>
      Effect.gen(function*() {
        const { node, say } = yield* overdue
        assert.strictEqual(yield* say(`RAFT READ stale ${read}`), reply)
        assert.deepStrictEqual(node.modes, ["stale"])
      }))
  }

  it.live("does not delay reads of other keys", () =>
    Effect.gen(function*() {
      const { node, say } = yield* overdue
      assert.strictEqual(yield* say("MGET kept absent"), "*2 $1 v $-1")
      assert.deepStrictEqual(node.modes, ["linearizable"])
    }))

  it.live("is returned if the leader's clock is slower, after one wait for a pipeline", () =>
    Effect.gen(function*() {
      const { node, say } = yield* overdue
      node.clocks.leader = TTL_MILLIS - 1
      assert.strictEqual(yield* say("GET gone", "HGET hash old"), "$1 v $1 1")
      assert.deepStrictEqual(node.modes, ["linearizable", "timed"])
      assert.deepStrictEqual([node.store.lookups.hits, node.store.lookups.misses], [2, 0])
    }))

  it.live("is absent for WATCH, so that its removal does not abort the transaction", () =>
    Effect.gen(function*() {
      const { say } = yield* overdue
      assert.strictEqual(
        yield* say("WATCH gone", "GET gone", "MULTI", "SET gone mine", "EXEC"),
        "+OK $-1 +OK +QUEUED *1 +OK"
      )
    }))

  it.live("is not returned if the leader's time does not come", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* overdue
      const client = yield* connect
      const before = node.calls.length
      node.held = true
      client.send(lines("GET gone"))
      const next = (nth: number) =>
        Effect.promise(async () => (await node.called(before + nth)).at(-1)!)
      const confirmation = yield* next(1)
      confirmation.answer()
      const timed = yield* next(2)
      timed.answer({ _tag: "Refused", reason: "NoLeader" })
      const reply = yield* Effect.promise(() => client.until((text) => text.endsWith("\r\n")))
      assert.match(reply, /^-CLUSTERDOWN/)
    }))

  it.live("is invalidated for a client with tracking before a read shows it as gone", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* overdue
      const client = yield* connect
      node.clocks.own = 0
      client.send(lines("HELLO 3", "CLIENT TRACKING ON", "GET gone"))
      const cached = yield* Effect.promise(() => client.until((text) => text.endsWith("\nv\r\n")))
      node.clocks.own = TTL_MILLIS
      client.send(lines("GET gone"))
      const all = yield* Effect.promise(() => client.until((text) => text.endsWith("_\r\n")))
      assert.strictEqual(
        all.slice(cached.length),
        ">2\r\n$10\r\ninvalidate\r\n*1\r\n$4\r\ngone\r\n_\r\n"
      )
    }))
})
