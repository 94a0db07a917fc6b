/** What the real disk and network use for the work of a node. No count depends on time. */
import { afterEach, describe, expect, it, vi } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Layer, Queue } from "effect"
import { createHook } from "node:async_hooks"
import FileSystem from "node:fs"
import { syncBuiltinESMExports } from "node:module"
import { Socket } from "node:net"
import * as NodeDisk from "../../src/live/NodeDisk.ts"
import { Disk } from "../../src/service/Disk.ts"
import { range } from "../../src/sim/faults/SwarmFamily.ts"
import { HEADER_BYTES } from "../../src/wire/Frame.ts"
import * as Handshake from "../../src/wire/Handshake.ts"
import { realClock } from "../Clocks.ts"
import * as RawPeer from "../live/tcp/RawPeer.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"
import { linked } from "./Link.ts"

const TIMES = 10

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** Returns a function that counts the calls of these functions of `node:fs` from now on. */
const countCalls = (...names: ReadonlyArray<keyof typeof FileSystem>) => {
  const spies = names.map((name) => vi.spyOn(FileSystem, name as "write"))
  syncBuiltinESMExports()
  return () => spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0)
}

const timersOf = (work: () => void): number => {
  let timers = 0
  const init = (_: number, type: string) => timers += Number(/^(Timeout|Immediate)$/.test(type))
  const hook = createHook({ init }).enable()
  work()
  hook.disable()
  return timers
}

describe.each([["small", 100], ["large", 300_000]])("for a %s batch,", (_, length) => {
  const bytes = new Uint8Array(length)

  it.effect("the disk makes one write and one sync on a file that stays open", () =>
    Effect.gen(function*() {
      const disk = Context.get(yield* Layer.build(NodeDisk.layer(yield* temporaryFolder)), Disk)
      const opens = countCalls("open", "openSync")
      const writes = countCalls("write", "writeSync")
      const syncs = countCalls("fsync", "fsyncSync", "fdatasync", "fdatasyncSync")
      const closes = countCalls("close", "closeSync")
      for (const _ of range(TIMES)) {
        yield* Effect.callback((resume) =>
          disk.appendAndSync("log", bytes, () => resume(Effect.void))
        )
      }
      yield* disk.remove("log")
      expect([opens(), writes(), syncs(), closes()]).toEqual([1, TIMES, TIMES, 1])
    }))

  it.effect("the network makes one write, adds one header, and sets no timer", () =>
    Effect.gen(function*() {
      const { node, peer } = yield* linked
      const bytesBefore = peer.socket.bytesRead
      const direct = countCalls("writeSync")
      const streamed = (["_write", "_writev"] as const).map((name) =>
        vi.spyOn(Socket.prototype as Required<Socket>, name)
      )
      expect(timersOf(() => node.send("n2", bytes))).toBe(0)
      expect(streamed.reduce((sum, spy) => sum + spy.mock.calls.length, direct())).toBe(1)
      yield* Queue.take(peer.payloads)
      expect(peer.socket.bytesRead - bytesBefore).toBe(HEADER_BYTES + length)
    }))
})

/** A clock that advances only by the sleeps that are not interrupted. They take no real time. */
const skippingClock = (): Clock.Clock => {
  let now = 0
  return realClock({
    currentTimeMillisUnsafe: () => now,
    monotonicTimeNanosUnsafe: () => BigInt(Math.round(1e6 * now)),
    sleep: (duration: Duration.Duration) =>
      Effect.callback<void>((resume) => void setImmediate(resume, Effect.void)).pipe(
        Effect.map(() => void (now += Duration.toMillis(duration)))
      )
  })
}

it.effect("the network dials a peer that has died at most 30 times in ten seconds", () =>
  Effect.gen(function*() {
    const { listener, peer, port } = yield* linked
    const incoming = yield* RawPeer.dial(port)
    yield* RawPeer.introduce(incoming, Handshake.hello(RawPeer.identity("n2"), "n1"))
    yield* Effect.sleep("1 minute")
    for (const { socket } of [incoming, peer]) socket.destroy()
    const until = (yield* Clock.currentTimeMillis) + 10_000
    for (let dials = 1; (yield* Clock.currentTimeMillis) < until; dials++) {
      const { socket } = yield* Queue.take(listener.accepted)
      socket.destroy()
      expect(dials).toBeLessThanOrEqual(30)
    }
  }).pipe(Effect.provideService(Clock.Clock, skippingClock())))
