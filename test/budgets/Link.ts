import { Effect, Queue } from "effect"
import * as TcpNetwork from "../../src/live/tcp/TcpNetwork.ts"
import * as RawPeer from "../live/tcp/RawPeer.ts"
import { join } from "../service/NetworkContract.ts"

/** The real network of a node n1, connected to its peer n2, which the test plays. */
export const linked = Effect.gen(function*() {
  const { host, longLimits: limits } = RawPeer
  const [listener, port] = [yield* RawPeer.listen, yield* RawPeer.freePort]
  const layer = TcpNetwork.layer({ ...RawPeer.options("n1"), listen: { host, port }, limits })
  const node = yield* join(layer, { n2: `${host}:${listener.port}` })
  const peer = yield* RawPeer.accept(listener, "n2", "n1")
  node.send("n2", Uint8Array.of(1))
  yield* Queue.take(peer.payloads)
  return { listener, node, peer, port }
})
