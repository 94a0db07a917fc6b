/**
 * Stores the messages of Effect Cluster in the cache (StoredRequest.ts).
 */
import { Context, Effect, Layer, Option, Result, Stream } from "effect"
import { PersistenceError } from "effect/cluster/ClusterError"
import { WithTransaction } from "effect/cluster/ClusterSchema"
import * as MessageStorage from "effect/cluster/MessageStorage"
import * as Snowflake from "effect/cluster/Snowflake"
import * as Durations from "../../api/Durations.ts"
import * as AdapterService from "../../cache/AdapterService.ts"
import * as RaftCache from "../../cache/Api.ts"
import type { DurationInput } from "../../cache/CacheService.ts"
import * as MessageInbox from "./MessageInbox.ts"
import * as Options from "./Options.ts"
import * as PrefixMark from "./PrefixMark.ts"
import type { Message, Request, Table } from "./StoredRequest.ts"
import * as StoredRequest from "./StoredRequest.ts"
import * as WorkflowRetention from "./WorkflowRetention.ts"

/** Options of the store for messages. */
export interface MessageStoreOptions {
  /** The prefix of the keys in the cache. All runners of a cluster use the same prefix. */
  readonly prefix: string
  /**
   * How long a request is kept after its last reply. During this time, a new request with the same
   * primary key gets that reply. For the requests of a durable workflow, the time begins when the
   * workflow and all workflows that have called it have ended. Default: 1 day, and forever for
   * workflows.
   */
  readonly keepFinished?: DurationInput | undefined
}

/** How many requests are deleted at once. */
const CONCURRENCY = 64

const NO_TRANSACTIONS = "layerMessageStorage of raftcache refuses a request or an activity with " +
  "ClusterSchema.WithTransaction, because it cannot undo the writes of a handler. Remove the " +
  "annotation and make the handler idempotent, or use SqlMessageStorage"

interface Outgoing {
  readonly annotations: Context.Context<never>
  readonly envelope: { readonly address: { readonly entityType: string } }
}

/**
 * Whether the caller learns at once that its request needs a transaction. An activity is stored,
 * and refused by its runner: a defect would end its workflow for ever, which can go on instead when
 * the annotation is gone.
 */
const isRefused = ({ annotations, envelope }: Outgoing): boolean =>
  Context.get(annotations, WithTransaction) &&
  !envelope.address.entityType.startsWith(WorkflowRetention.WORKFLOW)

/** Effect Cluster tries a refused reply or activity again and again, and logs nothing. */
const reportTooLarge = (error: RaftCache.WriteError | RaftCache.Undecodable) =>
  error._tag === "Invalid" && error.reason === "TooLarge"
    ? Effect.logError(
      `Could not store a message of Effect Cluster: ${error.message}. A request and its replies ` +
        "are one value, so keep large data elsewhere, and send its key"
    )
    : Effect.void

/** Effect Cluster logs nothing either if it ends a request whose payload its schema refuses. */
const reportMalformed = ({ requestKey }: Table, reply: StoredRequest.Reply) =>
  reply._tag === "WithExit" && reply.exit._tag === "Failure" &&
    JSON.stringify(reply.exit).includes("MalformedMessage")
    ? Effect.logError(
      `Effect Cluster cannot decode the request in the key ${requestKey(reply.requestId)}, and ` +
        "has ended it without its handler. Correct the schema of its payload, and send it again"
    )
    : Effect.void

const save = (table: Table, request: Request) =>
  RaftCache.transaction((tx) =>
    Result.gen(function*() {
      const { envelope: { requestId }, primaryKey } = request
      const known = yield* primaryKey === null
        ? table.requests.in(tx).get(requestId)
        : StoredRequest.find(table, tx, table.idKey(primaryKey))
      if (Option.isSome(known)) {
        WorkflowRetention.addCall(table, tx, known.value, request)
        return MessageStorage.SaveResultEncoded.Duplicate({
          originalId: Snowflake.Snowflake(known.value.envelope.requestId),
          lastReceivedReply: Option.fromNullishOr(known.value.replies.at(-1))
        })
      }
      StoredRequest.write(table, tx, request, Infinity)
      return MessageStorage.SaveResultEncoded.Success()
    })
  )

/** Changes a request, if it exists. Once it is finished, it expires after `keepMillis`. */
const change =
  (table: Table, keepMillis: number) =>
  (id: string, change: (request: Request) => Result.Result<Request, RaftCache.Invalid>) =>
    RaftCache.transaction((tx) =>
      Result.gen(function*() {
        const found = yield* table.requests.in(tx).get(id)
        if (Option.isNone(found)) return
        const changed = yield* change(found.value)
        if (changed === found.value) return
        const expires = StoredRequest.isFinished(changed) &&
          !WorkflowRetention.isOfWorkflow(changed)
        StoredRequest.write(table, tx, changed, expires ? keepMillis : Infinity)
      })
    )

type Requests = Stream.Stream<
  Request,
  RaftCache.ReadError | RaftCache.Undecodable,
  RaftCache.RaftCache
>

/** Reads every key of the cache. */
const scan = ({ requests }: Table): Requests =>
  Stream.map(requests.entries(), ([, request]) => request)

const getAll = ({ requests }: Table, ids: ReadonlyArray<unknown>) =>
  Effect.map(requests.getMany(ids.map(String)), (found) => found.flatMap(Option.toArray))

/** Deletes at most `limit` requests that are still wanted by then, and returns their number. */
const remove = (
  table: Table,
  candidates: Requests,
  isWanted: (request: Request) => boolean,
  limit = Infinity
) =>
  candidates.pipe(
    Stream.filter(isWanted),
    Stream.take(limit),
    Stream.mapEffect(
      ({ envelope: { requestId }, primaryKey }) =>
        RaftCache.transaction((tx) =>
          Result.map(table.requests.in(tx).get(requestId), (found) => {
            if (!Option.exists(found, isWanted)) return 0
            table.requests.in(tx).delete(requestId)
            if (primaryKey !== null) {
              tx.delete(table.idKey(primaryKey))
            }
            return 1
          })
        ),
      { concurrency: CONCURRENCY }
    ),
    Stream.runSum
  )

type Entity = Omit<Message["address"], "shardId">

const entitiesOf = (addresses: ReadonlyArray<Entity>) =>
  new Set(addresses.map(StoredRequest.entityOf))

/** Includes all requests to the entity, or all with this tag. */
const candidatesFor = (
  table: Table,
  inbox: MessageInbox.Inbox,
  entity: Entity,
  tag?: string
): Requests =>
  MessageInbox.isIndexed(entity.entityType, tag)
    ? Stream.fromIterableEffect(
      Effect.flatMap(inbox.idsFor(StoredRequest.entityOf(entity)), (ids) => getAll(table, ids))
    )
    : scan(table)

const isTo = (address: Entity) => ({ envelope }: Request): boolean =>
  envelope.address.entityId === address.entityId &&
  envelope.address.entityType === address.entityType

const hasEndedBefore = (entityType: string, millis: number) => (request: Request): boolean =>
  request.envelope.address.entityType === entityType && StoredRequest.isFinished(request) &&
  Snowflake.timestamp(Snowflake.Snowflake(request.replies.at(-1)!.id)) < millis

/** The storage for encoded messages. `layerMessageStorage` adds their encoding and decoding. */
export const makeEncoded = (
  { keepFinished = "1 day", prefix }: MessageStoreOptions
): Effect.Effect<MessageStorage.Encoded, never, RaftCache.RaftCache> =>
  Effect.map(AdapterService.withoutFailFast, (cache) => {
    const table = StoredRequest.tableOf(prefix)
    const inbox = MessageInbox.make(table.requests)
    const update = change(table, Durations.toMillis(keepFinished))
    const run = <A>(
      request: Effect.Effect<A, RaftCache.WriteError | RaftCache.Undecodable, RaftCache.RaftCache>
    ) =>
      request.pipe(
        Effect.tapError(reportTooLarge),
        // A stale read could miss a request, and the reply to it would then be dropped.
        RaftCache.withRequestOptions({ reads: "linearizable" }),
        Effect.provideService(RaftCache.RaftCache, cache),
        PersistenceError.refail
      )
    const fromEach = <A>(ids: ReadonlyArray<unknown>, of: (found: Request) => ReadonlyArray<A>) =>
      run(Effect.map(getAll(table, ids), (found) => found.flatMap(of)))
    return {
      saveEnvelope: ({ deliverAt, envelope, primaryKey }) =>
        envelope._tag === "Request"
          ? run(
            save(table, { envelope, primaryKey, deliverAt, replies: [], confirmed: null, more: [] })
          )
          : run(update(
            envelope.requestId,
            (request) => Result.succeed(StoredRequest.withMessage(request, envelope))
          )).pipe(Effect.as(MessageStorage.SaveResultEncoded.Success())),
      saveReply: (reply) =>
        run(update(reply.requestId, (request) => StoredRequest.withReply(request, reply))).pipe(
          Effect.tap(reportMalformed(table, reply))
        ),
      clearReplies: (id, { expectedReplyId } = {}) =>
        run(
          update(
            String(id),
            (request) =>
              Result.succeed(StoredRequest.withoutReplies(request, expectedReplyId?.toString()))
          )
        ),
      requestsForAddress: ({ address, tag }) =>
        candidatesFor(table, inbox, address, tag).pipe(
          Stream.filter((request) => request.envelope.tag === tag && isTo(address)(request)),
          Stream.map(({ envelope }) => envelope),
          Stream.runCollect,
          run
        ),
      requestIdForPrimaryKey: (key) =>
        run(Effect.map(cache.get(table.idKey(key)), Option.map((id) => Snowflake.Snowflake(id)))),
      repliesFor: (ids) => fromEach(ids, StoredRequest.unconfirmed),
      repliesForUnfiltered: (ids) => fromEach(ids, ({ replies }) => replies),
      unprocessedMessages: (shards, now, { addresses, limit } = {}) =>
        run(inbox.read({ shards, entities: addresses && entitiesOf(addresses), limit }, now)),
      unprocessedMessagesById: (ids, now) =>
        fromEach(ids, (request) => StoredRequest.unprocessed(request, now)),
      resetRequests: (ids) => inbox.releaseRequests(ids.map(String)),
      resetAddresses: (addresses) =>
        inbox.release({
          shards: addresses.map(({ shardId }) => shardId.toString()),
          entities: entitiesOf(addresses)
        }),
      resetShards: (shards) => inbox.release({ shards }),
      clearAddress: (address) =>
        Effect.asVoid(run(remove(table, candidatesFor(table, inbox, address), isTo(address)))),
      deleteProcessed: ({ completedBefore, entityType, limit }) =>
        run(remove(table, scan(table), hasEndedBefore(entityType, completedBefore), limit)),
      // Effect Cluster logs this defect, and keeps the request for a runner without the annotation.
      withTransaction: () => Effect.die(new Error(NO_TRANSACTIONS))
    }
  })

/**
 * The `MessageStorage` of Effect Cluster, which keeps persisted messages in the cache. It has no
 * transactions, and refuses requests with `ClusterSchema.WithTransaction`. The layer fails if the
 * cache is unavailable, or if the prefix has workflows that this version of Effect cannot continue.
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
): Layer.Layer<MessageStorage.MessageStorage, RaftCache.WriteError, RaftCache.RaftCache> =>
  Layer.effect(
    MessageStorage.MessageStorage,
    Effect.gen(function*() {
      const checked = yield* Options.check("layerMessageStorage", options, "keepFinished")
      const withoutFailFast = Effect.provideServiceEffect(
        RaftCache.RaftCache,
        AdapterService.withoutFailFast
      )
      yield* withoutFailFast(PrefixMark.ensure(checked.prefix))
      yield* WorkflowRetention.run(
        StoredRequest.tableOf(checked.prefix),
        checked.keepFinished ?? Infinity
      ).pipe(withoutFailFast, Effect.forkScoped)
      const storage = yield* MessageStorage.makeEncoded(yield* makeEncoded(checked))
      return MessageStorage.MessageStorage.of({
        ...storage,
        saveRequest: (message) =>
          isRefused(message) ? Effect.die(new Error(NO_TRANSACTIONS)) : storage.saveRequest(message)
      })
    })
  ).pipe(Layer.provide(Snowflake.layerGenerator))
