import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger, Queue, Result, Schema } from "effect"
import * as StateMachine from "../../../src/effect/StateMachine.ts"
import * as NodeOptions from "../../../src/live/NodeOptions.ts"
import * as ClusterSecret from "../../../src/live/tcp/ClusterSecret.ts"
import * as TcpNetwork from "../../../src/live/tcp/TcpNetwork.ts"
import * as TcpProbe from "../../../src/live/tcp/TcpProbe.ts"
import * as Frame from "../../../src/wire/Frame.ts"
import * as Handshake from "../../../src/wire/Handshake.ts"
import { join } from "../../service/NetworkContract.ts"
import { temporaryFolder } from "../TemporaryFolder.ts"
import * as RawPeer from "./RawPeer.ts"

const { host } = RawPeer
const [A, B] = ["a".repeat(32), "b".repeat(32)]

const settings = {
  "no secret": undefined,
  "A, accept": ClusterSecret.protection([A], "accept"),
  "A, send": ClusterSecret.protection([A], "send"),
  "A": ClusterSecret.protection([A]),
  "A and B": ClusterSecret.protection([A, B]),
  "B and A": ClusterSecret.protection([B, A]),
  "B": ClusterSecret.protection([B])
}
type Setting = keyof typeof settings

const logTo = (lines: Queue.Queue<string>) =>
  Logger.layer([Logger.make(({ message }) => void Queue.offerUnsafe(lines, String(message)))])

const start = (id: string, setting: Setting, peers = {}, limits = {}) =>
  Effect.gen(function*() {
    const port = yield* RawPeer.freePort
    const logged = yield* Queue.unbounded<string>()
    const options = {
      listen: { host, port },
      protection: settings[setting],
      limits: { ...RawPeer.longLimits, ...limits }
    }
    const network = TcpNetwork.layer({ ...RawPeer.options(id), ...options })
    const member = yield* Effect.provide(join(network, peers), logTo(logged))
    return { ...member, port, address: `${host}:${port}`, logged }
  })

/** n1 dials n2, which does not know the address of n1. */
const dialling = (from: Setting, to: Setting) =>
  Effect.gen(function*() {
    const n2 = yield* start("n2", to)
    return { n1: yield* start("n1", from, { n2: n2.address }), n2 }
  })

describe("two nodes", () => {
  const steps = Object.keys(settings) as Array<Setting>
  const neighbours = steps.slice(1).flatMap((step, at) => [[steps[at]!, step], [step, steps[at]!]])

  it.live.each(neighbours)(
    "connect if one has %s and the other %s",
    ([from, to]) =>
      Effect.gen(function*() {
        const { n1, n2 } = yield* dialling(from!, to!)
        n1.send("n2", Uint8Array.of(1))
        assert.deepStrictEqual(yield* Queue.take(n2.received), ["n1", Uint8Array.of(1)])
        n2.send("n1", Uint8Array.of(2))
        assert.deepStrictEqual(yield* Queue.take(n1.received), ["n2", Uint8Array.of(2)])
      })
  )

  it.live.each<readonly [Setting, Setting, string, string]>([
    ["B", "A", "it does not accept this node's secret", "it has none of this node's secrets"],
    ["B and A", "A, send", "it does not accept this node's secret", "none of this node's secrets"],
    ["no secret", "A", "n2 requires the cluster's secret", "n2 requires the cluster's secret"],
    ["A, accept", "A", "--cluster-tls accept, then send", "--cluster-tls accept, then send"],
    ["A", "no secret", "it answers without TLS, so it has no secret", "this node has no secret"]
  ])(
    "both say why %s cannot dial %s",
    ([from, to, ofDialler, ofListener]) =>
      Effect.gen(function*() {
        const { n1, n2 } = yield* dialling(from, to)
        const lines = [yield* Queue.take(n1.logged), yield* Queue.take(n2.logged)]
        assert.include(lines[0], ofDialler)
        assert.include(lines[1], ofListener)
        for (const line of lines) assert.include(line, "--cluster-secret-file")
        assert.strictEqual(yield* Queue.size(n2.introduced), 0)
      })
  )
})

describe("a node that requires a secret", () => {
  it.live("counts as running for the probe of recover, which has none", () =>
    Effect.gen(function*() {
      const { address } = yield* start("n2", "A")
      assert.isUndefined(yield* TcpProbe.probe(RawPeer.identity("n1"), "n2", address))
    }))

  it.live("counts unfinished TLS handshakes and hellos towards one limit", () =>
    Effect.gen(function*() {
      const n2 = yield* start("n2", "A, send", {}, { unidentifiedLimit: 2 })
      const clear = yield* RawPeer.dial(n2.port)
      RawPeer.write(clear, Handshake.hello(RawPeer.identity("n1"), "n2"))
      yield* Queue.take(clear.payloads)
      const unfinished = yield* RawPeer.dial(n2.port)
      unfinished.socket.write(Uint8Array.of(0x16))
      yield* (yield* RawPeer.dial(n2.port)).closed
      assert.include(
        yield* Queue.take(n2.logged),
        "too many other connections have not completed their handshake"
      )
    }))

  it.live("says what may be the cause if a peer hangs up, as version 0.1.0 does", () =>
    Effect.gen(function*() {
      const old = yield* RawPeer.listen
      const n1 = yield* start("n1", "A", { n2: `${host}:${old.port}` })
      const { socket } = yield* Queue.take(old.accepted)
      socket.end()
      assert.include(
        yield* Queue.take(n1.logged),
        "may be too old for a cluster secret; trying again"
      )
    }))
})

describe("the protocol", () => {
  it("derives the key and its name as other versions do", () => {
    const key = settings.A.dial!.pskCallback!(null)!
    assert.strictEqual(key.identity, "45b720ef023639bd")
    assert.strictEqual(
      Buffer.from(key.psk as Uint8Array).toString("hex"),
      "46fda1082fc99e1c9560cfdf51e454fd7f347963aadbf3999cf79432c68c37af"
    )
  })

  it("has no hello that begins like TLS", () => {
    for (const id of ["n", "n".repeat(64)]) {
      const self = { clusterId: "c".repeat(16), incarnation: "i".repeat(16), nodeId: id }
      const { length } = Handshake.hello(self, id)
      assert.strictEqual(Frame.encode(Handshake.hello(self, id))[0], length)
      assert.isAbove(length, 0x16)
    }
  })
})

describe("the option secret", () => {
  const validate = (more: object) =>
    NodeOptions.validate({ id: "n1", peers: "n1=10.0.0.1:1", data: "folder", ...more }, "open")

  it.each([[A, [A]], [` ${A}\r\n\r\n${B}\n`, [A, B]], [[`${B}\n`, A], [B, A]]])(
    "may be %j",
    (secret, meant) =>
      assert.deepStrictEqual(Result.getOrThrow(validate({ secret })).options.secret, meant)
  )

  it.each<readonly [unknown, string]>([
    ["", "it is empty"],
    [[], "it is empty"],
    ["a".repeat(31), "the secret has fewer than 32 characters"],
    [[A, "aaaa"], "the second secret has fewer than 32 characters"],
    [A.repeat(33), "the secret has more than 1024 characters"],
    [`# ${A}\n${A}`, "the first secret has a space"],
    [[A, A, A], "it has more than two lines"],
    [[A, undefined], "it is neither a string nor a list of strings"],
    [Buffer.from(A), "it is neither a string nor a list of strings"]
  ])("is refused, and not shown, in case %#", (secret, why) => {
    const message = Result.getOrThrow(Result.flip(validate({ secret })))
    assert.include(message, `secret: ${why}`)
    assert.notInclude(message, "aaaa")
  })

  it.live("protects the node of a state machine, too", () =>
    Effect.gen(function*() {
      const machine = StateMachine.make({
        name: "nothing",
        command: Schema.Int,
        initial: 0,
        apply: (state) => [state, state],
        part: Schema.Int,
        snapshot: () => [],
        restore: () => 0
      })
      const [port, data] = [yield* RawPeer.freePort, yield* temporaryFolder]
      const node = StateMachine.layer(machine, {
        id: "n2",
        peers: `n2=${host}:${port}`,
        data,
        secret: A
      })
      yield* Layer.build(Layer.provide(node, Logger.layer([])))
      const n1 = yield* start("n1", "no secret", { n2: `${host}:${port}` })
      assert.include(yield* Queue.take(n1.logged), "n2 requires the cluster's secret")
    }))

  it("must be set if clusterTls is", () => {
    const message = Result.getOrThrow(Result.flip(validate({ clusterTls: "require" })))
    assert.include(message, "there is no secret")
  })

  it.each<readonly [object, boolean]>([
    [{}, true],
    [{ peers: "n1=127.0.0.1:1", bind: "0.0.0.0:1" }, true],
    [{ peers: undefined, join: { at: "a:1", listen: "10.0.0.1:1" } }, true],
    [{ secret: A, clusterTls: "accept" }, false],
    [{ protectedMode: false }, false],
    [{ bind: "127.0.0.1:1" }, false],
    [{ peers: "n1=[::1]:1" }, false]
  ])("is required by protected mode with %j: %s", (given, isRequired) => {
    const refusal = NodeOptions.openPortOf(Result.getOrThrow(validate(given)))
    assert.strictEqual(refusal !== undefined, isRequired)
  })

  it.effect.each<readonly [object, RegExp]>([
    [{ secret: A, clusterTls: "accept" }, /--cluster-tls send, then with require$/],
    [{ secret: A, clusterTls: "send" }, /--cluster-tls require$/],
    [{ secret: A }, /^$/],
    [{ secret: A, clusterTls: "send", bind: "127.0.0.1:1" }, /^$/]
  ])(
    "is called incomplete while other machines can connect without it: %j",
    ([given, warning]) =>
      Effect.gen(function*() {
        const logged = yield* Queue.unbounded<string>()
        const valid = Result.getOrThrow(validate(given))
        yield* Effect.provide(NodeOptions.warnOfOpenPort(valid), logTo(logged))
        assert.match([...yield* Queue.clear(logged)].join(), warning)
      })
  )
})
