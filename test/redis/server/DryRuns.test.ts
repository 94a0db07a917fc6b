/** A request that changes nothing needs no entry, and its client notices no other difference. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import { vi } from "vitest"
import * as Command from "../../../src/contract/Command.ts"
import type { Key } from "../../../src/contract/Key.ts"
import { claimOf } from "../../../src/contract/LeaseNames.ts"
import * as EventLoopLive from "../../../src/live/EventLoopLive.ts"
import { RECORDS_IN_FLIGHT } from "../../../src/redis/server/RecordQueue.ts"
import * as RedisServer from "../../../src/redis/server/Server.ts"
import { serve } from "../FakeServer.ts"
import { RawClient, request } from "../RawClient.ts"

const READS = "return(redis.call('get',KEYS[1]))"
const POLLS = "redis.call('zremrangebyscore','due',0,50)return(redis.call('rpoplpush','none','to'))"
const LIBRARY = "#!lua name=all\nredis.register_function('one', function() return 1 end)"

const nextTurn = Effect.promise(() => new Promise(setImmediate))

const wordsOf = (line: string) => line.split(" ")

const lines = (...requests: ReadonlyArray<string>): string =>
  requests.map((line) => request(...wordsOf(line))).join("")

const start = Effect.gen(function*() {
  const { connect, node, where } = yield* serve()
  const write = (...words: ReadonlyArray<string>) =>
    node.apply(Command.encodeCall(Command.words(...words)))
  write("FUNCTION", "LOAD", LIBRARY)
  for (
    const line of [
      "SET lock theirs PX 10000",
      "HSET hash field 1",
      "ZADD due 100 job",
      "XGROUP CREATE events group 0 MKSTREAM",
      "XADD events 1-1 field value",
      "XREADGROUP GROUP group dead STREAMS events >",
      `EVAL ${READS} 1 lock`,
      `EVAL ${POLLS} 0`
    ]
  ) write(...wordsOf(line))
  const client = yield* connect
  let [said, heard] = [0, 0]
  /** Sends the requests one at a time on one connection, or together if a ";" joins them. */
  const say = (...requests: ReadonlyArray<string>) =>
    Effect.promise(async () => {
      let text = ""
      for (const line of requests) {
        const end = `+${++said}\r\n`
        client.send(lines(...line.split(";"), `ECHO +${said}`))
        const all = await client.until((received) => received.endsWith(end))
        text += all.slice(heard).replace(/\$\d+\r\n\+\d+\r\n$/, "")
        heard = all.length
      }
      return text.trim().split("\r\n").join(" ")
    })
  return { client, connect, node, say, where, write, entries: () => node.senders.length }
})

describe("a request that changes nothing", () => {
  it.live.each(
    [
      [`EVAL ${READS} 1 lock`, "$6 theirs"],
      [`EVAL_RO ${READS} 1 lock`, "$6 theirs"],
      [`EVAL ${POLLS} 0`, "$-1"],
      ["FCALL one 0", ":1"],
      ["SET lock mine NX PX 1000", "$-1"],
      ["LPOP none", "$-1"],
      ["DEL none", ":0"],
      ["LPOP lock", "-WRONGTYPE Operation against a key holding the wrong kind of value"],
      ["GETEX lock", "$6 theirs"],
      ["HGETEX hash FIELDS 1 field", "*1 $1 1"],
      ["XAUTOCLAIM events group live 600000 0", "*3 $3 0-0 *0 *0"],
      ["XPENDING events group - + 9", "*1 *4 $3 1-1 $4 dead :4000 :1"],
      ["XINFO CONSUMERS events group", "*1 *6 $4 name $4 dead $7 pending :1 $4 idle :4000"]
    ] as const
  )("costs no entry: %s", ([line, reply]) =>
    Effect.gen(function*() {
      const { entries, node, say } = yield* start
      node.clocks.own = 4_000
      for (let calls = 0; calls < 20; calls++) expect(yield* say(line)).toBe(reply)
      expect(entries()).toBe(0)
    }))

  it.live.each(
    [
      ["a transaction", ["MULTI;LPOP none;EXEC"]],
      ["tracking", ["HELLO 3", "CLIENT TRACKING ON", `EVAL ${READS} 1 lock`]],
      ["a new script", ["EVAL return(7) 0", "EVAL return(7) 0"]],
      ["EXPIRE", ["EXPIRE none 10"]]
    ] as const
  )("stays in the log with %s", ([, requests]) =>
    Effect.gen(function*() {
      const { entries, say } = yield* start
      yield* say(...requests)
      expect(entries()).toBe(1)
    }))

  it.live("costs no entry for a group with many consumers", () =>
    Effect.gen(function*() {
      const { entries, say, write } = yield* start
      for (let at = 0; at < 30; at++) write("XGROUP", "CREATECONSUMER", "events", "group", `${at}`)
      expect([yield* say("XINFO CONSUMERS events group"), entries()])
        .toEqual([expect.stringMatching(/^\*31 /), 0])
    }))

  it.live("is confirmed as a linearizable read in every read mode", () =>
    Effect.gen(function*() {
      const { node, say } = yield* start
      node.allowsNow = () => true
      for (const mode of ["lease", "local", "stale"]) yield* say(`RAFT READS ${mode}`, "LPOP none")
      expect([node.modes, node.grantedNow]).toEqual([Array(3).fill("linearizable"), []])
    }))

  it.live("still goes by the time, although nothing was written meanwhile", () =>
    Effect.gen(function*() {
      const { entries, node, say } = yield* start
      node.clocks.own = 10_000
      yield* say("SET lock mine NX")
      expect(entries()).toBe(1)
      yield* say("XAUTOCLAIM events group live 9000 0")
      expect(entries()).toBe(2)
    }))

  it.live("is counted, monitored and found in the slow log, once", () =>
    Effect.gen(function*() {
      const { connect, entries, node: { store: { lookups } }, say } = yield* start
      const monitor = yield* connect
      monitor.send(lines("MONITOR"))
      yield* Effect.promise(() => monitor.until((text) => text.includes("OK")))
      yield* say("CONFIG RESETSTAT", "CONFIG SET slowlog-log-slower-than 0")
      yield* say("GETEX lock", "GETEX none", "LPOP lock")
      expect([lookups.hits, lookups.misses, entries()]).toEqual([1, 1, 0])
      expect(yield* say("INFO commandstats")).toMatch(
        /getex:calls=2,.*lpop:calls=1,\S*failed_calls=1/
      )
      expect((yield* say("SLOWLOG GET 99")).match(/GETEX \$4 \w+/gi)).toHaveLength(2)
      const shown = yield* Effect.promise(() => monitor.until((text) => text.includes("LPOP")))
      expect(shown.match(/"GETEX" "\w+"/g)).toEqual([`"GETEX" "lock"`, `"GETEX" "none"`])
    }))

  it.live("invalidates no key of a client that tracks, and is tracked itself", () =>
    Effect.gen(function*() {
      const { connect, say } = yield* start
      yield* say("HELLO 3", "CLIENT TRACKING ON", `EVAL ${READS} 1 lock`)
      const other = yield* connect
      const send = (line: string, reply: string) => {
        other.send(lines(line))
        return Effect.promise(() => other.until((text) => text.endsWith(reply)))
      }
      yield* send("SET lock mine NX", "$-1\r\n")
      expect(yield* say("PING")).toBe("+PONG")
      yield* send("DEL lock", ":1\r\n")
      expect(yield* say("PING")).toMatch(/invalidate .* lock/)
    }))

  it.live("still ends the claim of getOrSet on a missing key", () =>
    Effect.gen(function*() {
      const { entries, node, say } = yield* start
      const claim = { process: 1, node: "n1", number: 1, ttlMillis: 1_000, permits: 1 }
      node.apply(
        Command.encode({ _tag: "TakeLease", ...claim, mode: "Wait", name: claimOf("none" as Key) })
      )
      expect([yield* say("DEL other"), entries()]).toEqual([":0", 0])
      expect(node.store.leases.counts.claims).toBe(1)
      expect([yield* say("DEL none"), node.store.leases.counts.claims]).toEqual([":0", 0])
    }))

  it.live("keeps its place among the reads of its pipeline", () =>
    Effect.gen(function*() {
      const { client, node, write } = yield* start
      node.held = true
      client.send(lines("GET lock", "SET lock mine NX GET"))
      const [, confirmation] = yield* Effect.promise(() => node.called(2))
      confirmation!.answer()
      const replies = yield* Effect.promise(() => client.until((text) => text.length >= 24))
      write("DEL", "lock")
      expect(replies).toBe("$6\r\ntheirs\r\n".repeat(2))
    }))
})

describe("a held write enters the log", () => {
  it.live("when its connection ends, and no later write passes it", () =>
    Effect.gen(function*() {
      const { client, connect, node, say, write } = yield* start
      // On a busy node whose clock then stands still, only the close makes the write doubtful.
      const clock = vi.spyOn(EventLoopLive.service, "monotonicMillis")
      yield* Effect.addFinalizer(() => Effect.sync(() => clock.mockRestore()))
      for (const millis of [0, 40, 80]) {
        clock.mockReturnValue(1e9 + millis)
        yield* say("INCR n")
      }
      node.calls.length = 0
      node.held = true
      client.send(lines("SET lock mine NX"))
      yield* Effect.promise(() => node.called(1))
      client.socket.destroy()
      const [, old] = yield* Effect.promise(() => node.called(2))
      write("DEL", "lock")
      const next = yield* connect
      next.send(lines("DEL lock"))
      const [, , confirmation] = yield* Effect.promise(() => node.called(3))
      node.held = false
      confirmation!.answer()
      yield* Effect.promise(() => new Promise(setImmediate))
      old!.answer()
      expect(yield* Effect.promise(() => next.until((text) => text !== ""))).toBe(":1\r\n")
    }))

  it.effect("before the node stops", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const { node, where } = yield* Scope.provide(serve(), scope)
      node.apply(Command.encodeCall(Command.words("SET", "lock", "theirs")))
      node.held = true
      const client = yield* Effect.promise(() => RawClient.connect(where))
      client.send(lines("SET lock mine NX"))
      yield* Effect.promise(() => node.called(1))
      const closing = yield* Effect.forkChild(Scope.close(scope, Exit.void))
      while (!node.hasLeft) yield* Effect.yieldNow
      const [confirmation, entry] = node.calls
      node.apply(Command.encodeCall(Command.words("DEL", "lock")))
      confirmation!.answer()
      entry?.answer()
      yield* TestClock.adjust(RedisServer.LINGER_MILLIS + RedisServer.CLOSE_GRACE_MILLIS)
      yield* Fiber.join(closing)
      expect(yield* Effect.promise(() => client.ended())).toBe("+OK\r\n")
    }))
})

describe("the records of many blocked consumers", () => {
  it.live("enter the log a few at a time, but at the latest when their wait ends", () =>
    Effect.gen(function*() {
      const { connect, entries, node, say } = yield* start
      node.holdsWrites = true
      const consumers = yield* Effect.replicateEffect(connect, RECORDS_IN_FLIGHT + 2)
      for (const [at, consumer] of consumers.entries()) {
        consumer.send(lines(`XREADGROUP GROUP group c${at} BLOCK 0 STREAMS events >`))
      }
      yield* Effect.repeat(say("INFO clients"), {
        until: (info) => info.includes(`blocked_clients:${consumers.length} `)
      })
      expect(entries()).toBe(RECORDS_IN_FLIGHT)
      node.calls.find(({ kind }) => kind === "write")!.answer()
      expect(entries()).toBe(RECORDS_IN_FLIGHT + 1)
      for (const { socket } of consumers) socket.destroy()
      yield* Effect.repeat(say("INFO clients"), {
        until: (info) => info.includes("blocked_clients:0 ")
      })
      expect(entries()).toBe(RECORDS_IN_FLIGHT + 2)
    }))
})

describe.each([
  "XREADGROUP GROUP group live STREAMS events >",
  "XREADGROUP GROUP group live BLOCK 1 STREAMS events >"
])("a consumer that finds nothing with %s", (poll) => {
  const polling = (agoMillis: number) =>
    Effect.gen(function*() {
      const started = yield* start
      const { node } = started
      node.apply(Command.encode({ _tag: "Time", millis: node.clocks.own = Date.now() - agoMillis }))
      const group = () => started.say("XINFO CONSUMERS events group")
      return { ...started, group }
    })

  it.live("is listed as seen, by one entry for many polls", () =>
    Effect.gen(function*() {
      const { entries, group, say } = yield* polling(-3_600_000)
      for (let polls = 0; polls < 20; polls++) expect(yield* say(poll)).toBe("*-1")
      expect([entries(), yield* group()]).toEqual([1, expect.stringMatching(/live .* idle :0$/)])
    }))

  it.live("is seen again after five seconds, also in a full store", () =>
    Effect.gen(function*() {
      const { group, node, say } = yield* polling(5_001)
      yield* say(poll)
      node.apply(Command.encode({ _tag: "Time", millis: node.clocks.own = Date.now() }))
      node.store.limitBytes = 1
      expect([yield* say(poll), yield* group()]).toEqual([
        "*-1",
        expect.stringMatching(/live .* idle :0$/)
      ])
    }))

  it.live("is seen although other requests share its pipeline", () =>
    Effect.gen(function*() {
      const { group, say } = yield* polling(0)
      yield* say(["SET a 1", poll, poll.replace("live", "other"), "SET b 1"].join(";"))
      expect(yield* group()).toMatch(/live .* other/)
    }))

  it.live("gets its reply although that entry is refused", () =>
    Effect.gen(function*() {
      const { client, entries, node, where } = yield* polling(0)
      node.holdsWrites = true
      client.send(lines(poll, poll))
      const calls = yield* Effect.promise(() => node.called(3))
      // Only a poll that does not block has always waited for an entry.
      const replies = () => Effect.promise(() => client.until((text) => text.length >= 10))
      if (poll.includes("BLOCK")) yield* replies()
      else {
        yield* Effect.promise(() => RawClient.converse(where, lines("PING")))
        expect(client.received).toBe("")
      }
      expect(entries()).toBe(1)
      calls[0]!.answer({ _tag: "Refused", reason: "NoLeader" })
      expect(yield* replies()).toBe("*-1\r\n".repeat(2))
    }))

  it.live("stays deleted if the next request of its pipeline deletes it", () =>
    Effect.gen(function*() {
      const { client, group } = yield* polling(0)
      client.send(lines(poll, "XGROUP DELCONSUMER events group live"))
      yield* Effect.promise(() => client.until((text) => text.endsWith(":0\r\n")))
      expect(yield* group()).not.toContain("live")
    }))

  it.live.each(
    [
      ["XINFO CONSUMERS events group", /live/],
      // A blocking poll does not wait for its record, so neither does a read behind it.
      ...(poll.includes("BLOCK") ? [] : ["LPOP none", poll])
        .map((write) => [`XINFO GROUPS events;${write}`, /consumers :2/] as const)
    ] as const
  )("is shown by the next request of its pipeline: %s", ([next, shown]) =>
    Effect.gen(function*() {
      const { node, say } = yield* polling(0)
      node.holdsWrites = true
      const replies = yield* Effect.forkChild(say(`${poll};${next}`))
      // The confirmations of all reads come before the entries are applied.
      yield* Effect.promise(() => node.called(2))
      for (let turns = 0; turns < 3; turns++) yield* nextTurn
      node.holdsWrites = false
      for (const call of node.calls.filter(({ kind }) => kind === "write")) call.answer()
      expect(yield* Fiber.join(replies)).toMatch(shown)
    }))

  it.live.each(
    [
      ["XINFO CONSUMERS events group", /^\*1 /],
      ["XINFO GROUPS events", /consumers :1/]
    ] as const
  )(
    "is not shown by the previous request of its pipeline: %s",
    ([previous, shown]) =>
      Effect.gen(function*() {
        const { say } = yield* polling(0)
        expect(yield* say(`${previous};${poll}`)).toMatch(shown)
      })
  )

  it.live("needs no entries for the polls that share its connection", () =>
    Effect.gen(function*() {
      const { entries, say } = yield* polling(0)
      yield* say(["a", "b", "c", "a"].map((name) => poll.replace("live", name)).join(";"))
      expect(entries()).toBe(3)
    }))

  it.live("is not created by a poll that fails", () =>
    Effect.gen(function*() {
      const { group, say } = yield* polling(0)
      expect(yield* say(poll.replace("events >", "events none > >"))).toMatch(/^-NOGROUP/)
      expect(yield* group()).not.toContain("live")
    }))
})
