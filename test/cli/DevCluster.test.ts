/** The ports of `raftcache dev`, on a mock of macOS: it can listen beside another server. */
import { afterEach, describe, expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import * as Net from "node:net"
import * as DevCluster from "../../src/cli/DevCluster.ts"
import * as Transport from "../../src/live/Transport.ts"

/** Listening always succeeds. Connecting leads to the event in `events`, or else to an error. */
const clusterWith = (events: Record<number, "connect" | "timeout">, redisPort?: number) => {
  vi.spyOn(Transport, "listen").mockImplementation(({ port }) =>
    Effect.succeed({
      port,
      address: "127.0.0.1",
      setSecureContext: () => {},
      close: (closed) => closed?.()
    })
  )
  vi.spyOn(Net.Socket.prototype, "connect").mockImplementation(
    function(this: Net.Socket, options: unknown) {
      queueMicrotask(() => this.emit(events[(options as Transport.Address).port] ?? "error"))
      return this
    }
  )
  return DevCluster.make({ nodes: 1, data: undefined, redisPort })
}

afterEach(() => void vi.restoreAllMocks())

describe("a cluster to try out", () => {
  it.live("leaves out the ports at which a server accepts connections", () =>
    Effect.gen(function*() {
      const { members } = yield* clusterWith({ 6379: "connect", 6380: "connect" })
      expect(members).toMatchObject([{ redisPort: 6381 }])
    }))

  it.live("takes a port for free if connections to it are dropped", () =>
    Effect.gen(function*() {
      const { members } = yield* clusterWith({ 6379: "timeout" })
      expect(members).toMatchObject([{ redisPort: 6379 }])
    }))

  it.live("refuses a --port at which a server accepts connections", () =>
    Effect.gen(function*() {
      const { members, start } = yield* clusterWith({ 6379: "connect" }, 6379)
      expect((yield* Effect.flip(start(members[0]!))).message).toMatch(
        /^port 6379 .* is already in use/
      )
    }))
})
