/** MONITOR shows the requests of a node's clients. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { serve } from "../FakeServer.ts"
import { request } from "../RawClient.ts"

const monitored = Effect.gen(function*() {
  const server = yield* serve()
  const monitor = yield* server.connect
  monitor.send(request("MONITOR"))
  yield* Effect.promise(() => monitor.until((text) => text === "+OK\r\n"))
  /** Sends the requests by another client, and returns their lines without time and address. */
  const seen = (...requests: ReadonlyArray<string>) =>
    Effect.gen(function*() {
      yield* server.converse(...requests, request("ECHO", "end"))
      const text = yield* Effect.promise(() => monitor.until((all) => all.endsWith("\"end\"\r\n")))
      return text.split("\r\n").slice(1, -2)
        .map((line) => line.replace(/^\+\d+\.\d{6} \[(\d+) 127\.0\.0\.1:\d+\]/, "$1"))
    })
  return { ...server, monitor, seen }
})

describe("a monitor", () => {
  it.live("sees each request with its database, quoted as by Redis", () =>
    Effect.gen(function*() {
      const { seen } = yield* monitored
      expect(yield* seen(request("SELECT", "3"), request("SET", "a b", "\"\r\n\xff"))).toEqual([
        `0 "SELECT" "3"`,
        String.raw`3 "SET" "a b" "\"\r\n\xff"`
      ])
    }))

  it.live("sees no password and no command of administrators", () =>
    Effect.gen(function*() {
      const { seen } = yield* monitored
      const shown = yield* seen(
        request("AUTH", "secret"),
        request("HELLO", "2", "AUTH", "default", "secret"),
        request("CONFIG", "SET", "requirepass", "secret")
      )
      expect(shown).toEqual([
        `0 "AUTH" "(redacted)"`,
        `0 "HELLO" "2" "AUTH" "(redacted)" "(redacted)"`
      ])
    }))

  it.live("sees the beginning of a long value", () =>
    Effect.gen(function*() {
      const { seen } = yield* monitored
      expect(yield* seen(request("SET", "k", "v".repeat(5_000))))
        .toEqual([`0 "SET" "k" "${"v".repeat(4_096)}... (904 more bytes)"`])
    }))

  it.live("is disconnected if it does not read", () =>
    Effect.gen(function*() {
      const { ask, converse, monitor } = yield* monitored
      monitor.socket.pause()
      const long = request("EXISTS", ...Array<string>(100).fill("\0".repeat(4_000)))
      yield* converse(long.repeat(30))
      expect(String(yield* ask("CLIENT", "LIST"))).toMatch(/^(?!.*flags=O).*flags=N/s)
    }))
})
