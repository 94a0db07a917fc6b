/**
 * Checks whether a member of this cluster answers at an address: it opens a connection, and closes
 * it after the handshake. It needs no secret: a node that requires one refuses the hello in the
 * clear, and a refusal is an answer.
 */
import { Effect, Either } from "effect"
import * as Members from "../../service/Members.js"
import * as Handshake from "../../wire/Handshake.js"
import * as Transport from "../Transport.js"
import * as HostName from "./HostName.js"
import * as TcpConnection from "./TcpConnection.js"
import * as TcpLink from "./TcpLink.js"

/**
 * Connects to `peer` at `address`. Returns undefined if `peer` answers, and otherwise an error
 * message. `self` is the identity that is sent in the handshake.
 */
export const probe = (
  self: Handshake.Identity,
  peer: string,
  address: string
): Effect.Effect<string | undefined> => {
  const parsed = Members.parseAddress(address)
  if (Either.isLeft(parsed)) return Effect.succeed(parsed.left)
  return Effect.matchEffect(HostName.lookUp(parsed.right.host), {
    onFailure: Effect.succeed,
    onSuccess: (found) => greet(self, peer, parsed.right, found)
  })
}

const greet = (
  self: Handshake.Identity,
  peer: string,
  address: Transport.Address,
  found: HostName.Found
): Effect.Effect<string | undefined> =>
  Effect.async((resume) => {
    const socket = Transport.connect(address, found)
    const timeLimits = {
      handshakeMillis: TcpLink.DIAL_LIMIT_MILLIS,
      pingMillis: TcpConnection.PING_MILLIS
    }
    const connection = TcpConnection.open(socket, timeLimits, {
      payload: (payload) => {
        const answer = Handshake.examineAnswer(payload, peer, { self })
        // Count a refusal as an answer: the peer is running, and may be a member that accepts other
        // nodes. Do not answer a lineage, so that the peer does not take the probe for a process.
        const isRunning = answer._tag === "Accepted" || answer.reason === "RefusedByPeer" ||
          Handshake.decodeLineage(payload) !== undefined
        resume(Effect.succeed(isRunning ? undefined : answer.message))
        connection.close("Stopped", "the probe is complete")
      },
      drained: () => {},
      closed: ({ message }) => resume(Effect.succeed(message))
    })
    connection.write(Handshake.hello(self, peer))
    return Effect.sync(() => connection.close("Stopped", "the probe was interrupted"))
  })
