/**
 * A peer without a node, for tests of the TCP network: the test itself writes the bytes that a node
 * receives, and reads its replies.
 */
import { Deferred, Effect, FiberSet, Queue, type Scope } from "effect"
import type { AddressInfo } from "node:net"
import * as Net from "node:net"
import * as Frame from "../../../src/wire/Frame.ts"
import * as Handshake from "../../../src/wire/Handshake.ts"
import type { Lineage } from "../../../src/wire/Lineage.ts"
import { freePorts } from "../../process/Cluster.ts"
import * as FakeKnownPeers from "../../service/FakeKnownPeers.ts"

export const host = "127.0.0.1"

export const identity = (nodeId: string): Handshake.Identity => ({
  clusterId: "c1",
  nodeId,
  incarnation: `${nodeId}'s folder`
})

export const lineage: Lineage = { start: 1, processes: ["first"] }

/** Time limits that no test reaches: a pause of the process causes no ping and no timeout. */
export const longLimits = { dialMillis: 600_000, handshakeMillis: 600_000, pingMillis: 600_000 }

/** Options of a node that knows no peers. */
export const options = (nodeId: string) => ({
  identity: identity(nodeId),
  lineage,
  knownPeers: FakeKnownPeers.make(nodeId)
})

export interface RawPeer {
  readonly socket: Net.Socket
  /** Payloads of the received frames, including empty ones. */
  readonly payloads: Queue.Queue<Uint8Array>
  readonly notes: Queue.Queue<Uint8Array>
  readonly closed: Effect.Effect<void>
  /** Keeps the next payload out of `payloads`. */
  readonly skip: () => void
}

const wrap = (socket: Net.Socket): Effect.Effect<RawPeer> =>
  Effect.gen(function*() {
    const payloads = yield* Queue.unbounded<Uint8Array>()
    const notes = yield* Queue.unbounded<Uint8Array>()
    const closed = yield* Deferred.make<void>()
    const splitter = new Frame.Splitter()
    splitter.takesNotes = true
    let skipped = 0
    socket.on("data", (piece: Buffer) => {
      splitter.feed(
        new Uint8Array(piece),
        (payload) => void (skipped > 0 ? skipped-- : Queue.offerUnsafe(payloads, payload)),
        (note) => void Queue.offerUnsafe(notes, note)
      )
    })
    // A reset connection also emits "close".
    socket.on("error", () => {})
    socket.on("close", () => Deferred.doneUnsafe(closed, Effect.void))
    return { socket, payloads, notes, closed: Deferred.await(closed), skip: () => void skipped++ }
  })

/** Connects to a node that listens on `port`. */
export const dial = (port: number): Effect.Effect<RawPeer, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.suspend(() => wrap(Net.connect({ host, port, noDelay: true }))),
    ({ socket }) => Effect.sync(() => socket.destroy())
  )

export interface RawListener {
  readonly port: number
  readonly accepted: Queue.Queue<RawPeer>
}

/** Listens on a free port. */
export const listen: Effect.Effect<RawListener, never, Scope.Scope> = Effect.gen(function*() {
  const accepted = yield* Queue.unbounded<RawPeer>()
  const fork = yield* FiberSet.makeRuntime()
  const sockets = new Set<Net.Socket>()
  const server = yield* Effect.acquireRelease(
    Effect.callback<Net.Server>((resume) => {
      const server = Net.createServer({ noDelay: true }, (socket) => {
        sockets.add(socket)
        fork(Effect.flatMap(wrap(socket), (peer) => Queue.offer(accepted, peer)))
      })
      server.listen({ host, port: 0 }, () => resume(Effect.succeed(server)))
    }),
    (server) =>
      Effect.sync(() => {
        for (const socket of sockets) socket.destroy()
        server.close()
      })
  )
  return { port: (server.address() as AddressInfo).port, accepted }
})

/** A port that no process listens on, and that the system gives to no other test meanwhile. */
export const freePort: Effect.Effect<number> = Effect.promise(async () => (await freePorts(1))[0]!)

export const write = (peer: RawPeer, ...payloads: ReadonlyArray<Uint8Array>): void => {
  peer.socket.write(Buffer.concat(payloads.map(Frame.encode)))
}

/**
 * Sends `hello`, and then `own` if the node exchanges lineages. Returns the answer of the node.
 */
export const introduce = (
  peer: RawPeer,
  hello: Uint8Array,
  own: Lineage = lineage
): Effect.Effect<Uint8Array> =>
  Effect.gen(function*() {
    write(peer, hello)
    const first = yield* Queue.take(peer.payloads)
    if (Handshake.decodeLineage(first) === undefined) return first
    write(peer, Handshake.encodeLineage(own))
    return yield* Queue.take(peer.payloads)
  })

/** Sends a lineage, and then the answer to a hello. The node's own lineage is not kept. */
export const answer = (peer: RawPeer, ...payloads: ReadonlyArray<Uint8Array>): void => {
  peer.skip()
  write(peer, Handshake.encodeLineage(lineage), ...payloads)
}

/** Accepts the next connection to `listener`, which is from node `to`, in the role of node `as`. */
export const accept = (
  listener: RawListener,
  as: string,
  to: string,
  versions = Handshake.VERSIONS
): Effect.Effect<RawPeer> =>
  Effect.gen(function*() {
    const connection = yield* Queue.take(listener.accepted)
    yield* Queue.take(connection.payloads)
    answer(connection, Handshake.accepted(identity(as), to, versions))
    return connection
  })
