/** What a connection does with its database, where the comparison with Redis does not reach. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { serve } from "../FakeServer.js"
import { request } from "../RawClient.js"

const lines = (...all: ReadonlyArray<string>): string =>
  all.map((line) => request(...line.split(" "))).join("")

describe("a connection that has selected a database", () => {
  it.scopedLive("waits for a key of that database alone", () =>
    Effect.gen(function*() {
      const { ask, connect, converse } = yield* serve()
      const [zero, one] = [yield* connect, yield* connect]
      zero.send(lines("PING", "BLPOP q 0"))
      one.send(lines("SELECT 1", "BLPOP q 0"))
      yield* Effect.promise(() => Promise.all([zero, one].map((each) => each.until(Boolean))))
      yield* converse(lines("SELECT 1", "RPUSH q first", "SELECT 2", "RPUSH q second"))
      yield* Effect.promise(() => one.until((text) => text.includes("first")))
      expect(zero.received).toBe("+PONG\r\n")
      yield* ask("SWAPDB", "0", "2")
      yield* Effect.promise(() => zero.until((text) => text.includes("second")))
    }))

  it.scopedLive("notices an absent watched key that SWAPDB has brought for a while", () =>
    Effect.gen(function*() {
      const { converse } = yield* serve()
      const swaps = lines("SET k v", "SELECT 1", "WATCH k", "SWAPDB 0 1", "SWAPDB 0 1")
      expect(yield* converse(swaps, lines("MULTI", "PING", "EXEC"))).toMatch(/\*-1\r\n$/)
    }))

  it.scopedLive("is not told of a cluster, which would have only database 0", () =>
    Effect.gen(function*() {
      const { converse } = yield* serve()
      const asked = lines("INFO cluster", "CONFIG GET cluster-enabled")
      const replies = yield* converse(lines("SELECT 1"), asked, lines("SELECT 0"), asked)
      expect(replies.match(/(?<=cluster_enabled:)\d|^(yes|no)/gm)).toEqual(["0", "no", "1", "yes"])
    }))

  it.scopedLive("shows in CLIENT INFO and INFO, until RESET", () =>
    Effect.gen(function*() {
      const { converse } = yield* serve()
      const asked = lines("SELECT 7", "SETEX k 100 v", "CLIENT INFO", "INFO keyspace")
      expect(yield* converse(asked, lines("RESET", "CLIENT INFO")))
        .toMatch(/ db=7 .*db7:keys=1,expires=1,avg_ttl=0\r\n.* db=0 /s)
    }))
})

describe("below the feature level of databases", () => {
  const older = Effect.tap(Effect.suspend(serve), ({ node }) => {
    Object.assign(node, { featureLevel: 6, membersBlocking: [{ id: "n3", isDisconnected: false }] })
  })

  it.scopedLive("SELECT 1 is refused by name, and then FLUSHDB, until SELECT 0", () =>
    Effect.gen(function*() {
      const { converse } = yield* older
      const sent = lines("SET k v", "SELECT 1", "FLUSHDB", "EXISTS k", "SELECT 0", "FLUSHDB")
      expect((yield* converse(sent)).split("\r\n")).toEqual([
        "+OK",
        expect.stringMatching(/^-ERR DB index is out of range: SELECT needs .* n3 cannot/),
        expect.stringMatching(/^-ERR FLUSHDB is refused, because SELECT was refused/),
        ":1",
        "+OK",
        "+OK",
        ""
      ])
    }))

  it.scopedLive("a client whose SELECT was refused is not told of a cluster", () =>
    Effect.gen(function*() {
      const { converse } = yield* older
      expect(yield* converse(lines("SELECT 1", "INFO cluster"))).toContain("cluster_enabled:0")
    }))

  it.scopedLive("a client whose SELECT was refused must connect again once the level is there", () =>
    Effect.gen(function*() {
      const { ask, connect, node } = yield* older
      const client = yield* connect
      client.send(lines("SELECT 1"))
      const refusal = yield* Effect.promise(() => client.until((text) => text.endsWith("\n")))
      node.featureLevel = 7
      client.send(lines("SET k v"))
      expect(yield* Effect.promise(() => client.ended())).toBe(refusal)
      expect(yield* ask("EXISTS", "k")).toBe(0)
    }))

  it.scopedLive("a transaction with SELECT 1 is not executed in database 0", () =>
    Effect.gen(function*() {
      const { converse } = yield* older
      expect(yield* converse(lines("MULTI", "SELECT 1", "SET k v", "EXEC", "EXISTS k")))
        .toMatch(/-EXECABORT .*\r\n:0\r\n$/)
    }))

  it.scopedLive("a node that cannot learn the level closes the connection at SELECT 1", () =>
    Effect.gen(function*() {
      const { connect, node } = yield* older
      node.held = true
      const client = yield* connect
      client.send(lines("SELECT 1", "SET k v"))
      const [read] = yield* Effect.promise(() => node.called(1))
      read!.answer({ _tag: "Refused", reason: "NoLeader" })
      expect(yield* Effect.promise(() => client.ended())).toMatch(/^-CLUSTERDOWN [^\n]*\n$/)
      expect(node.calls).toHaveLength(1)
    }))
})
