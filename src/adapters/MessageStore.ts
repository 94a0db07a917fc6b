/**
 * Stores the messages of Effect Cluster in the cache. Each request has one key, whose value also
 * contains its replies and the messages that concern it, such as interruptions.
 */
import { PersistenceError } from "@effect/cluster/ClusterError"
import type { Envelope } from "@effect/cluster/Envelope"
import * as MessageStorage from "@effect/cluster/MessageStorage"
import * as Snowflake from "@effect/cluster/Snowflake"
import { Effect, Either, Layer, Option, Schema, Stream } from "effect"
import type { Duration } from "effect"
import * as RaftCache from "../cache/RaftCache.js"
import * as Listing from "./Listing.js"

/**
 * Options of the store for messages.
 *
 * ```ts
 * const options: MessageStoreOptions = { prefix: "messages:", keepFinished: "1 hour" }
 * const MessagesLive = layerMessageStorage(options)
 * ```
 */
export interface MessageStoreOptions {
  /** The prefix of the keys in the cache. All runners of a cluster use the same prefix. */
  readonly prefix: string
  /**
   * How long a request is kept after its last reply. During this time, a new request with the same
   * primary key gets that reply. Default 1 day.
   */
  readonly keepFinished?: Duration.DurationInput | undefined
}

type Message = Envelope.Encoded
type Reply = Parameters<MessageStorage.Encoded["saveReply"]>[0]

interface Request {
  readonly envelope: Message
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
}

const isFinished = ({ replies }: Request): boolean => replies.at(-1)?._tag === "WithExit"

/** Replies that the sender may not have received. */
const unconfirmed = ({ confirmed, replies }: Request): Array<Reply> =>
  replies.filter(({ id }) => id !== confirmed)

const withReply = (request: Request, reply: Reply): Request =>
  request.replies.some(({ id }) => id === reply.id)
    ? request
    : { ...request, replies: [...unconfirmed(request), reply] }

const withoutReplies = (request: Request): Request => ({
  ...request,
  replies: [],
  confirmed: null,
  more: []
})

const withMessage = (request: Request, message: Message): Request => {
  if (message._tag !== "AckChunk") return { ...request, more: [...request.more, message] }
  const others = request.more.filter(({ _tag }) => _tag !== "AckChunk")
  return { ...request, confirmed: message.replyId, more: [...others, message] }
}

const shardOf = ({ address: { shardId } }: Message): string => `${shardId.group}:${shardId.id}`

/** Compares requests by their ids, which are numbers that grow with time. */
const byAge = (one: Request, other: Request): number =>
  Number(BigInt(one.envelope.requestId) - BigInt(other.envelope.requestId))

/**
 * Returns the messages of a request that are to be processed. There are none before `deliverAt`,
 * and none while a reply waits for its confirmation.
 */
const unprocessed = (request: Request, now: number): ReadonlyArray<Message> =>
  unconfirmed(request).length > 0 || (request.deliverAt ?? 0) > now
    ? []
    : [request.envelope, ...request.more]

const withLastReply = ({ replies }: Request) => (envelope: Message) => ({
  envelope,
  lastSentReply: envelope._tag === "Request" ? Option.fromNullable(replies.at(-1)) : Option.none()
})

const makeRequests = ({ keepFinished = "1 day", prefix }: MessageStoreOptions) => {
  const requests = RaftCache.collection(Schema.Any as Schema.Schema<Request>, {
    prefix: `${prefix}request:`
  })
  const byPrimaryKey = (key: string) => `${prefix}key:${key}`

  const save = (envelope: Message, primaryKey: string | null, deliverAt: number | null) =>
    RaftCache.transaction((tx) =>
      Either.gen(function*() {
        const own = requests.in(tx)
        const key = primaryKey === null ? undefined : byPrimaryKey(primaryKey)
        const id = Option.getOrElse(
          key === undefined ? Option.none() : tx.get(key),
          () => envelope.requestId
        )
        const known = yield* own.get(id)
        if (Option.isSome(known)) {
          return MessageStorage.SaveResultEncoded.Duplicate({
            originalId: Snowflake.Snowflake(id),
            lastReceivedReply: Option.fromNullable(known.value.replies.at(-1))
          })
        }
        if (key !== undefined) tx.set(key, id)
        const request = { envelope, primaryKey, deliverAt, replies: [], confirmed: null, more: [] }
        yield* own.set(id, request)
        return MessageStorage.SaveResultEncoded.Success()
      })
    )

  const change = (id: string, change: (request: Request) => Request) =>
    RaftCache.transaction((tx) =>
      Either.gen(function*() {
        const own = requests.in(tx)
        const found = yield* own.get(id)
        if (Option.isNone(found)) return
        const changed = change(found.value)
        const ttl = isFinished(changed) ? keepFinished : Infinity
        yield* own.set(id, changed, { ttl })
        if (changed.primaryKey !== null) tx.set(byPrimaryKey(changed.primaryKey), id, { ttl })
      })
    )

  const getMany = (ids: ReadonlyArray<unknown>) =>
    Effect.map(requests.getMany(ids.map(String)), (found) => found.flatMap(Option.toArray))

  /** Deletes the requests to an entity. To find them, it reads every key of the cache. */
  const clear = ({ entityId, entityType }: Message["address"]) =>
    requests.entries().pipe(
      Stream.filter(([, { envelope: { address } }]) =>
        address.entityId === entityId && address.entityType === entityType
      ),
      Stream.runForEach(([id, { primaryKey }]) =>
        RaftCache.transaction((tx) => {
          requests.in(tx).delete(id)
          if (primaryKey !== null) tx.delete(byPrimaryKey(primaryKey))
          return Either.void
        })
      )
    )
  return { byPrimaryKey, change, clear, getMany, requests, save }
}

/**
 * Finds unprocessed messages. `read` returns a request again and again until it is processed:
 * Effect Cluster skips requests that are in progress. `read` returns any other kind of message,
 * such as an interruption, only once. After `reset` it returns those messages again, which is
 * needed when this process has locked further shards.
 */
const makeInbox = (requests: RaftCache.Collection<Request>) => {
  const unfinished = Listing.make(
    requests,
    (request) => isFinished(request) ? undefined : request
  )
  let delivered = new Set<string>()
  return {
    read: (shards: ReadonlySet<string>, now: number) =>
      Effect.map(unfinished.entries, (entries) => {
        const before = delivered
        delivered = new Set()
        const isNew = (message: Message): boolean => {
          if (message._tag === "Request") return true
          delivered.add(message.id)
          return !before.has(message.id)
        }
        return Array.from(entries.values(), ({ summary }) => summary)
          .filter(({ envelope }) => shards.has(shardOf(envelope)))
          .sort(byAge)
          .flatMap((request) => unprocessed(request, now).filter(isNew).map(withLastReply(request)))
      }),
    reset: Effect.sync(() => delivered.clear())
  }
}

/** The storage for encoded messages. `layerMessageStorage` adds their encoding and decoding. */
export const makeEncoded = (
  options: MessageStoreOptions
): Effect.Effect<MessageStorage.Encoded, never, RaftCache.RaftCache> =>
  Effect.map(RaftCache.RaftCache, (cache) => {
    const { byPrimaryKey, change, clear, getMany, requests, save } = makeRequests(options)
    const inbox = makeInbox(requests)
    const run = <A, E>(request: Effect.Effect<A, E, RaftCache.RaftCache>) =>
      PersistenceError.refail(Effect.provideService(request, RaftCache.RaftCache, cache))
    return {
      saveEnvelope: ({ deliverAt, envelope, primaryKey }) =>
        run(
          envelope._tag === "Request"
            ? save(envelope, primaryKey, deliverAt)
            : Effect.as(
              change(envelope.requestId, (request) => withMessage(request, envelope)),
              MessageStorage.SaveResultEncoded.Success()
            )
        ),
      saveReply: (reply) => run(change(reply.requestId, (request) => withReply(request, reply))),
      clearReplies: (id) => run(change(String(id), withoutReplies)),
      requestIdForPrimaryKey: (key) =>
        run(Effect.map(cache.get(byPrimaryKey(key)), Option.map((id) => Snowflake.Snowflake(id)))),
      repliesFor: (ids) => run(Effect.map(getMany(ids), (all) => all.flatMap(unconfirmed))),
      repliesForUnfiltered: (ids) =>
        run(Effect.map(getMany(ids), (all) => all.flatMap(({ replies }) => replies))),
      unprocessedMessages: (shards, now) => run(inbox.read(new Set(shards), now)),
      unprocessedMessagesById: (ids, now) =>
        run(
          Effect.map(getMany(ids), (all) =>
            all.flatMap((request) => unprocessed(request, now).map(withLastReply(request))))
        ),
      resetAddress: () => inbox.reset,
      resetShards: () => inbox.reset,
      clearAddress: (address) => run(clear(address))
    }
  })

/**
 * The `MessageStorage` of Effect Cluster, which keeps persisted messages in the cache.
 *
 * ```ts
 * const StorageLive = Layer.merge(
 *   layerMessageStorage({ prefix: "cluster:" }),
 *   layerRunnerStorage({ prefix: "cluster:" })
 * ).pipe(Layer.provide(CacheLive))
 * ```
 */
export const layerMessageStorage = (
  options: MessageStoreOptions
): Layer.Layer<MessageStorage.MessageStorage, never, RaftCache.RaftCache> =>
  Layer.effect(
    MessageStorage.MessageStorage,
    Effect.flatMap(makeEncoded(options), MessageStorage.makeEncoded)
  ).pipe(Layer.provide(Snowflake.layerGenerator))
