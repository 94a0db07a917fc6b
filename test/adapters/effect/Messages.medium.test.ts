/**
 * The contract of the `MessageStorage` of Effect Cluster. Its own one in memory meets it, and ours.
 */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger, Option, Result } from "effect"
import type { Envelope, Reply } from "effect/cluster"
import { EntityAddress, MessageStorage, ShardId, Snowflake } from "effect/cluster"
import { TestClock } from "effect/testing"
import { vi } from "vitest"
import * as MessageInbox from "../../../src/adapters/effect/MessageInbox.ts"
import { makeEncoded } from "../../../src/adapters/effect/MessageStore.ts"
import type { Request } from "../../../src/adapters/effect/StoredRequest.ts"
import { idOf } from "../../../src/adapters/effect/StoredRequest.ts"
import * as CollectionCalls from "../../../src/cache/collections/CollectionCalls.ts"
import * as PrefixKeys from "../../../src/cache/keys/PrefixKeys.ts"
import { VALUE_LIMIT_BYTES } from "../../../src/contract/Command.ts"
import { layerCache } from "../../entrypoints/Connected.ts"

const address = { shardId: { group: "default", id: 1 }, entityType: "Mail", entityId: "a" }

const entity = EntityAddress.make({
  shardId: ShardId.make("default", 1),
  entityType: address.entityType as never,
  entityId: address.entityId as never
})

const request = (requestId: string): Envelope.PartialRequestEncoded => ({
  _tag: "Request",
  requestId,
  address,
  tag: "Send",
  payload: { to: "ann" },
  headers: {}
})

const confirmation = (id: string, requestId: string, replyId: string) =>
  ({ _tag: "AckChunk", id, requestId, replyId, address }) as const

const chunk = (id: string, requestId: string, sequence = 0, value = 1): Reply.ChunkEncoded =>
  ({ _tag: "Chunk", id, requestId, sequence, values: [value] }) as never

const exit = (id: string, requestId: string, value = 7): Reply.WithExitEncoded =>
  ({ _tag: "WithExit", id, requestId, exit: { _tag: "Success", value } }) as never

const save = (
  storage: MessageStorage.Encoded,
  envelope: Envelope.Encoded,
  { deliverAt = null, primaryKey = null }: {
    readonly deliverAt?: number | null
    readonly primaryKey?: string | null
  } = {}
) => storage.saveEnvelope({ envelope, primaryKey, deliverAt })

/** A storage returns a request only once, unless it is reset. */
const REQUEST_IDS = ["1", "2", "9", "10", "11"].map((id) => Snowflake.Snowflake(id))

/** The ids of the unprocessed messages of shard 1, each with that of the last reply to it. */
const unprocessed = (storage: MessageStorage.Encoded, now = 0) =>
  Effect.map(
    Effect.andThen(
      storage.resetRequests(REQUEST_IDS),
      storage.unprocessedMessages(["default:1"], now)
    ),
    (found) =>
      found.map(({ envelope, lastSentReply }) => [
        envelope._tag === "Request" ? envelope.requestId : envelope.id,
        Option.getOrUndefined(lastSentReply)?.id
      ])
  )

/** Reads and claims messages of shard 1, and returns their ids. */
const read = (
  storage: MessageStorage.Encoded,
  options?: Parameters<MessageStorage.Encoded["unprocessedMessages"]>[2],
  now = 0
) =>
  Effect.map(
    storage.unprocessedMessages(["default:1"], now, options),
    (found) => found.map(({ envelope }) => idOf(envelope)).join(" ")
  )

describe.each([
  [
    "in memory",
    Effect.provide(
      Effect.map(MessageStorage.MemoryDriver, ({ encoded }) => encoded),
      MessageStorage.MemoryDriver.layer
    )
  ],
  ["in the cache", makeEncoded({ prefix: "c:" })]
])("a storage of messages %s", (_, make) => {
  it.effect("returns a request until it has its result, which it keeps for duplicates", () =>
    Effect.gen(function*() {
      const storage = yield* make
      assert.deepInclude(yield* save(storage, request("1"), { primaryKey: "k" }), {
        _tag: "Success"
      })
      yield* save(storage, request("2"))
      assert.deepStrictEqual(yield* unprocessed(storage), [["1", undefined], ["2", undefined]])
      assert.deepStrictEqual(yield* storage.unprocessedMessages(["default:2"], 0), [])

      yield* storage.saveReply(exit("9", "1"))
      assert.deepStrictEqual(yield* unprocessed(storage), [["2", undefined]])
      assert.deepStrictEqual(yield* storage.repliesFor(["1", "2"]), [exit("9", "1")])
      const duplicate = yield* save(storage, request("3"), { primaryKey: "k" })
      assert.strictEqual(duplicate._tag, "Duplicate")
      assert.deepInclude(duplicate, { originalId: Snowflake.Snowflake("1") })
      assert.strictEqual(
        Option.getOrUndefined(yield* storage.requestIdForPrimaryKey("k")),
        Snowflake.Snowflake("1")
      )
    }).pipe(Effect.provide(layerCache)))

  it.effect("returns at most `limit` messages, and claims only those for ten minutes", () =>
    Effect.gen(function*() {
      const storage = yield* make
      for (const id of ["1", "2", "4"]) {
        yield* save(storage, request(id))
        if (id === "2") yield* save(storage, { _tag: "Interrupt", id: "3", requestId: id, address })
      }
      const batches = yield* Effect.replicateEffect(read(storage, { limit: 2 }), 3)
      assert.deepStrictEqual(batches, ["1 2", "3 4", ""])
      assert.strictEqual(yield* read(storage, { limit: 2 }, 599_999), "")
      assert.strictEqual(yield* read(storage, { limit: 2 }, 600_000), "1 2")
    }).pipe(Effect.provide(layerCache)))

  it.effect("ends only the claims of the request, the entity or the shard that is reset", () =>
    Effect.gen(function*() {
      const storage = yield* make
      yield* save(storage, request("1"))
      yield* save(storage, request("2"))
      yield* save(storage, { ...request("3"), address: { ...address, entityId: "b" } })
      assert.strictEqual(yield* read(storage, { addresses: [entity] }), "1 2")
      const found = yield* Effect.forEach([
        Effect.void,
        storage.resetRequests([Snowflake.Snowflake("2")]),
        storage.resetAddresses([entity]),
        storage.resetShards(["default:2"]),
        storage.resetShards(["default:1"])
      ], Effect.andThen(read(storage)))
      assert.deepStrictEqual(found, ["3", "2", "1 2", "", "1 2 3"])
    }).pipe(Effect.provide(layerCache)))

  it.effect("returns a confirmation of a part of the result once, after its request", () =>
    Effect.gen(function*() {
      const storage = yield* make
      yield* save(storage, request("1"))
      yield* storage.saveReply(chunk("5", "1"))
      assert.deepStrictEqual(yield* storage.repliesFor(["1"]), [chunk("5", "1")])
      yield* save(storage, confirmation("6", "1", "5"))
      assert.deepStrictEqual(yield* storage.repliesFor(["1"]), [])
      assert.deepStrictEqual(yield* unprocessed(storage), [["1", "5"], ["6", undefined]])
      assert.deepStrictEqual(yield* unprocessed(storage), [["1", "5"]])
    }).pipe(Effect.provide(layerCache)))

  it.effect("returns no chunk again once it, or a later one, is confirmed", () =>
    Effect.gen(function*() {
      const storage = yield* make
      yield* save(storage, request("1"))
      for (const at of [0, 1, 2]) yield* storage.saveReply(chunk(String(5 + at), "1", at))
      yield* save(storage, confirmation("8", "1", "5"))
      yield* save(storage, confirmation("9", "1", "6"))
      assert.deepStrictEqual(yield* storage.repliesFor(["1"]), [chunk("7", "1", 2)])
    }).pipe(Effect.provide(layerCache)))

  it.effect("finishes a request whose result JSON cannot represent", () =>
    Effect.gen(function*() {
      const storage = yield* make
      yield* save(storage, request("1"))
      yield* storage.saveReply(exit("2", "1", Infinity))
      assert.deepStrictEqual(yield* unprocessed(storage), [])
    }).pipe(Effect.provide(layerCache)))

  it.effect("takes a primary key of any length", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const long = "😀".repeat(20_000)
      const tags = yield* Effect.forEach(
        [`${long}a`, `${long}b`, `${long}a`],
        (primaryKey, at) =>
          Effect.map(save(storage, request(String(at)), { primaryKey }), ({ _tag }) => _tag)
      )
      assert.deepStrictEqual(tags, ["Success", "Success", "Duplicate"])
    }).pipe(Effect.provide(layerCache)))

  it.effect("keeps requests back until they are due, and then returns them oldest first", () =>
    Effect.gen(function*() {
      const storage = yield* make
      const week = 7 * 86_400_000
      yield* save(storage, request("9"), { deliverAt: week })
      yield* save(storage, request("10"), { deliverAt: 1_000 })
      yield* save(storage, request("11"))
      const idsAt = (now: number) =>
        TestClock.setTime(now).pipe(
          Effect.andThen(unprocessed(storage, now)),
          Effect.map((found) => found.map(([id]) => id).join(" "))
        )
      const found = yield* Effect.forEach([999, 1_000, week - 1, week, 999], idsAt)
      assert.deepStrictEqual(found, ["11", "10 11", "10 11", "9 10 11", "11"])
    }).pipe(Effect.provide(layerCache)))

  it.effect("processes a request again when its replies are deleted", () =>
    Effect.gen(function*() {
      const storage = yield* make
      yield* save(storage, request("1"))
      yield* storage.saveReply(exit("5", "1"))
      yield* storage.clearReplies(Snowflake.Snowflake("1"))
      assert.deepStrictEqual(yield* unprocessed(storage), [["1", undefined]])
    }).pipe(Effect.provide(layerCache)))

  it.effect("keeps the replies if the last one is not the expected", () =>
    Effect.gen(function*() {
      const storage = yield* make
      yield* save(storage, request("1"))
      yield* storage.saveReply(exit("5", "1"))
      const clear = (id: string) =>
        Effect.andThen(
          storage.clearReplies(Snowflake.Snowflake("1"), {
            expectedReplyId: Snowflake.Snowflake(id)
          }),
          unprocessed(storage)
        )
      assert.deepStrictEqual([yield* clear("4"), yield* clear("5")], [[], [["1", undefined]]])
    }).pipe(Effect.provide(layerCache)))

  it.effect("finds the requests to an entity by their tag, and deletes those that have ended", () =>
    Effect.gen(function*() {
      const storage = yield* make
      yield* save(storage, request("1"))
      yield* save(storage, { ...request("2"), tag: "parent" })
      yield* storage.saveReply(exit("5", "2"))
      const idsWith = (tag: string) =>
        Effect.map(
          storage.requestsForAddress({ address: entity, tag }),
          (found) => found.map(({ requestId }) => requestId)
        )
      assert.deepStrictEqual([yield* idsWith("Send"), yield* idsWith("parent")], [["1"], ["2"]])
      const all = { entityType: "Mail", completedBefore: Infinity, limit: 10 }
      assert.strictEqual(yield* storage.deleteProcessed(all), 1)
      assert.deepStrictEqual([yield* idsWith("Send"), yield* idsWith("parent")], [["1"], []])
    }).pipe(Effect.provide(layerCache)))

  it.effect("deletes the requests to an entity", () =>
    Effect.gen(function*() {
      const storage = yield* make
      yield* save(storage, request("1"))
      yield* storage.clearAddress(entity)
      assert.deepStrictEqual(yield* unprocessed(storage), [])
    }).pipe(Effect.provide(layerCache)))
})

describe("a storage of messages in the cache", () => {
  it.effect("refuses a second result and a second chunk in one place, as the SQL storage does", () =>
    Effect.gen(function*() {
      const storage = yield* makeEncoded({ prefix: "c:" })
      const isSaved = (reply: Reply.Encoded) => Effect.isSuccess(storage.saveReply(reply))
      yield* save(storage, request("1"))
      const replies = [
        chunk("2", "1", 0),
        chunk("3", "1", 0, 99),
        exit("4", "1"),
        exit("5", "1", 99),
        chunk("6", "1", 1)
      ]
      const saved = yield* Effect.forEach(replies, isSaved)
      assert.deepStrictEqual(saved, [true, false, true, false, false])
      assert.deepStrictEqual(yield* storage.repliesFor(["1"]), [replies[0], replies[2]])
    }).pipe(Effect.provide(layerCache)))

  it.effect("keeps a reply once that a runner saves again after an unknown outcome", () =>
    Effect.gen(function*() {
      const storage = yield* makeEncoded({ prefix: "c:" })
      yield* save(storage, request("1"))
      const replies = [chunk("2", "1"), chunk("3", "1"), exit("4", "1"), exit("5", "1")]
      yield* Effect.forEach(replies, storage.saveReply)
      assert.deepStrictEqual(yield* storage.repliesFor(["1"]), [replies[1], replies[3]])
    }).pipe(Effect.provide(layerCache)))

  it.effect("returns a claimed request again when another process has deleted its result", () =>
    Effect.gen(function*() {
      const [one, other] = yield* Effect.replicateEffect(makeEncoded({ prefix: "c:" }), 2)
      yield* save(one!, request("1"))
      assert.strictEqual(yield* read(one!), "1")
      yield* one!.saveReply(exit("2", "1"))
      yield* other!.clearReplies(Snowflake.Snowflake("1"))
      assert.strictEqual(yield* read(one!), "1")
    }).pipe(Effect.provide(layerCache)))

  it.effect("returns an interruption once, also if its request is written again", () =>
    Effect.gen(function*() {
      const storage = yield* makeEncoded({ prefix: "c:" })
      yield* save(storage, request("1"))
      yield* save(storage, { _tag: "Interrupt", id: "2", requestId: "1", address })
      assert.strictEqual(yield* read(storage), "1 2")
      yield* save(storage, { _tag: "Interrupt", id: "3", requestId: "1", address })
      assert.strictEqual(yield* read(storage), "1 3")
    }).pipe(Effect.provide(layerCache)))

  it.effect("deletes the clocks of a workflow without a scan of the cache", () =>
    Effect.gen(function*() {
      const storage = yield* makeEncoded({ prefix: "c:" })
      const entityType = "Workflow/-/DurableClock"
      for (const [id, entityId] of [["1", "a"], ["2", "b"]] as const) {
        yield* save(storage, { ...request(id), address: { ...address, entityType, entityId } })
      }
      using pages = vi.spyOn(PrefixKeys, "pageFrom")
      const { entityId, shardId } = entity
      yield* storage.clearAddress(
        EntityAddress.make({ entityId, entityType: entityType as never, shardId })
      )
      assert.strictEqual(yield* read(storage), "2")
      assert.isEmpty(pages.mock.calls)
      yield* storage.clearAddress(entity)
      assert.isNotEmpty(pages.mock.calls)
    }).pipe(Effect.provide(layerCache)))

  it.effect("logs a reply that is too large, because Effect Cluster only tries it again", () =>
    Effect.gen(function*() {
      const storage = yield* makeEncoded({ prefix: "c:" })
      const lines: Array<unknown> = []
      yield* save(storage, request("1"))
      yield* storage.saveReply(exit("2", "1", "x".repeat(VALUE_LIMIT_BYTES) as never)).pipe(
        Effect.flip,
        Effect.provide(Logger.layer([Logger.make(({ message }) => lines.push(message))]))
      )
      assert.match(String(lines), /Could not store a message .* keep large data elsewhere/)
    }).pipe(Effect.provide(layerCache)))

  it.effect("forgets a request a day after its result", () =>
    Effect.gen(function*() {
      const storage = yield* makeEncoded({ prefix: "c:" })
      const again = Effect.map(save(storage, request("3"), { primaryKey: "k" }), ({ _tag }) => _tag)
      yield* save(storage, request("1"), { primaryKey: "k" })
      yield* TestClock.adjust("2 days")
      yield* storage.saveReply(exit("2", "1"))
      yield* TestClock.adjust("23 hours")
      assert.strictEqual(yield* again, "Duplicate")
      yield* TestClock.adjust("2 hours")
      assert.strictEqual(yield* again, "Success")
    }).pipe(Effect.provide(layerCache)))

  it.effect("does not look at requests that are due much later, or are for other shards", () =>
    Effect.gen(function*() {
      let looks = 0
      const counted = (stored: Request): Request =>
        new Proxy(stored, {
          get: (target, name) => {
            if (stored.envelope.requestId !== "1") looks++
            return Reflect.get(target, name)
          }
        })
      const schema = {
        encode: Result.succeed,
        decode: (data: unknown) => Result.succeed(counted(data as Request))
      }
      const converter = CollectionCalls.converterOf(() => schema, undefined, {
        prefix: "c:request:"
      })
      const inbox = MessageInbox.make(CollectionCalls.fromConverter<Request>(converter))
      const storage = yield* makeEncoded({ prefix: "c:" })
      const elsewhere = { ...address, shardId: { group: "default", id: 2 } }
      yield* save(storage, request("1"))
      yield* save(storage, request("2"), { deliverAt: 86_400_000 })
      yield* save(storage, { ...request("3"), address: elsewhere })
      yield* inbox.read({ shards: ["default:1"] }, 1_000)
      assert.isAbove(looks, 0)
      yield* inbox.releaseRequests(["1"])
      looks = 0
      assert.lengthOf(yield* inbox.read({ shards: ["default:1"] }, 2_000), 1)
      assert.strictEqual(looks, 0)
    }).pipe(Effect.provide(layerCache)))

  it.effect("lets the next runner of a shard read the messages that the last one has read", () =>
    Effect.gen(function*() {
      const [one, other] = [
        yield* makeEncoded({ prefix: "c:" }),
        yield* makeEncoded({ prefix: "c:" })
      ]
      yield* save(one, request("1"))
      yield* save(one, { _tag: "Interrupt", id: "2", requestId: "1", address })
      const all = [["1", undefined], ["2", undefined]]
      assert.deepStrictEqual(yield* unprocessed(one), all)
      assert.deepStrictEqual(yield* unprocessed(other), all)
      yield* one.resetShards(["default:1"])
      assert.deepStrictEqual(yield* unprocessed(one), all)
    }).pipe(Effect.provide(layerCache)))
})
