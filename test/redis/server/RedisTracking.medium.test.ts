import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { PREFIXES_LIMIT } from "../../../src/redis/commands/TrackingCommands.ts"
import { READ_AT_ONCE_LIMIT } from "../../../src/redis/state/Tracking.ts"
import { serve } from "../FakeServer.ts"
import type { RawClient } from "../RawClient.ts"
import { request } from "../RawClient.ts"

/** The text that marks the end of what a client receives for its requests. */
const SYNC = "sync"

const lines = (...requests: ReadonlyArray<string>): string =>
  requests.map((line) => request(...line.split(" "))).join("")

/** How much of the text that each client has received was read. */
const heard = new WeakMap<RawClient, number>()

/** Everything that the client receives after the last call, up to the reply to its last request. */
const say = (client: RawClient, ...requests: ReadonlyArray<string>) =>
  Effect.promise(async () => {
    const from = heard.get(client) ?? 0
    client.send(lines(...requests, `ECHO ${SYNC}`))
    const end = `$${SYNC.length}\r\n${SYNC}\r\n`
    const received = await client.until((text) => text.slice(from).endsWith(end))
    heard.set(client, received.length)
    return received.slice(from, -end.length)
  })

const last = (reply: string): string | undefined => reply.split("\r\n").at(-2)

const invalidate = (...keys: ReadonlyArray<string>): string =>
  `>2\r\n$10\r\ninvalidate\r\n*${keys.length}\r\n` +
  keys.map((key) => `$${key.length}\r\n${key}\r\n`).join("")

const ALL_GONE = ">2\r\n$10\r\ninvalidate\r\n_\r\n"

/** A client with tracking, and another client. */
const two = (...options: ReadonlyArray<string>) =>
  Effect.gen(function*() {
    const server = yield* serve()
    const [one, other] = [yield* server.connect, yield* server.connect]
    yield* say(one, "HELLO 3", ["CLIENT TRACKING ON", ...options].join(" "))
    return { ...server, one, other }
  })

describe("CLIENT TRACKING", () => {
  it.live("sends one invalidation message for each changed key that a client has read", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      yield* say(one)
      yield* say(one, "GET a", "HGET h f", "EXISTS b c", "MEMORY USAGE d", "OBJECT ENCODING e")
      yield* say(other, "MSET b 1 e 1", "SET a 1", "HSET h f 1", "SET d 1", "SET a 2", "SET z 1")
      const told = ["b", "e", "a", "h", "d"].map((key) => invalidate(key)).join("")
      assert.strictEqual(yield* say(one), told)
    }))

  it.live("invalidates all keys of a client that reads too many at once", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      const read = (count: number) => `EXISTS ${"a ".repeat(count - 1)}b`
      assert.strictEqual(yield* say(one, read(READ_AT_ONCE_LIMIT)), ":0\r\n")
      yield* say(other, "SET b 1")
      assert.strictEqual(yield* say(one), invalidate("b"))
      // The message precedes the reply to the client's next read, whenever that is sent.
      const replies = yield* say(one, read(READ_AT_ONCE_LIMIT + 1), "GET c")
      assert.strictEqual(replies, `:1\r\n${ALL_GONE}_\r\n`)
      yield* say(other, "SET b 2")
      assert.strictEqual(yield* say(one), "")
    }))

  it.live("limits the number of prefixes of a client", () =>
    Effect.gen(function*() {
      const { connect } = yield* serve()
      const [one, other] = [yield* connect, yield* connect]
      const prefixes = Array.from(
        { length: PREFIXES_LIMIT },
        (_, at) => ` PREFIX ${String.fromCharCode(0x61 + at % 26)}${at}:`
      )
      const track = (some: ReadonlyArray<string>) => `CLIENT TRACKING ON BCAST${some.join("")}`
      assert.strictEqual(yield* say(one, "HELLO 3", track(prefixes)).pipe(Effect.map(last)), "+OK")
      assert.strictEqual(yield* say(other, "SET b1: 1", "SET b2: 1"), "+OK\r\n+OK\r\n")
      assert.strictEqual(yield* say(one), invalidate("b1:"))
      const refusal = "-ERR a client may track 1000 prefixes at most"
      assert.strictEqual(yield* say(one, track([" PREFIX z"])).pipe(Effect.map(last)), refusal)
    }))

  it.live("sends the message for a client's own write after the reply", () =>
    Effect.gen(function*() {
      const { one } = yield* two()
      assert.strictEqual(
        yield* say(one, "GET a", "SET a 1", "PING", "GET a", "INCR a", "INCR a"),
        `_\r\n+OK\r\n${invalidate("a")}+PONG\r\n$1\r\n1\r\n:2\r\n${invalidate("a")}:3\r\n`
      )
      assert.strictEqual(yield* say(one, "FLUSHALL", "PING"), `+OK\r\n${ALL_GONE}+PONG\r\n`)
    }))

  it.live("sends the message for a key that a transaction reads and writes after EXEC", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      assert.strictEqual(
        yield* say(one, "MULTI", "GET a", "GET b", "SET a 1", "EXEC", "PING"),
        `+OK\r\n${"+QUEUED\r\n".repeat(3)}*3\r\n_\r\n_\r\n+OK\r\n${invalidate("a")}+PONG\r\n`
      )
      yield* say(other, "MSET a 2 b 2")
      assert.strictEqual(yield* say(one), invalidate("b"))
    }))

  it.live("does not track the reads of an aborted transaction", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      yield* say(one, "WATCH a")
      yield* say(other, "SET a 1")
      assert.match(yield* say(one, "MULTI", "GET b", "EXEC"), /_\r\n$/)
      yield* say(other, "SET b 1")
      assert.strictEqual(yield* say(one), "")
    }))

  it.live("tracks TTL and PTTL, which go through the log, like other reads", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      assert.strictEqual(yield* say(one, "TTL a", "PTTL b"), ":-2\r\n:-2\r\n")
      yield* say(other, "MSET a 1 b 1")
      assert.strictEqual(yield* say(one), invalidate("a") + invalidate("b"))
    }))

  it.live("sends messages even after CLIENT REPLY OFF", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      yield* say(one, "GET a")
      // The message for its own write shows that the requests before it were carried out, too.
      one.send(lines("CLIENT REPLY OFF", "GET b", "SET b 1"))
      yield* Effect.promise(() => one.until((received) => received.endsWith(invalidate("b"))))
      yield* say(other, "SET a 1")
      yield* Effect.promise(() => one.until((received) => received.endsWith(invalidate("a"))))
    }))

  it.live("sends nothing after OFF or RESET, or in RESP2", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      for (const end of ["CLIENT TRACKING OFF", "RESET", "HELLO 2"]) {
        yield* say(one, "HELLO 3", "CLIENT TRACKING ON", "GET a", end)
        yield* say(other, "SET a 1", "FLUSHALL")
        assert.strictEqual(yield* say(one), "", end)
      }
    }))

  it.live("still tracks earlier reads after it was turned off and on", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      yield* say(one, "GET a", "CLIENT TRACKING OFF", "CLIENT TRACKING ON")
      yield* say(other, "SET a 1")
      assert.strictEqual(yield* say(one), invalidate("a"))
    }))
})

describe("CLIENT CACHING", () => {
  const kept = (options: string, ...requests: ReadonlyArray<string>) =>
    Effect.gen(function*() {
      const { one, other } = yield* two(options)
      yield* say(one, ...requests)
      yield* say(other, "MSET a 1 b 1")
      const told = yield* say(one)
      return ["a", "b"].filter((key) => told.includes(invalidate(key)))
    })

  it.live.each(
    [
      ["OPTIN", "a", ["CLIENT CACHING YES", "GET a", "GET b"]],
      ["OPTIN", "", ["CLIENT CACHING YES", "PING", "GET a"]],
      ["OPTIN", "", ["CLIENT CACHING YES", "NOSUCH", "GET a"]],
      ["OPTIN", "a", ["CLIENT CACHING YES", "CLIENT ID", "CLIENT CACHING x", "GET a"]],
      ["OPTIN", "ab", ["CLIENT CACHING YES", "MULTI", "GET a", "TTL b", "EXEC"]],
      ["OPTIN", "b", ["MULTI", "GET a", "CLIENT CACHING YES", "PING", "GET b", "EXEC"]],
      ["OPTIN", "", ["CLIENT CACHING YES", "MULTI", "MULTI", "GET a", "DISCARD", "GET b"]],
      ["OPTIN", "", [
        "CLIENT CACHING YES",
        "CLIENT TRACKING OFF",
        "CLIENT TRACKING ON OPTIN",
        "GET a"
      ]],
      ["OPTOUT", "b", ["CLIENT CACHING NO", "GET a", "GET b"]],
      ["OPTOUT", "", ["CLIENT CACHING NO", "MGET a b"]]
    ] as const
  )(
    "with %s lets only the keys %j be tracked by %j",
    ([options, keys, requests]) =>
      Effect.gen(function*() {
        assert.strictEqual((yield* kept(options, ...requests)).join(""), keys)
      })
  )
})

describe("CLIENT TRACKING with REDIRECT", () => {
  it.live("sends the messages to another client until that one disconnects", () =>
    Effect.gen(function*() {
      const { connect, one, other } = yield* two("NOLOOP")
      const third = yield* connect
      const id = Number((yield* say(one, "CLIENT ID")).slice(1))
      yield* say(third, "HELLO 3", `CLIENT TRACKING ON REDIRECT ${id}`, "GET a")
      assert.strictEqual(yield* say(third, "CLIENT GETREDIR"), `:${id}\r\n`)
      yield* say(other, "SET a 1")
      assert.strictEqual(yield* say(one), invalidate("a"))
      assert.strictEqual(yield* say(third, "GET a"), "$1\r\n1\r\n")
      one.send(lines("QUIT"))
      yield* Effect.promise(() => one.ended())
      yield* say(other, "SET a 2")
      assert.strictEqual(yield* say(third), `>2\r\n$21\r\ntracking-redir-broken\r\n:${id}\r\n`)
      assert.include(yield* say(third, "CLIENT TRACKINGINFO"), "broken_redirect")
    }))
})

describe("a client with tracking that does not read its replies", () => {
  const LONG = "v".repeat(64 * 1024)
  /** More of these values than the socket buffers and ours hold. */
  const COUNT = 400

  const FRAME = `$${LONG.length}\r\n${LONG}\r\n`

  it.live.each(
    [
      ["has a read executed when its reply is written", "GET", 1, ["GET a"], "_\r\n"],
      [
        "has a read-only transaction executed when its reply is written",
        "GET",
        1,
        ["MULTI", "GET b", "EXEC"],
        "+OK\r\n+QUEUED\r\n*1\r\n$3\r\nnew\r\n"
      ],
      [
        "receives the message after the older reply to a read through the log",
        "GETEX",
        COUNT + 1,
        ["EVAL_RO return(-1) 1 a"],
        `:-1\r\n${invalidate("a")}`
      ]
    ] as const
  )("%s", ([, filler, calls, requests, end]) =>
    Effect.gen(function*() {
      const { node, one, other } = yield* two("OPTIN")
      yield* say(other, `SET long ${LONG}`, "SET a old")
      yield* say(one)
      const { length } = one.received
      const called = node.calls.length
      one.socket.pause()
      one.send(lines(`${filler} long`).repeat(COUNT) + lines("CLIENT CACHING YES", ...requests))
      yield* Effect.promise(() => node.called(called + calls))
      yield* say(other, "DEL a", "SET b new")
      assert.include(yield* say(other, "INFO stats"), "tracking_total_keys:0\r\n")
      one.socket.resume()
      const wanted = length + COUNT * FRAME.length + `+OK\r\n${end}`.length
      const received = yield* Effect.promise(() => one.until((text) => text.length >= wanted))
      assert.strictEqual(received.slice(-end.length), end)
    }))
})

describe("a client with tracking, if a write is applied before its reply is written", () => {
  it.live.each(
    [
      ["EVAL_RO", ["EVAL_RO return(-1) 1 a"], ":-1\r\n"],
      ["EXEC", ["MULTI", "GET a", "EXEC"], "+OK\r\n+QUEUED\r\n*1\r\n$3\r\nold\r\n"]
    ] as const
  )(
    "receives the message for the write after the reply to %s",
    ([, requests, reply]) =>
      Effect.gen(function*() {
        const { node, one, other } = yield* two()
        yield* say(other, "SET a old")
        yield* say(one)
        node.held = true
        const from = node.calls.length
        one.send(lines(...requests))
        yield* Effect.promise(() => node.called(from + 1))
        other.send(lines("SET a new"))
        const calls = yield* Effect.promise(() => node.called(from + 2))
        for (const { answer } of calls.slice(from)) answer()
        assert.strictEqual(yield* say(one), reply + invalidate("a"))
      })
  )
})

describe("a client with tracking, if a write is applied before its read is executed", () => {
  it.live("receives the message for the write before the reply, which may show it", () =>
    Effect.gen(function*() {
      const { node, one, other } = yield* two()
      yield* say(one, "GET a")
      node.held = true
      const from = node.calls.length
      one.send(lines("GET b"))
      yield* Effect.promise(() => node.called(from + 1))
      other.send(lines("MSET a 1 b 1"))
      const calls = yield* Effect.promise(() => node.called(from + 2))
      for (const { answer } of calls.slice(from)) answer()
      assert.strictEqual(yield* say(one), `${invalidate("a")}$1\r\n1\r\n`)
    }))
})

describe("the server", () => {
  it.live("reports tracking in CLIENT LIST, CLIENT INFO and INFO", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      yield* say(one, "GET a", "GET b")
      const id = Number((yield* say(one, "CLIENT ID")).slice(1))
      yield* say(other, `CLIENT TRACKING ON BCAST PREFIX p PREFIX q REDIRECT ${id}`)
      const list = yield* say(one, "CLIENT LIST")
      assert.match(list, new RegExp(`id=${id} .* flags=t .* redir=0 resp=3`))
      assert.match(list, new RegExp(`id=${id + 1} .* flags=tB .* redir=${id} resp=2`))
      const info = yield* say(one, "INFO clients", "INFO stats", "CONFIG GET tracking*")
      assert.include(info, "tracking_clients:2\r\n")
      assert.include(info, "tracking_total_keys:2\r\n")
      assert.include(info, "tracking_total_items:2\r\n")
      assert.include(info, "tracking_total_prefixes:2\r\n")
      assert.include(info, "$23\r\ntracking-table-max-keys\r\n$7\r\n1000000\r\n")
      yield* say(other, "CLIENT TRACKING OFF")
      assert.match(yield* say(other, "CLIENT INFO"), /flags=N [^\n]* redir=-1 /)
    }))

  it.live("invalidates keys at once when tracking-table-max-keys is lowered", () =>
    Effect.gen(function*() {
      const { one, other } = yield* two()
      yield* say(one, "GET a", "GET b")
      assert.strictEqual(yield* say(other, "CONFIG SET tracking-table-max-keys 1"), "+OK\r\n")
      assert.match(yield* say(one), /^>2\r\n\$10\r\ninvalidate\r\n\*1\r\n\$1\r\n[ab]\r\n$/)
    }))

  it.live("forgets the reads of a client that disconnects", () =>
    Effect.gen(function*() {
      const { node, one, other } = yield* two()
      yield* say(one, "GET a")
      assert.strictEqual(node.store.observers.size, 1)
      one.socket.end()
      yield* Effect.promise(() => one.ended())
      assert.include(yield* say(other, "INFO stats"), "tracking_total_keys:0\r\n")
      assert.strictEqual(node.store.observers.size, 0)
    }))
})
