import { assert, describe, it } from "@effect/vitest"
import { Effect, Latch, Option, Queue } from "effect"
import { TestClock } from "effect/testing"
import { BACK_OFF_MIN_MILLIS, UNCONNECTED_LIMIT_BYTES } from "../../../src/live/tcp/TcpLink.ts"
import * as TcpNetwork from "../../../src/live/tcp/TcpNetwork.ts"
import * as Handshake from "../../../src/wire/Handshake.ts"
import { join } from "../../service/NetworkContract.ts"
import * as RawPeer from "./RawPeer.ts"

/** A node n1 that listens on `port` and whose only peer is n2, a raw listener. */
const dialling = (
  limits: Partial<TcpNetwork.Limits> = {},
  options: Partial<TcpNetwork.Options> = {}
) =>
  Effect.gen(function*() {
    const n2 = yield* RawPeer.listen
    const port = yield* RawPeer.freePort
    const listen = { host: RawPeer.host, port }
    const n1 = yield* join(
      TcpNetwork.layer({
        ...RawPeer.options("n1"),
        listen,
        limits: { ...RawPeer.longLimits, ...limits },
        ...options
      }),
      { n2: `${RawPeer.host}:${n2.port}` }
    )
    return { n1, n2, port }
  })

/**
 * Waits for the next connection of n1 and reads its hello. On a busy machine, n1 may give up a
 * connection before it has sent one, and dial again.
 */
const next = (n2: RawPeer.RawListener): Effect.Effect<RawPeer.RawPeer> =>
  Effect.gen(function*() {
    const connection = yield* Queue.take(n2.accepted)
    const { closed, payloads } = connection
    const received = yield* Effect.raceFirst(
      Effect.asSome(Queue.take(payloads)),
      Effect.andThen(closed, Queue.poll(payloads))
    )
    if (Option.isNone(received)) return yield* next(n2)
    const hello = Handshake.examineHello(received.value, { self: RawPeer.identity("n2") })
    assert.strictEqual(hello._tag, "Accepted")
    return connection
  })

const accept = (connection: RawPeer.RawPeer, as: Partial<Handshake.Identity> = {}): void =>
  RawPeer.answer(connection, Handshake.accepted({ ...RawPeer.identity("n2"), ...as }, "n1"))

describe("a node that dials a peer", () => {
  it.live("sends queued payloads after the peer has accepted its hello", () =>
    Effect.gen(function*() {
      const { n1, n2 } = yield* dialling()
      n1.send("n2", Uint8Array.of(1))
      n1.send("n2", Uint8Array.of(2))
      const connection = yield* next(n2)
      assert.strictEqual(yield* Queue.size(connection.payloads), 0)
      accept(connection)
      const payloads = yield* Queue.takeN(connection.payloads, 2)
      assert.deepStrictEqual([...payloads], [Uint8Array.of(1), Uint8Array.of(2)])
    }))

  it.live("exchanges lineages, and closes the connection to an old copy of a folder", () =>
    Effect.gen(function*() {
      const { knownPeers } = RawPeer.options("n1")
      yield* knownPeers.admit("n2", RawPeer.identity("n2").incarnation, RawPeer.lineage)
      const { n1, n2 } = yield* dialling({}, { knownPeers })
      n1.send("n2", Uint8Array.of(1))
      const connection = yield* next(n2)
      RawPeer.write(connection, Handshake.encodeLineage({ start: 1, processes: ["of a copy"] }))
      const lineage = Handshake.decodeLineage(yield* Queue.take(connection.payloads))
      assert.deepStrictEqual(lineage, RawPeer.lineage)
      RawPeer.write(connection, Handshake.accepted(RawPeer.identity("n2"), "n1"))
      yield* connection.closed
      assert.strictEqual(yield* Queue.size(connection.payloads), 0)
    }))

  it.live("closes the connection to a peer that accepts it without a lineage", () =>
    Effect.gen(function*() {
      const { n1, n2 } = yield* dialling()
      n1.send("n2", Uint8Array.of(1))
      const connection = yield* next(n2)
      RawPeer.write(connection, Handshake.accepted(RawPeer.identity("n2"), "n1"))
      yield* connection.closed
      assert.strictEqual(yield* Queue.size(connection.payloads), 0)
    }))

  it.live("closes both connections with a peer on request, and dials again", () =>
    Effect.gen(function*() {
      const { n1, n2, port } = yield* dialling()
      const outgoing = yield* next(n2)
      accept(outgoing)
      yield* Queue.take(n1.introduced)
      const incoming = yield* RawPeer.dial(port)
      yield* RawPeer.introduce(incoming, Handshake.hello(RawPeer.identity("n2"), "n1"))
      n1.disconnect("n2")
      yield* Effect.all([outgoing.closed, incoming.closed])
      yield* next(n2)
    }))

  it.live("accepts payloads while it still writes a new peer to disk", () =>
    Effect.gen(function*() {
      const { knownPeers } = RawPeer.options("n1")
      const disk = yield* Latch.make()
      const admit: typeof knownPeers.admit = (...peer) => disk.whenOpen(knownPeers.admit(...peer))
      const { n1, n2 } = yield* dialling({}, { knownPeers: { ...knownPeers, admit } })
      const connection = yield* next(n2)
      const long = new Uint8Array(Handshake.HANDSHAKE_LIMIT_BYTES + 1)
      const answer = Handshake.accepted(RawPeer.identity("n2"), "n1")
      RawPeer.answer(connection, answer, long, Uint8Array.of(1))
      n1.send("n2", Uint8Array.of(2))
      yield* disk.open
      assert.deepStrictEqual(yield* Queue.take(n1.received), ["n2", long])
      assert.deepStrictEqual(yield* Queue.take(n1.received), ["n2", Uint8Array.of(1)])
      assert.deepStrictEqual(yield* Queue.take(connection.payloads), Uint8Array.of(2))
      assert.strictEqual(yield* Queue.size(n2.accepted), 0)
    }))

  it.live("keeps only the newest payloads before it is connected", () =>
    Effect.gen(function*() {
      const { n1, n2 } = yield* dialling()
      const third = UNCONNECTED_LIMIT_BYTES / 3
      for (let at = 0; at < 4; at++) n1.send("n2", new Uint8Array(third).fill(at))
      const connection = yield* next(n2)
      accept(connection)
      const payloads = yield* Queue.takeN(connection.payloads, 2)
      assert.deepStrictEqual([...payloads].map(([first]) => first), [2, 3])
    }))

  it.live("retries until it is connected, and reports only the loss of a connection", () =>
    Effect.gen(function*() {
      const { n1, n2 } = yield* dialling()
      for (let attempts = 0; attempts < 2; attempts++) {
        const refused = yield* next(n2)
        refused.socket.destroy()
        assert.strictEqual(yield* Queue.size(n1.unreachable), 0)
      }
      const connection = yield* next(n2)
      accept(connection)
      n1.send("n2", Uint8Array.of(1))
      yield* Queue.take(connection.payloads)
      connection.socket.destroy()
      assert.strictEqual(yield* Queue.take(n1.unreachable), "n2")
      yield* next(n2)
    }))

  it.effect("dials again without a pause after a lasting connection, and reports a refusal", () =>
    Effect.gen(function*() {
      const { n1, n2 } = yield* dialling()
      const connection = yield* next(n2)
      accept(connection)
      yield* Queue.take(n1.introduced)
      yield* TestClock.adjust(BACK_OFF_MIN_MILLIS)
      connection.socket.destroy()
      const again = yield* next(n2)
      assert.strictEqual(yield* Queue.size(n1.refused), 0)
      again.socket.end()
      assert.strictEqual(yield* Queue.take(n1.refused), "n2")
    }))

  it.effect("reports no refusal until the peer's own connection has ended, too", () =>
    Effect.gen(function*() {
      const { n1, n2, port } = yield* dialling()
      const first = yield* next(n2)
      const incoming = yield* RawPeer.dial(port)
      yield* RawPeer.introduce(incoming, Handshake.hello(RawPeer.identity("n2"), "n1"))
      first.socket.end()
      const second = yield* next(n2)
      assert.strictEqual(yield* Queue.size(n1.refused), 0)
      incoming.socket.end()
      yield* incoming.closed
      second.socket.end()
      yield* next(n2)
      assert.strictEqual(yield* Queue.take(n1.refused), "n2")
    }))

  it.live("disconnects from another node, or a node of another cluster", () =>
    Effect.gen(function*() {
      const { n2 } = yield* dialling()
      for (const wrong of [{ nodeId: "n3" }, { clusterId: "c2" }]) {
        const connection = yield* next(n2)
        accept(connection, wrong)
        yield* connection.closed
      }
      yield* next(n2)
    }))

  it.live("disconnects from a peer that returns with another data folder", () =>
    Effect.gen(function*() {
      const { n1, n2 } = yield* dialling()
      const first = yield* next(n2)
      accept(first)
      n1.send("n2", Uint8Array.of(1))
      yield* Queue.take(first.payloads)
      first.socket.destroy()
      const wiped = yield* next(n2)
      accept(wiped, { incarnation: "a new folder" })
      yield* wiped.closed
      const restored = yield* next(n2)
      n1.send("n2", Uint8Array.of(2))
      accept(restored)
      assert.deepStrictEqual(yield* Queue.take(restored.payloads), Uint8Array.of(2))
    }))

  it.live("disconnects from a listener that does not respond, or not like a node", () =>
    Effect.gen(function*() {
      const { n2 } = yield* dialling({ dialMillis: 20 })
      const mute = yield* next(n2)
      yield* mute.closed
      const other = yield* next(n2)
      other.socket.write("HTTP/1.1 400 Bad Request\r\n\r\n")
      yield* other.closed
      yield* next(n2)
    }))

  it.live("reconnects to a peer that has stopped responding", () =>
    Effect.gen(function*() {
      const { n1, n2 } = yield* dialling({ pingMillis: 5 })
      const silent = yield* next(n2)
      accept(silent)
      yield* silent.closed
      assert.strictEqual(yield* Queue.take(n1.unreachable), "n2")
      yield* next(n2)
    }))

  // With real sockets and the test clock, no attempt happens because of elapsed time.
  it.effect("waits after a failure, twice as long each time", () =>
    Effect.gen(function*() {
      const { n2 } = yield* dialling()
      let leastMillis = BACK_OFF_MIN_MILLIS
      for (let failures = 1; failures <= 3; failures++) {
        const refused = yield* next(n2)
        refused.socket.end()
        yield* refused.closed
        yield* TestClock.adjust(leastMillis - 1)
        assert.strictEqual(yield* Queue.size(n2.accepted), 0)
        while ((yield* Queue.size(n2.accepted)) === 0) yield* TestClock.adjust(leastMillis)
        leastMillis *= 2
      }
    }))

  it.effect("retries at once when the peer has connected to it", () =>
    Effect.gen(function*() {
      const { n2, port } = yield* dialling()
      const refused = yield* next(n2)
      refused.socket.end()
      yield* refused.closed
      const incoming = yield* RawPeer.dial(port)
      yield* RawPeer.introduce(incoming, Handshake.hello(RawPeer.identity("n2"), "n1"))
      yield* next(n2)
    }))

  it.live("drops the oldest payloads for a slow peer, and keeps the order", () =>
    Effect.gen(function*() {
      const slow = { queueLimitBytes: 1 << 20 }
      const { n1, n2 } = yield* dialling(slow)
      const connection = yield* next(n2)
      accept(connection)
      n1.send("n2", Uint8Array.of(0))
      yield* Queue.take(connection.payloads)
      connection.socket.pause()
      const last = 199
      for (let at = 0; at <= last; at++) n1.send("n2", new Uint8Array(256 * 1024).fill(at))
      connection.socket.resume()
      const numbers: Array<number> = []
      while (numbers.at(-1) !== last) {
        numbers.push((yield* Queue.take(connection.payloads))[0] ?? -1)
      }
      assert.isBelow(numbers.length, last)
      assert.deepStrictEqual(numbers.slice(-3), [last - 2, last - 1, last])
      assert.deepStrictEqual(numbers, [...new Set(numbers)].sort((a, b) => a - b))
    }))

  it.live("drops queued payloads when the connection is lost", () =>
    Effect.gen(function*() {
      const { n1, n2 } = yield* dialling()
      const connection = yield* next(n2)
      accept(connection)
      n1.send("n2", Uint8Array.of(0))
      yield* Queue.take(connection.payloads)
      connection.socket.pause()
      for (let at = 0; at < 100; at++) n1.send("n2", new Uint8Array(256 * 1024))
      n1.send("n2", Uint8Array.of(1))
      connection.socket.destroy()
      yield* Queue.take(n1.unreachable)
      n1.send("n2", Uint8Array.of(2))
      const again = yield* next(n2)
      accept(again)
      assert.deepStrictEqual(yield* Queue.take(again.payloads), Uint8Array.of(2))
    }))
})
