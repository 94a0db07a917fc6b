/**
 * Notifies the Sentinel clients of this node of a new leader, with the message that Redis Sentinel
 * publishes after a failover. Each node detects the change itself and notifies its own subscribers.
 */
import * as Latin1 from "../../base/bytes/Latin1.js"
import type { Endpoint } from "../../service/Endpoints.js"
import type { Server } from "../commands/Command.js"
import * as MemberRoles from "../state/MemberRoles.js"

export const CHANNEL = "+switch-master"

/** Interval between two checks for a new leader. */
export const CHECK_MILLIS = 100

const isSame = (one: Endpoint, other: Endpoint): boolean =>
  one.host === other.host && one.port === other.port

/** Returns a function that notifies this node's subscribers if there is a new leader. */
export const make = (server: Server): () => void => {
  let master: Endpoint | undefined
  return () => {
    const found = MemberRoles.leader(server)?.endpoint
    if (found === undefined) return
    const previous = master ?? found
    master = found
    if (isSame(previous, found)) return
    const message =
      `${server.groupName} ${previous.host} ${previous.port} ${found.host} ${found.port}`
    server.subscriptions.publish("channel", CHANNEL, Latin1.encode(message))
  }
}
