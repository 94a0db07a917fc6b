/**
 * Decides whether to admit a peer that has sent a valid hello, before its payloads are processed.
 * The peer's incarnation and lineage must fit what this node has stored about the peer's data
 * folder. What is new is first stored. If the connection closes in the meantime, the peer is
 * neither admitted nor refused.
 */
import { Effect } from "effect"
import type { KnownPeers } from "../../service/Storage.ts"
import type * as Handshake from "../../wire/Handshake.ts"
import type { Lineage } from "../../wire/Lineage.ts"
import type * as TcpConnection from "./TcpConnection.ts"

export interface Handlers {
  /** Called when the peer is admitted, if the connection is still open. */
  readonly admitted: () => void
  /** Called when the peer is refused, with the reason and message for `Connection.close`. */
  readonly refused: (reason: TcpConnection.Ending["reason"], message: string) => void
}

/**
 * Admits or refuses `peer`, and calls the matching handler. Calls no handler if the connection ends
 * before the decision.
 */
export const make = (
  { admit }: Pick<KnownPeers, "admit">,
  { incarnation, peer }: Handshake.Accepted,
  lineage: Lineage,
  connection: TcpConnection.Connection,
  { admitted, refused }: Handlers
): Effect.Effect<void> =>
  Effect.match(admit(peer, incarnation, lineage), {
    onFailure: ({ message }) => {
      if (connection.isOpen()) refused("NotRemembered", `${peer} is not admitted yet: ${message}`)
    },
    onSuccess: (admission) => {
      if (!connection.isOpen()) return
      if (admission._tag === "Admitted") admitted()
      else refused(admission.reason, admission.message)
    }
  })
