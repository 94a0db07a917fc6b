import { assert, describe, it } from "@effect/vitest"
import { Effect, Queue } from "effect"
import * as ClusterSecret from "../../../src/live/tcp/ClusterSecret.ts"
import * as TcpNetwork from "../../../src/live/tcp/TcpNetwork.ts"
import * as Members from "../../../src/service/Members.ts"
import { contract, join } from "../../service/NetworkContract.ts"
import * as RawPeer from "./RawPeer.ts"

/** Three nodes on free ports of this machine. `gate` controls the connections of n1. */
const world = (
  gate: TcpNetwork.Gate = { isOpen: () => true },
  protection?: ClusterSecret.Protection
) =>
  Effect.map(
    Effect.forEach(
      ["n1", "n2", "n3"],
      (id) => Effect.map(RawPeer.freePort, (port) => ({ id, host: RawPeer.host, port }))
    ),
    (members) => ({
      addresses: Members.addressesOf(members),
      network: (node: string) =>
        TcpNetwork.layer({
          ...RawPeer.options(node),
          protection,
          listen: members.find(({ id }) => id === node) ?? assert.fail(`no node ${node}`),
          ...(node === "n1" ? { gate } : {})
        })
    })
  )

/** A node n1 whose options and whose log have different addresses for n2. */
const withTwoAddresses = ({ isInitial }: { readonly isInitial: boolean }) =>
  Effect.gen(function*() {
    const [listed, logged] = [yield* RawPeer.listen, yield* RawPeer.listen]
    const at = ({ port }: RawPeer.RawListener) => ({ n2: `${RawPeer.host}:${port}` })
    const network = TcpNetwork.layer({
      ...RawPeer.options("n1"),
      listen: { host: RawPeer.host, port: 0 },
      listed: at(listed),
      initial: at(isInitial ? listed : logged)
    })
    return { listed, logged, n1: yield* join(network, at(logged)) }
  })

contract("the network over TCP", world())
contract("the network with a secret", world(undefined, ClusterSecret.protection(["s".repeat(32)])))

describe("the network over TCP", () => {
  it.live("says what to do if its address is in use", () =>
    Effect.gen(function*() {
      const other = yield* RawPeer.listen
      const error = yield* Effect.flip(join(
        TcpNetwork.layer({
          ...RawPeer.options("n1"),
          listen: { host: RawPeer.host, port: other.port }
        }),
        {}
      ))
      assert.strictEqual(error.reason, "AddressInUse")
      assert.include(
        error.message,
        `127.0.0.1:${other.port}: another process uses this address (EADDRINUSE). Stop`
      )
    }))

  it.live("says what to do if it cannot listen on its address", () =>
    Effect.gen(function*() {
      const error = yield* Effect.flip(join(
        TcpNetwork.layer({
          ...RawPeer.options("n1"),
          listen: { host: "192.0.2.1", port: 7001 }
        }),
        {}
      ))
      assert.strictEqual(error.reason, "Listen")
      assert.include(error.message, "an address of this machine")
    }))

  it.live("transmits nothing in either direction while its gate is closed", () =>
    Effect.gen(function*() {
      let open = false
      const asked = yield* Queue.unbounded<string>()
      const isOpen = (peer: string) => {
        Queue.offerUnsafe(asked, peer)
        return open
      }
      const { addresses, network } = yield* world({ isOpen })
      const n1 = yield* join(network("n1"), addresses)
      const n2 = yield* join(network("n2"), addresses)
      n1.send("n2", Uint8Array.of(9))
      n2.send("n1", Uint8Array.of(9))
      assert.deepStrictEqual([...yield* Queue.takeN(asked, 2)], ["n2", "n2"])
      open = true
      n1.send("n2", Uint8Array.of(1))
      n2.send("n1", Uint8Array.of(2))
      assert.deepStrictEqual(yield* Queue.take(n2.received), ["n1", Uint8Array.of(1)])
      assert.deepStrictEqual(yield* Queue.take(n1.received), ["n2", Uint8Array.of(2)])
    }))

  it.live("follows a peer that moves to another address", () =>
    Effect.gen(function*() {
      const before = yield* RawPeer.listen
      const after = yield* RawPeer.listen
      const port = yield* RawPeer.freePort
      const n1 = yield* join(
        TcpNetwork.layer({ ...RawPeer.options("n1"), listen: { host: RawPeer.host, port } }),
        { n2: `${RawPeer.host}:${before.port}` }
      )
      const old = yield* RawPeer.accept(before, "n2", "n1")
      n1.setPeers({ n2: `${RawPeer.host}:${after.port}` })
      n1.send("n2", Uint8Array.of(2))
      yield* old.closed
      const moved = yield* RawPeer.accept(after, "n2", "n1")
      assert.deepStrictEqual(yield* Queue.take(moved.payloads), Uint8Array.of(2))
      assert.strictEqual(yield* Queue.size(n1.unreachable), 0)
    }))

  it.live("prefers a peer address that the operator has set to the one in the log", () =>
    Effect.gen(function*() {
      const { listed, logged, n1 } = yield* withTwoAddresses({ isInitial: false })
      n1.send("n2", Uint8Array.of(2))
      const connection = yield* RawPeer.accept(listed, "n2", "n1")
      assert.deepStrictEqual(yield* Queue.take(connection.payloads), Uint8Array.of(2))
      assert.strictEqual(yield* Queue.size(logged.accepted), 0)
    }))

  it.live("prefers the address in the log to an initial one that is still listed", () =>
    Effect.gen(function*() {
      const { listed, logged } = yield* withTwoAddresses({ isInitial: true })
      yield* RawPeer.accept(logged, "n2", "n1")
      assert.strictEqual(yield* Queue.size(listed.accepted), 0)
    }))

  it.live.each([true, false])(
    "tries the other address if one fails (%s)",
    (isInitial) =>
      Effect.gen(function*() {
        const { listed, logged, n1 } = yield* withTwoAddresses({ isInitial })
        const [first, second] = isInitial ? [logged, listed] : [listed, logged]
        n1.send("n2", Uint8Array.of(2))
        ;(yield* Queue.take(first.accepted)).socket.destroy()
        const connection = yield* RawPeer.accept(second, "n2", "n1")
        assert.deepStrictEqual(yield* Queue.take(connection.payloads), Uint8Array.of(2))
      })
  )

  it.live("still connects to other peers if one has an invalid address", () =>
    Effect.gen(function*() {
      const n2 = yield* RawPeer.listen
      const port = yield* RawPeer.freePort
      yield* join(
        TcpNetwork.layer({ ...RawPeer.options("n1"), listen: { host: RawPeer.host, port } }),
        { n3: "nowhere", n2: `${RawPeer.host}:${n2.port}` }
      )
      yield* RawPeer.accept(n2, "n2", "n1")
    }))
})
