/**
 * How a node joins a running cluster: it sends requests to one of the members, over the port that
 * serves Redis clients. A new node first asks for the id of the cluster. Then it asks to be added.
 * Both requests can be repeated after a crash, and are not needed once the node's log has a
 * configuration.
 */
import { Effect, Schedule } from "effect"
import * as JoinCommand from "../node/JoinCommand.js"
import type { Member } from "../node/Members.js"
import * as Members from "../node/Members.js"
import type { Recovered } from "../service/Storage.js"
import * as RedisClient from "./RedisClient.js"
import { RedisClientError } from "./RedisClient.js"

export interface Join {
  /** Address where any member serves Redis clients. */
  readonly at: RedisClient.Address
  /** Id of the member to replace. That member is removed when this node becomes a voter. */
  readonly replaces: string | undefined
}

/** Whether the node knows no members, which means that it was never added to a cluster. */
export const isStranger = ({ bootstrap, entries, snapshot }: Recovered): boolean =>
  snapshot === undefined && bootstrap.voters.length === 0 &&
  !entries.some(({ kind }) => kind === "Configuration")

/**
 * Returns the id of the cluster, which a new data folder needs. Fails if the cluster already has a
 * member with this node's id: another node, or this node with an earlier data folder.
 *
 * Does not fail if that member is a learner at this node's address, because an operator may have
 * added the node with `raftcache members add` before its first start. But the learner may also be
 * this node with an earlier data folder. In that case, the nodes that know the earlier folder
 * refuse this node's connections (node/log/KnownPeers.ts).
 */
export const introduce = (
  self: Member,
  { at }: Join
): Effect.Effect<string, RedisClientError> =>
  Effect.gen(function*() {
    const reply = RedisClient.fieldsOf(yield* RedisClient.ask(at, ["RAFT", "MEMBERS"]))
    const members = Array.isArray(reply["members"]) ? reply["members"] : []
    const known = members.map(RedisClient.fieldsOf).find(({ id }) => id === self.id)
    const address = Members.formatAddress(self)
    if (known === undefined || known["role"] === "learner" && known["address"] === address) {
      return String(reply["cluster_id"])
    }
    return yield* new RedisClientError({ reason: "Refused", message: explainTakenId(self, known) })
  })

const explainTakenId = ({ id }: Member, { address, role }: RedisClient.Fields): string =>
  role === "learner"
    ? `${id} was added to the cluster at another address, ${String(address)}. Start it with ` +
      `--listen ${String(address)}, or remove it first: raftcache members remove ${id}`
    : `${id} is already a member of the cluster, and its data is not in this data folder. If the ` +
      `data of ${id} still exists, start the node with that folder. If it is lost, start a new ` +
      `node in its place: ${JoinCommand.replace(id)}`

/**
 * Delay before a request is sent again, if the cluster could not carry it out for a temporary
 * reason.
 */
const RETRY_MILLIS = 500

const isTemporary = ({ message, reason }: RedisClientError): boolean =>
  reason === "Refused" && /^(TRYAGAIN|CLUSTERDOWN|UNKNOWN) /.test(message)

/**
 * Asks the cluster to add this node. Returns when the node is a learner. The node becomes a voter
 * later, when it has caught up.
 */
export const enter = (
  self: Member,
  { at, replaces }: Join
): Effect.Effect<void, RedisClientError> => {
  const member = `${self.id}=${Members.formatAddress(self)}`
  const subcommand = replaces === undefined ? ["ADD", member] : ["REPLACE", replaces, member]
  let logged = ""
  const logOnce = (why: string) =>
    Effect.suspend(() => {
      if (why === logged) return Effect.void
      logged = why
      return Effect.logInfo(`cannot join the cluster yet, trying again: ${why}`)
    })
  return Effect.logInfo(`joining the cluster through ${Members.formatAddress(at)}`).pipe(
    Effect.zipRight(
      RedisClient.ask(at, ["RAFT", ...subcommand]).pipe(
        Effect.tapError((error) => isTemporary(error) ? logOnce(error.message) : Effect.void),
        Effect.retry({ while: isTemporary, schedule: Schedule.spaced(RETRY_MILLIS) })
      )
    ),
    Effect.zipRight(
      Effect.logInfo(
        "joined the cluster. This node copies the data, and becomes a voter when it has caught up"
      )
    )
  )
}
