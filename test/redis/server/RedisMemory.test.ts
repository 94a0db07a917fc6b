/**
 * What clients notice of the memory limit, compared with Redis. After a change of the settings,
 * every request waits for the reply to the previous one, because here the new limit first goes
 * through the log.
 */
import { afterAll, assert, beforeAll, beforeEach, describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import * as Size from "../../../src/kv/values/Size.ts"
import * as Guarded from "../acl/Guarded.ts"
import type { Words } from "../conversations/Conversation.ts"
import * as Conversations from "../conversations/Conversation.ts"
import * as RedisPair from "../conversations/RedisPair.ts"
import { FakeNode } from "../FakeNode.ts"
import { serve } from "../FakeServer.ts"
import { RawClient, request } from "../RawClient.ts"

const lines = (all: string): ReadonlyArray<string> => all.split("; ")

const words = (line: string): Words => line.split(" ")

/** Two clients take turns, so that each request waits for the reply to the previous one. */
const inTurn = (lines: ReadonlyArray<string>): Conversations.Conversation => ({
  protocol: "2",
  turns: lines.map((line, at) => ({ client: at % 2, words: words(line) }))
})

/** One client sends all requests except the first, which another client sends. */
const after = (first: string, lines: ReadonlyArray<string>): Conversations.Conversation => ({
  protocol: "2",
  turns: [first, ...lines].map((line, at) => ({ client: at === 0 ? 1 : 0, words: words(line) }))
})

/**
 * TTLs, idle times and frequencies change when a second or a minute ends, which can happen during
 * the conversation with only one of the servers. A real difference shows in every attempt.
 */
const BY_THE_CLOCK = { retry: 5 }

describe.skipIf(!RedisPair.isInstalled)("a full cache, compared with Redis", () => {
  const scope = Scope.makeUnsafe()
  let pair: RedisPair.RedisPair

  beforeAll(async () => {
    pair = await Effect.runPromise(Scope.provide(RedisPair.make, scope))
  })

  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  const settle = async (...lines: ReadonlyArray<string>) => {
    await Conversations.withBoth(pair, inTurn(lines))
  }

  beforeEach(() => settle("config set maxmemory 0 maxmemory-policy noeviction"))

  const same = async (conversation: Conversations.Conversation) => {
    const { ours, theirs } = await Conversations.withBoth(pair, conversation)
    const shown = ({ replies }: Conversations.Heard) =>
      replies.map(({ raw }, at) => `${conversation.turns[at]!.words.join(" ")}: ${raw}`)
    assert.deepStrictEqual(shown(ours), shown(theirs))
  }

  const SMALL = ["set a 1", "hset h f 1", "config set maxmemory 1"]

  it(
    "rejects and executes the same commands, with the same replies",
    BY_THE_CLOCK,
    () =>
      same(inTurn([
        ...SMALL,
        ...lines("get a; set a 2; set b 1; incr a; append a x; setrange a 1 x"),
        ...lines("setbit a 1 1"),
        ...lines("getset a x; setnx a x; setnx b x; mset a 1 b 1; msetnx c 1 d 1"),
        ...lines("setex a 9 x"),
        ...lines("hset h f 2; hsetnx h g 1; hincrby h f 1; hincrbyfloat h f 1; hmset h f 1"),
        ...lines("expire a 100; ttl a; persist a; rename a b; renamenx b a; copy a c"),
        ...lines("touch a"),
        ...lines("incrbyfloat a 1; decr a; hget h f; hdel h g; type a; exists a"),
        ...lines("getex a ex 9"),
        ...lines("set a; hset; nope; get h; incr h; object freq a; config get maxmemory"),
        ...lines("hdel h f; set b 1; getdel a; flushall; get b")
      ]))
  )

  it("rejects a command that needs memory after MULTI, and aborts the transaction", () =>
    same({
      protocol: "2",
      turns: [
        ...SMALL.map((line) => ({ client: 0, words: words(line) })),
        ...lines("get a; multi; set b 1; incr b; exec; get b; multi; discard")
          .map((line) => ({ client: 1, words: words(line) }))
      ]
    }))

  it("applies a new limit to the transaction right after CONFIG SET", () =>
    same(after("set a 1", [
      ...lines("config set maxmemory 1; multi; set b 1; exec"),
      ...lines("config set maxmemory 0; multi; set b 1; exec")
    ])))

  it("aborts a transaction that was queued before the cache was full", () =>
    same({
      protocol: "2",
      turns: [
        ...lines("set a 1; multi; get a; set b 1").map((line) => ({
          client: 0,
          words: words(line)
        })),
        { client: 1, words: words("config set maxmemory 1") },
        { client: 0, words: words("exec") },
        { client: 1, words: words("get b") },
        ...lines("multi; set b 1").map((line) => ({ client: 2, words: words(line) })),
        { client: 1, words: words("exists b") },
        { client: 2, words: words("exec") }
      ]
    }))

  it("reports the frequency or the idle time of keys, by the policy", BY_THE_CLOCK, async () => {
    await settle("config set maxmemory-policy allkeys-lfu")
    await same(after("set a x", [
      ...lines("object freq a; get a; object freq a; get a; type a; exists a; ttl a"),
      ...lines("object idletime a; object freq b; object idletime b; object freq")
    ]))
    await settle("config set maxmemory-policy allkeys-lru")
    await same(after("set a x", ["object freq a", "object idletime a", "object idletime b"]))
  })
})

// Redis 7.0 rejects every command after MULTI, so these are the replies of Redis 7.4.
describe("a transaction in a full cache", () => {
  const OOM = "OOM command not allowed when used memory > 'maxmemory'."
  const ABORTED = "EXECABORT Transaction discarded because of previous errors."

  it.live.each(
    [
      ["get a; exists a", ["QUEUED", "QUEUED", ["1", "1"]]],
      ["get a; ping", ["QUEUED", "QUEUED", ["1", "PONG"]]],
      ["expire a 100; del a", ["QUEUED", "QUEUED", ["1", "1"]]],
      ["get a; set b 1; del a", ["QUEUED", OOM, "QUEUED", ABORTED]]
    ] as const
  )("is refused only if a command needs memory: %s", ([calls, replies]) =>
    Effect.gen(function*() {
      for (const first of ["ping", "watch a"]) {
        const { admin } = yield* Guarded.serve({})
        for (const line of ["set a 1", "config set maxmemory 1"]) yield* admin.ask(line)
        expect(yield* admin.ask("set b 1")).toBe(OOM)
        expect((yield* admin.all(first, "multi", ...lines(calls), "exec")).slice(2))
          .toEqual(replies)
      }
    }))

  it.live("is queued if eviction can make room before its EXEC", () =>
    Effect.gen(function*() {
      const node = new FakeNode()
      const { converse } = yield* serve({}, node)
      yield* converse(request("SET", "p:1", `[1,"json",0,null,"p:",7]\n`, "EX", "3600"))
      node.store.limitBytes = 1
      node.store.shares = { ...node.store.shares, keysBytes: 1 }
      expect(yield* converse(request("MULTI"), request("SET", "b", "1")))
        .toBe("+OK\r\n+QUEUED\r\n")
    }))
})

describe("a node whose maxmemory is lowered", () => {
  /** The size of a key of one character with a value of one character. */
  const KEY_BYTES = Size.ofRecords.keyBytes + 2
  const MEMORY_LINES = /^(used_memory|maxmemory|evicted)[^:]*:.*$/gm

  it.live("evicts keys, and reports it in INFO", () =>
    Effect.gen(function*() {
      const pair = yield* RedisPair.ours
      const said = yield* Effect.promise(async () => {
        const client = await RawClient.connect(pair)
        const ask = async (...lines: ReadonlyArray<string>) => {
          for (const line of lines) {
            const { length } = client.received
            client.send(request(...words(line)))
            await client.until((received) => received.length > length)
          }
        }
        // The size at the newest feature level, which a cluster reaches soon after its start.
        while (!client.received.endsWith(`:${KEY_BYTES}\r\n`)) {
          await ask("set a x", "memory usage a")
        }
        const begin = client.received.length
        await ask("set b x", "set c x")
        await ask(`config set maxmemory ${2 * KEY_BYTES} maxmemory-policy allkeys-random`)
        await ask("del nothing", "dbsize")
        await ask("info memory", "info stats", "config resetstat", "info stats")
        client.socket.destroy()
        return client.received.slice(begin)
      })
      const counts = (said.match(/^:\d+/gm) ?? []).map((text) => Number(text.slice(1)))
      assert.deepStrictEqual(counts, [0, 2])
      const lines = (said.match(MEMORY_LINES) ?? []).map((line) => line.trim())
      assert.deepStrictEqual(lines.filter((line) => !line.startsWith("used_memory_rss")), [
        `used_memory:${2 * KEY_BYTES}`,
        `used_memory_human:${2 * KEY_BYTES}B`,
        `used_memory_peak:${3 * KEY_BYTES}`,
        `used_memory_peak_human:${3 * KEY_BYTES}B`,
        `maxmemory:${2 * KEY_BYTES}`,
        `maxmemory_human:${2 * KEY_BYTES}B`,
        `maxmemory_effective:${2 * KEY_BYTES}`,
        "used_memory_reloadable:0",
        "maxmemory_policy:allkeys-random",
        "evicted_clients:0",
        "evicted_keys:1",
        "evicted_clients:0",
        "evicted_keys:0"
      ])
    }))
})
