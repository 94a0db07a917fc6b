/**
 * Stores the messages of Effect Cluster in the cache (StoredRequest.ts).
 */
import { PersistenceError } from "@effect/cluster/ClusterError"
import * as MessageStorage from "@effect/cluster/MessageStorage"
import * as Snowflake from "@effect/cluster/Snowflake"
import { Duration, Effect, Layer, Option, Result, Stream } from "effect"
import * as AdapterService from "../../cache/AdapterService.js"
import * as RaftCache from "../../cache/RaftCache.js"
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

/** Deletes the requests to an entity. To find them, it reads every key of the cache. */
const clear = ({ idKey, requests }: Table, { entityId, entityType }: Message["address"]) =>
  requests.entries().pipe(
    Stream.filter(([, { envelope: { address } }]) =>
      address.entityId === entityId && address.entityType === entityType
    ),
    Stream.runForEach(([id, { primaryKey }]) =>
      RaftCache.transaction((tx) => {
        requests.in(tx).delete(id)
        if (primaryKey !== null) tx.delete(idKey(primaryKey))
        return Result.void
      })
    )
  )

/** The storage for encoded messages. `layerMessageStorage` adds their encoding and decoding. */
export const makeEncoded = (
  { keepFinished = "1 day", prefix }: MessageStoreOptions
): Effect.Effect<MessageStorage.Encoded, never, RaftCache.RaftCache> =>
  Effect.map(AdapterService.patient, (cache) => {
    const table = StoredRequest.tableOf(prefix)
    const inbox = MessageInbox.make(table.requests)
    const update = change(table, Duration.toMillis(keepFinished))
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
      clearReplies: (id) =>
        run(update(String(id), (request) => Result.succeed(StoredRequest.withoutReplies(request)))),
      requestIdForPrimaryKey: (key) =>
        run(Effect.map(cache.get(table.idKey(key)), Option.map((id) => Snowflake.Snowflake(id)))),
      repliesFor: (ids) => fromEach(ids, StoredRequest.unconfirmed),
      repliesForUnfiltered: (ids) => fromEach(ids, ({ replies }) => replies),
      unprocessedMessages: (shards, now) => run(inbox.read(shards, now)),
      unprocessedMessagesById: (ids, now) =>
        fromEach(ids, (request) => StoredRequest.unprocessed(request, now)),
      resetAddress: () => inbox.reset,
      resetShards: () => inbox.reset,
      clearAddress: (address) => run(clear(table, address))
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
        Duration.toMillis(checked.keepFinished ?? Infinity)
      ).pipe(
        Effect.provideServiceEffect(RaftCache.RaftCache, AdapterService.patient),
        Effect.interruptible,
        Effect.forkScoped
      )
      return yield* MessageStorage.makeEncoded(yield* makeEncoded(checked))
    })
  ).pipe(Layer.provide(Snowflake.layerGenerator))
