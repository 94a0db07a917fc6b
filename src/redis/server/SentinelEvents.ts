/**
 * Publishes the messages of Redis Sentinel about a failover. Each node detects the failover itself
 * and notifies its own subscribers. Call the functions that are returned here every `CHECK_MILLIS`.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Endpoint } from "../../service/Endpoints.ts"
import type { Server } from "../commands/Command.ts"
import * as MemberRoles from "../state/MemberRoles.ts"
import * as Leaderless from "./Leaderless.ts"
import type { Shared } from "./ServerContext.ts"
import { CHECK_MILLIS } from "./ServerContext.ts"

const isSame = (one: Endpoint, other: Endpoint): boolean =>
  one.host === other.host && one.port === other.port

/** Publishes `+switch-master` if there is a new leader. */
export const switchMaster = (server: Server): () => void => {
  let master: Endpoint | undefined
  return () => {
    const found = MemberRoles.leader(server)?.endpoint
    if (found === undefined) return
    const previous = master ?? found
    master = found
    if (isSame(previous, found)) return
    const message =
      `${server.groupName} ${previous.host} ${previous.port} ${found.host} ${found.port}`
    server.subscriptions.publish("channel", "+switch-master", Latin1.encode(message))
  }
}

/**
 * Publishes `+sdown` for a former leader that is lost. node-redis looks for the master only then,
 * and sends its unanswered writes again. The former leader may only be cut off, so it first gets
 * the time to step down, to end its connections, and to answer the writes that it holds.
 */
export const masterDown = (shared: Shared): () => void => {
  const { node: { requestTimeoutMillis }, server } = shared
  const masters = new Map<string, { readonly endpoint: Endpoint; leftMillis: number }>()
  return () => {
    const leader = MemberRoles.leader(server)
    if (leader === undefined) return
    const answerMillis = Leaderless.electionMillis(shared) + requestTimeoutMillis
    const leftMillis = Leaderless.delayMillis(shared) + answerMillis
    if (!leader.isSelf) masters.set(leader.id, { endpoint: leader.endpoint, leftMillis })
    for (const [id, master] of masters) {
      const leastMillis = server.endpoints.isConnected(id) ? answerMillis : 0
      master.leftMillis = Math.max(master.leftMillis - CHECK_MILLIS, leastMillis)
      if (master.leftMillis > 0) continue
      masters.delete(id)
      const message = `master ${server.groupName} ${master.endpoint.host} ${master.endpoint.port}`
      server.subscriptions.publish("channel", "+sdown", Latin1.encode(message))
    }
  }
}
