/**
 * Nodes of different versions in one cluster, as during a rolling upgrade.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger, Queue, References } from "effect"
import * as TcpNetwork from "../../../src/live/tcp/TcpNetwork.ts"
import * as Members from "../../../src/service/Members.ts"
import type * as Handshake from "../../../src/wire/Handshake.ts"
import { join } from "../../service/NetworkContract.ts"
import * as RawPeer from "./RawPeer.ts"

const one: Handshake.Versions = { min: 1, max: 1 }
const both: Handshake.Versions = { min: 1, max: 2 }
const two: Handshake.Versions = { min: 2, max: 2 }

/** n1 and n2, with their log lines and what they receive. */
const pair = (ofN1: Handshake.Versions, ofN2: Handshake.Versions) =>
  Effect.gen(function*() {
    const lines = yield* Queue.unbounded<string>()
    const logger = Logger.make(({ message }) => void Queue.offerUnsafe(lines, String(message)))
    const host = RawPeer.host
    const n1 = { id: "n1", host, port: yield* RawPeer.freePort }
    const n2 = { id: "n2", host, port: yield* RawPeer.freePort }
    const joined = (self: typeof n1, peer: typeof n1, versions: Handshake.Versions) =>
      join(
        TcpNetwork.layer({
          ...RawPeer.options(self.id),
          listen: self,
          versions,
          limits: RawPeer.longLimits
        }),
        Members.addressesOf([peer])
      ).pipe(
        Effect.provide(Logger.layer([logger])),
        Effect.provideService(References.MinimumLogLevel, "Debug")
      )
    return { n1: yield* joined(n1, n2, ofN1), n2: yield* joined(n2, n1, ofN2), lines }
  })

/** Waits for the next line that contains `what`. */
const said = (lines: Queue.Queue<string>, what: string) =>
  Effect.repeat(Queue.take(lines), { until: (line) => line.includes(what) })

describe("two nodes of different versions", () => {
  it.live.each<[string, Handshake.Versions, Handshake.Versions, number]>([
    ["the older one dials", one, both, 1],
    ["the newer one dials", both, one, 1],
    ["both are new", both, both, 2]
  ])(
    "use the newest protocol version that both support: %s",
    ([, dials, other, version]) =>
      Effect.gen(function*() {
        const { lines, n1, n2 } = yield* pair(dials, other)
        n1.send("n2", Uint8Array.of(1))
        n2.send("n1", Uint8Array.of(2))
        assert.deepStrictEqual(yield* Queue.take(n2.received), ["n1", Uint8Array.of(1)])
        assert.deepStrictEqual(yield* Queue.take(n1.received), ["n2", Uint8Array.of(2)])
        // Either node may connect first.
        assert.sameMembers(
          yield* Effect.replicateEffect(said(lines, "speaking protocol"), 2),
          ["n1", "n2"].map((peer) => `connected to ${peer}, speaking protocol ${version}`)
        )
      })
  )

  it.live("do not connect without a common protocol version, and say so", () =>
    Effect.gen(function*() {
      const { lines, n1, n2 } = yield* pair(one, two)
      n1.send("n2", Uint8Array.of(1))
      const line = yield* said(lines, "supports protocol versions")
      assert.match(
        line,
        /n(1 supports protocol versions 1 to 1|2 supports protocol versions 2 to 2)/
      )
      assert.notInclude(line, "trying again", "it does not help")
      assert.strictEqual(yield* Queue.size(n2.received), 0)
    }))
})
