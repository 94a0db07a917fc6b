/**
 * A request of Effect Cluster as the cache stores it: one key, whose value also contains the
 * replies and the messages that concern the request, such as interruptions.
 */
import { Option, Result } from "effect"
import type * as Envelope from "effect/cluster/Envelope"
import type * as MessageStorage from "effect/cluster/MessageStorage"
import * as RaftCache from "../../cache/Api.ts"
import * as CollectionCalls from "../../cache/collections/CollectionCalls.ts"
import * as Names from "./Names.ts"

export type Message = Envelope.Encoded
export type Reply = Parameters<MessageStorage.Encoded["saveReply"]>[0]

export interface Request {
  readonly envelope: Envelope.Encoded & { readonly _tag: "Request" }
  readonly primaryKey: string | null
  /**
   * The earliest time at which the request may be processed; null if it may be processed at once.
   */
  readonly deliverAt: number | null
  /** The last reply, and all earlier ones that the sender of the request has not confirmed. */
  readonly replies: ReadonlyArray<Reply>
  /** The id of the last reply that the sender has confirmed. */
  readonly confirmed: string | null
  /** Further messages about the request: the last confirmation of a reply, and interruptions. */
  readonly more: ReadonlyArray<Message>
  /**
   * Only for the run of a workflow: the number of runs that have called it besides the one in its
   * payload, and have not ended (WorkflowRetention.ts).
   */
  readonly callers?: number
}

/** Where the requests are in the cache. */
export interface Table {
  /** The requests by their ids. */
  readonly requests: RaftCache.Collection<Request>
  readonly requestKey: (id: string) => string
  /** The key whose value is the id of the request with this primary key. */
  readonly idKey: (primaryKey: string) => string
}

const withValue = (reply: Reply): Reply =>
  reply._tag === "WithExit" && reply.exit._tag === "Success"
    ? { ...reply, exit: { ...reply.exit, value: reply.exit.value ?? null } }
    : reply

/** Earlier releases have left out a payload or a result that is `void`, where Effect needs null. */
const decode = (data: unknown): Result.Result<Request, string> =>
  Result.try({
    try: () => {
      const { envelope, replies } = data as Request
      const payload = envelope.payload ?? null
      return {
        ...data as Request,
        envelope: { ...envelope, payload },
        replies: replies.map(withValue)
      }
    },
    catch: () => "it is not a request of Effect Cluster"
  })

export const tableOf = (prefix: string): Table => ({
  requests: CollectionCalls.fromConverter(
    CollectionCalls.converterOf(() => ({ encode: Result.succeed, decode }), undefined, {
      prefix: `${prefix}request:`
    })
  ),
  requestKey: (id) => `${prefix}request:${id}`,
  idKey: (primaryKey) => Names.key(`${prefix}key:${primaryKey}`)
})

/**
 * Writes a request and the key of its id, which expire together. Like the storages of Effect,
 * it takes what JSON makes of a value such as `Infinity`. The collection would refuse that, and a
 * request whose result is refused is processed again and again.
 */
export const write = (
  { idKey, requestKey }: Table,
  tx: RaftCache.Transaction,
  request: Request,
  ttlMillis: number
): void => {
  const { envelope: { requestId }, primaryKey } = request
  if (primaryKey !== null) tx.set(idKey(primaryKey), requestId, { ttl: ttlMillis })
  tx.set(requestKey(requestId), JSON.stringify(request), { ttl: ttlMillis })
}

/** Finds a request by the key of its id (`Table.idKey`). */
export const find = (
  { requests }: Table,
  tx: RaftCache.Transaction,
  idKey: string
): Result.Result<Option.Option<Request>, RaftCache.Undecodable> =>
  Option.match(tx.get(idKey), {
    onNone: () => Result.succeed(Option.none()),
    onSome: requests.in(tx).get
  })

export const isFinished = ({ replies }: Request): boolean => replies.at(-1)?._tag === "WithExit"

/** Replies that the sender may not have received. */
export const unconfirmed = ({ confirmed, replies }: Request): Array<Reply> =>
  replies.filter(({ id }) => id !== confirmed)

const contentOf = (reply: Reply): string =>
  JSON.stringify(reply._tag === "Chunk" ? [reply.sequence, reply.values] : reply.exit)

const canFollow = (last: Reply, reply: Reply): boolean =>
  last._tag === "Chunk" && (reply._tag === "WithExit" || reply.sequence > last.sequence)

/**
 * Adds a reply. As in the SQL storage, a request has one result, and one chunk for each sequence
 * number: a runner that has lost its shard cannot replace what callers have already received.
 */
export const withReply = (
  request: Request,
  reply: Reply
): Result.Result<Request, RaftCache.Invalid> => {
  const last = request.replies.at(-1)
  if (request.replies.some(({ id }) => id === reply.id)) return Result.succeed(request)
  const earlier = unconfirmed(request)
  if (last === undefined || canFollow(last, reply)) {
    return Result.succeed({ ...request, replies: [...earlier, reply] })
  }
  if (contentOf(last) !== contentOf(reply)) {
    const message = `request ${reply.requestId} already has another reply in this place. ` +
      "Probably another runner has taken over its shard"
    return Result.fail(new RaftCache.Invalid({ message }))
  }
  // After a write with an unknown outcome, a runner saves the same reply under a new id. It then
  // waits for the confirmation of that id.
  return Result.succeed(
    last.id === request.confirmed
      ? request
      : { ...request, replies: [...earlier.slice(0, -1), reply] }
  )
}

/** With `expected`, only if that is the id of the last reply. */
export const withoutReplies = (request: Request, expected: string | undefined): Request =>
  expected !== undefined && request.replies.at(-1)?.id !== expected
    ? request
    : { ...request, replies: [], confirmed: null, more: [] }

/** Names the entity of an address, whichever shard it is in. */
export const entityOf = ({ entityId, entityType }: Omit<Message["address"], "shardId">): string =>
  JSON.stringify([entityType, entityId])

export const idOf = (message: Message): string =>
  message._tag === "Request" ? message.requestId : message.id

/** Adds an interruption, or the confirmation of a reply and of all replies before it. */
export const withMessage = (request: Request, message: Message): Request => {
  if (message._tag !== "AckChunk") return { ...request, more: [...request.more, message] }
  const at = request.replies.findIndex(({ id }) => id === message.replyId)
  if (at < 0) return request
  return {
    ...request,
    replies: request.replies.slice(at),
    confirmed: message.replyId,
    more: [...request.more.filter(({ _tag }) => _tag !== "AckChunk"), message]
  }
}

export interface Unprocessed {
  readonly envelope: Message
  readonly lastSentReply: Option.Option<Reply>
}

/**
 * Returns the messages of a request that are to be processed. There are none before `deliverAt`,
 * and none while a reply waits for its confirmation.
 */
export const unprocessed = (request: Request, now: number): ReadonlyArray<Unprocessed> =>
  unconfirmed(request).length > 0 || (request.deliverAt ?? 0) > now ? [] : [
    { envelope: request.envelope, lastSentReply: Option.fromNullishOr(request.replies.at(-1)) },
    ...request.more.map((envelope) => ({ envelope, lastSentReply: Option.none() }))
  ]
