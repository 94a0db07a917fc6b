import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { WORDS_AT_ONCE } from "../../../src/base/Steps.ts"
import { serve } from "../FakeServer.ts"
import { request } from "../RawClient.ts"

const lines = (...requests: ReadonlyArray<string>): string =>
  requests.map((line) => request(...line.split(" "))).join("")

/** A server with the keys `a` and `b`, whose node grants every read in the mode `lease` at once. */
const direct = Effect.gen(function*() {
  const { converse, node, ...server } = yield* serve({ reads: "lease" })
  const say = (...requests: ReadonlyArray<string>) =>
    Effect.map(converse(lines(...requests)), (text) => text.trim().split("\r\n").join(" "))
  yield* say("MSET a 1 b 2")
  node.allowsNow = () => true
  return { ...server, node, say }
})

/** What a node says while an entry that writes `b` is not applied. */
const exceptB = (keys: ReadonlyArray<string> | undefined) => keys?.includes("b") === false

describe("a read that the node grants at once", () => {
  it.live("needs no request to the node, and a pipeline asks once", () =>
    Effect.gen(function*() {
      const { node, say } = yield* direct
      assert.strictEqual(yield* say("GET a", "MGET a b", "DBSIZE"), "$1 1 *2 $1 1 $1 2 :2")
      assert.deepStrictEqual([node.grantedNow, node.modes], [["lease"], []])
    }))

  it.live("does not serve a request that arrives later, or one in another mode", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* direct
      const client = yield* connect
      client.send(lines("GET a", "RAFT READ linearizable GET b"))
      yield* Effect.promise(() => client.until((text) => text.endsWith("2\r\n")))
      node.allowsNow = () => false
      client.send(lines("GET a"))
      yield* Effect.promise(() => client.until((text) => text.endsWith("1\r\n")))
      assert.deepStrictEqual(node.modes, ["linearizable", "lease"])
    }))

  it.live("for its own keys does not serve a read of other keys", () =>
    Effect.gen(function*() {
      const { node, say } = yield* direct
      node.allowsNow = exceptB
      assert.strictEqual(yield* say("GET a", "EXISTS a c", "MGET a b"), "$1 1 :1 *2 $1 1 $1 2")
      assert.deepStrictEqual([node.grantedNow, node.modes], [["lease a", "lease a c"], ["lease"]])
    }))

  for (
    const [name, read] of [
      ["SCAN", "SCAN 0"],
      ["SSUBSCRIBE", "SSUBSCRIBE a"],
      ["a long EXISTS", `EXISTS${" a".repeat(WORDS_AT_ONCE)}`]
    ] as const
  ) {
    it.live(`must hold for all keys to serve ${name}`, () =>
      Effect.gen(function*() {
        const { node, say } = yield* direct
        node.allowsNow = exceptB
        yield* say(read)
        assert.deepStrictEqual([node.grantedNow, node.modes], [[], ["lease"]])
      }))
  }

  it.live("shows the earlier writes of its connection, and none of the later ones", () =>
    Effect.gen(function*() {
      const { say } = yield* direct
      assert.strictEqual(
        yield* say("GET a", "INCR a", "GET a", "INCR a", "GET a"),
        "$1 1 :2 $1 2 :3 $1 3"
      )
    }))

  it.live("is answered after an earlier read that has to wait", () =>
    Effect.gen(function*() {
      const { say } = yield* direct
      assert.strictEqual(yield* say("RAFT READ linearizable GET b", "GET a"), "$1 2 $1 1")
    }))

  it.live("waits for the leader's time at an overdue key, which a stale read hides", () =>
    Effect.gen(function*() {
      const { node, say } = yield* direct
      yield* say("PEXPIRE a 100")
      Object.assign(node.clocks, { own: 100, leader: 99 })
      assert.strictEqual(yield* say("RAFT READ stale GET a"), "$-1")
      assert.deepStrictEqual(node.modes, [])
      assert.strictEqual(yield* say("GET a"), "$1 1")
      assert.deepStrictEqual(node.modes, ["timed"])
    }))

  it.live("is tracked for client-side caching", () =>
    Effect.gen(function*() {
      const { connect, node, say } = yield* direct
      const client = yield* connect
      client.send(lines("HELLO 3", "CLIENT TRACKING ON", "GET b"))
      const cached = yield* Effect.promise(() => client.until((text) => text.endsWith("\n2\r\n")))
      yield* say("SET b 3")
      client.send(lines("GET b"))
      const all = yield* Effect.promise(() => client.until((text) => text.endsWith("\n3\r\n")))
      assert.strictEqual(
        all.slice(cached.length),
        ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nb\r\n$1\r\n3\r\n"
      )
      assert.deepStrictEqual(node.modes, [])
    }))
})
