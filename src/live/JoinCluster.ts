/**
 * How a node joins a running cluster: it sends requests to the first member that answers, over the
 * port that serves Redis clients. A new node first asks for the id of the cluster. Then it asks to
 * be added. Both requests can be repeated after a crash, and are not needed once the node's log has
 * a configuration.
 */
import { Effect, Result, Schedule } from "effect"
import * as JoinCommand from "../node/JoinCommand.ts"
import type { Member } from "../service/Members.ts"
import * as Members from "../service/Members.ts"
import { spacedUpTo } from "../service/MonotonicTime.ts"
import type { Recovered } from "../service/Storage.ts"
import * as ErrorReason from "../wire/ErrorReason.ts"
import type * as RespValue from "../wire/RespValue.ts"
import * as RedisClient from "./RedisClient.ts"
import { RedisClientError } from "./RedisClient.ts"

export interface Join {
  /** Address where any member serves Redis clients. */
  readonly at: RedisClient.Address
  /** Further such addresses. Each is asked if those before it cannot help. */
  readonly others: ReadonlyArray<RedisClient.Address>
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
 *
 * Waits for the first leader of a new cluster, because until then its id may change.
 */
export const introduce = (
  self: Member,
  join: Join
): Effect.Effect<string, RedisClientError> =>
  Effect.gen(function*() {
    // A member that has lost its folder knows of no leader, although the others have one.
    const isFinal = (value: RespValue.Value): boolean => !viewOf(value, self).isUnfounded
    const look = Effect.map(ask(join, ["RAFT", "MEMBERS"], isFinal), (value) => viewOf(value, self))
    let view = yield* look
    if (view.isUnfounded) {
      if (view.known !== undefined) {
        return yield* new RedisClientError({ reason: "Refused", message: needsPeers(self, view) })
      }
      yield* Effect.logWarning(awaitsFounders(view))
      view = yield* Effect.repeat(Effect.delay(look, RETRY_MILLIS), {
        while: (it) => it.isUnfounded
      })
    }
    const { clusterId, known } = view
    const address = Members.formatAddress(self)
    if (known === undefined || known["role"] === "learner" && known["address"] === address) {
      return clusterId
    }
    return yield* new RedisClientError({ reason: "Refused", message: explainTakenId(self, known) })
  })

/** What a member's reply to `RAFT MEMBERS` says to the node `self`. */
const viewOf = (value: RespValue.Value, self: Member) => {
  const reply = RedisClient.fieldsOf(value)
  const listed = Array.isArray(reply["members"]) ? reply["members"] : []
  const members = listed.map(RedisClient.fieldsOf)
  return {
    clusterId: String(reply["cluster_id"]),
    known: members.find(({ id }) => id === self.id),
    peers: members.map(({ address, id }) => `${String(id)}=${String(address)}`).join(),
    // The first leader logs a configuration at once, to raise the feature level.
    isUnfounded: Number(reply["index"]) === 0 && members.length > 0 && !reply["leader_id"]
  }
}

type View = ReturnType<typeof viewOf>

const needsPeers = ({ id }: Member, { peers }: View): string =>
  `the cluster has never had a leader, and its first election needs ${id}, so ${id} cannot join ` +
  `it. Start ${id} with --peers ${peers} (variable RAFTCACHE_PEERS). If the cluster is not new, ` +
  "data folders are missing: see docs/recovery.md#a-lost-data-folder"

const awaitsFounders = ({ peers }: View): string =>
  "cannot join the cluster yet, because it has never had a leader. Its first election needs all " +
  `initial members, each started with --peers ${peers}. This node waits for that`

const explainTakenId = ({ id }: Member, { address, role }: RedisClient.Fields): string =>
  role === "learner"
    ? `${id} was added to the cluster at another address, ${String(address)}. Start it with ` +
      `--listen ${String(address)}, or remove it first: raftcache members remove ${id}`
    : `${id} is already a member of the cluster, and its data is not in this data folder. If the ` +
      `data of ${id} still exists, start the node with that folder. If it is lost, start a new ` +
      `node in its place: ${JoinCommand.replace(id)}. To keep the id, remove the member first: ` +
      `raftcache members remove ${id}`

/**
 * Asks the cluster to add this node. Returns when the node is a learner. The node becomes a voter
 * later, when it has caught up.
 */
export const enter = (self: Member, join: Join): Effect.Effect<void, RedisClientError> =>
  Effect.gen(function*() {
    const member = `${self.id}=${Members.formatAddress(self)}`
    const { at, others, replaces } = join
    const subcommand = replaces === undefined ? ["ADD", member] : ["REPLACE", replaces, member]
    const through = [at, ...others].map(Members.formatAddress).join(" or ")
    yield* Effect.logInfo(`joining the cluster through ${through}`)
    yield* ask(join, ["RAFT", ...subcommand])
    yield* Effect.logInfo(
      "joined the cluster. This node copies the data, and becomes a voter when it has caught up"
    )
  })

/** Delay before the members are asked again, if none of them could carry out the request. */
export const RETRY_MILLIS = 500

/**
 * How long a node keeps asking while no address answers. Members that start together with it need
 * some time, but a wrong address must lead to an error.
 */
export const ANSWER_WAIT_MILLIS = 30_000

const isUnanswered = ({ reason }: RedisClientError): boolean => reason === "NoAnswer"

const isTemporary = ({ reply }: RedisClientError): boolean => ErrorReason.isTransient(reply)

/**
 * Sends a request to one address after the other, until a member carries it out or refuses it
 * permanently. Otherwise fails with a temporary refusal, or with all errors if none has answered.
 * A reply that is not final counts only if no other member gives one.
 */
const askEach = (
  { at, others }: Join,
  argv: ReadonlyArray<string>,
  isFinal: (value: RespValue.Value) => boolean
): Effect.Effect<RespValue.Value, RedisClientError> =>
  Effect.gen(function*() {
    const errors: Array<RedisClientError> = []
    let provisional: RespValue.Value | undefined
    for (const address of [at, ...others]) {
      const reply = yield* Effect.result(RedisClient.ask(address, argv))
      if (Result.isSuccess(reply)) {
        if (isFinal(reply.success)) return reply.success
        provisional ??= reply.success
      } else if (isUnanswered(reply.failure) || isTemporary(reply.failure)) {
        errors.push(reply.failure)
      } else return yield* reply.failure
    }
    if (provisional !== undefined) return provisional
    const message = errors.map((error) => error.message).join("; ")
    return yield* errors.find(isTemporary) ?? new RedisClientError({ reason: "NoAnswer", message })
  })

/** Repeats `askEach`: without limit while members answer, and otherwise for a limited time. */
const ask = (
  join: Join,
  argv: ReadonlyArray<string>,
  isFinal: (value: RespValue.Value) => boolean = () => true
): Effect.Effect<RespValue.Value, RedisClientError> => {
  let logged = ""
  const logOnce = (error: RedisClientError) =>
    Effect.suspend(() => {
      if (error.message === logged || !isUnanswered(error) && !isTemporary(error)) {
        return Effect.void
      }
      logged = error.message
      return Effect.logInfo(`cannot join the cluster yet, trying again: ${error.message}`)
    })
  return askEach(join, argv, isFinal).pipe(
    Effect.tapError(logOnce),
    Effect.retry({ while: isUnanswered, schedule: spacedUpTo(RETRY_MILLIS, ANSWER_WAIT_MILLIS) }),
    Effect.retry({ while: isTemporary, schedule: Schedule.spaced(RETRY_MILLIS) })
  )
}
