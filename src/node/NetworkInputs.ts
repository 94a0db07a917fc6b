/** Turns the reports of the network into inputs of the node. */
import type { Clock } from "effect"
import type { NodeId } from "../raft/Event.ts"
import { monotonicMillis } from "../service/MonotonicTime.ts"
import type { Receiver } from "../service/Network.ts"
import type { Input } from "./Input.ts"

/**
 * Maximum number of inputs per heartbeat interval that the parts of a peer's payloads cause. Each
 * input costs a turn.
 */
const PARTS_PER_HEARTBEAT = 2

export const receiver = (
  offer: (input: Input) => void,
  clock: Clock.Clock,
  heartbeatMillis: number
): Receiver => {
  const nextPartAt = new Map<NodeId, number>()
  return {
    received: (from, payload) => offer({ _tag: "Payload", from, payload }),
    receiving: (from) => {
      const now = monotonicMillis(clock)
      if (now < (nextPartAt.get(from) ?? now)) return
      nextPartAt.set(from, now + heartbeatMillis / PARTS_PER_HEARTBEAT)
      offer({ _tag: "DataArrived", from })
    },
    introduced: (peer, introduction) => offer({ _tag: "Introduced", peer, introduction }),
    unreachable: (peer) => offer({ _tag: "Unreachable", peer }),
    refused: (peer) => offer({ _tag: "PeerRefused", peer })
  }
}
