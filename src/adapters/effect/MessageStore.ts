/**
 * Stores the messages of Effect Cluster in the cache (StoredRequest.ts).
 */
import { Duration, Effect, Layer, Option, Result, Stream } from "effect"
import { PersistenceError } from "effect/cluster/ClusterError"
import * as MessageStorage from "effect/cluster/MessageStorage"
import * as Snowflake from "effect/cluster/Snowflake"
import * as AdapterService from "../../cache/AdapterService.js"
import * as RaftCache from "../../cache/Api.js"
import * as MessageInbox from "./MessageInbox.js"
import * as Options from "./Options.js"
import type { Message, Request, Table } from "./StoredRequest.js"
import * as StoredRequest from "./StoredRequest.js"
import * as WorkflowRetention from "./WorkflowRetention.js"

/** Options of the store for messages. */
export interface MessageStoreOptions {
  /** The prefix of the keys in the cache. All runners of a cluster use the same prefix. */
  readonly prefix: string
  /**
   * How long a request is kept after its last reply. During this time, a new request with the same
   * primary key gets that reply. For the requests of a durable workflow, the time begins when the
   * workflow has ended. Default: 1 day, and forever for workflows.
   */
  readonly keepFinished?: Duration.Input | undefined
}

const save = (table: Table, request: Request) =>
  RaftCache.transaction((tx) =>
    Result.gen(function*() {
      const { envelope: { requestId }, primaryKey } = request
      const known = yield* primaryKey === null
        ? table.requests.in(tx).get(requestId)
        : StoredRequest.find(table, tx, table.idKey(primaryKey))
      if (Option.isSome(known)) {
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
        const expires = StoredRequest.isFinished(changed) &&
          !WorkflowRetention.isOfWorkflow(changed)
        StoredRequest.write(table, tx, changed, expires ? keepMillis : Infinity)
      })
    )

/** Reads every key of the cache to find these requests. */
const scan = ({ requests }: Table, isWanted: (request: Request) => boolean) =>
  Stream.filter(Stream.map(requests.entries(), ([, request]) => request), isWanted)

/** Deletes at most `limit` requests that are still wanted by then, and returns their number. */
const remove = (table: Table, isWanted: (request: Request) => boolean, limit = Infinity) =>
  scan(table, isWanted).pipe(
    Stream.take(limit),
    Stream.filterEffect(({ envelope: { requestId }, primaryKey }) =>
      RaftCache.transaction((tx) =>
        Result.map(table.requests.in(tx).get(requestId), (found) => {
          if (!Option.exists(found, isWanted)) return false
          table.requests.in(tx).delete(requestId)
          if (primaryKey !== null) tx.delete(table.idKey(primaryKey))
          return true
        })
      )
    ),
    Stream.runCount
  )

const isTo = (address: Omit<Message["address"], "shardId">) => ({ envelope }: Request): boolean =>
  envelope.address.entityId === address.entityId &&
  envelope.address.entityType === address.entityType

const hasEndedBefore = (entityType: string, millis: number) => (request: Request): boolean =>
  request.envelope.address.entityType === entityType && StoredRequest.isFinished(request) &&
  Snowflake.timestamp(Snowflake.Snowflake(request.replies.at(-1)!.id)) < millis

/** The storage for encoded messages. `layerMessageStorage` adds their encoding and decoding. */
export const makeEncoded = (
  { keepFinished = "1 day", prefix }: MessageStoreOptions
): Effect.Effect<MessageStorage.Encoded, never, RaftCache.RaftCache> =>
  Effect.map(AdapterService.patient, (cache) => {
    const table = StoredRequest.tableOf(prefix)
    const inbox = MessageInbox.make(table.requests)
    const update = change(table, Duration.toMillis(Duration.fromInputUnsafe(keepFinished)))
    const run = <A, E>(request: Effect.Effect<A, E, RaftCache.RaftCache>) =>
      request.pipe(
        // A stale read could miss a request, and the reply to it would then be dropped.
        RaftCache.withRequestOptions({ reads: "linearizable" }),
        Effect.provideService(RaftCache.RaftCache, cache),
        PersistenceError.refail
      )
    const fromEach = <A>(ids: ReadonlyArray<unknown>, of: (found: Request) => ReadonlyArray<A>) =>
      run(Effect.map(
        table.requests.getMany(ids.map(String)),
        (found) => found.flatMap(Option.toArray).flatMap(of)
      ))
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
        run(update(reply.requestId, (request) => StoredRequest.withReply(request, reply))),
      clearReplies: (id, { expectedReplyId } = {}) =>
        run(
          update(
            String(id),
            (request) =>
              Result.succeed(StoredRequest.withoutReplies(request, expectedReplyId?.toString()))
          )
        ),
      requestsForAddress: ({ address, tag }) =>
        tag === MessageInbox.PARENT
          ? Effect.flatMap(
            run(inbox.parentsOf(StoredRequest.entityOf(address))),
            (ids) => fromEach(ids, ({ envelope }) => [envelope])
          )
          : scan(table, (request) => request.envelope.tag === tag && isTo(address)(request)).pipe(
            Stream.map(({ envelope }) => envelope),
            Stream.runCollect,
            run
          ),
      requestIdForPrimaryKey: (key) =>
        run(Effect.map(cache.get(table.idKey(key)), Option.map((id) => Snowflake.Snowflake(id)))),
      repliesFor: (ids) => fromEach(ids, StoredRequest.unconfirmed),
      repliesForUnfiltered: (ids) => fromEach(ids, ({ replies }) => replies),
      unprocessedMessages: (shards, now, { addresses } = {}) =>
        run(inbox.read(shards, now, addresses && new Set(addresses.map(StoredRequest.entityOf)))),
      unprocessedMessagesById: (ids, now) =>
        fromEach(ids, (request) => StoredRequest.unprocessed(request, now)),
      resetRequests: () => Effect.void,
      resetAddresses: () => inbox.reset,
      resetShards: () => inbox.reset,
      clearAddress: (address) => Effect.asVoid(run(remove(table, isTo(address)))),
      deleteProcessed: ({ completedBefore, entityType, limit }) =>
        run(remove(table, hasEndedBefore(entityType, completedBefore), limit)),
      // There is no database whose writes could be committed together with a reply.
      withTransaction: (effect) => effect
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
    Effect.gen(function*() {
      const checked = yield* Options.check("layerMessageStorage", options, "keepFinished")
      yield* WorkflowRetention.run(
        StoredRequest.tableOf(checked.prefix),
        checked.keepFinished ?? Infinity
      ).pipe(
        Effect.provideServiceEffect(RaftCache.RaftCache, AdapterService.patient),
        Effect.forkScoped
      )
      return yield* MessageStorage.makeEncoded(yield* makeEncoded(checked))
    })
  ).pipe(Layer.provide(Snowflake.layerGenerator))
