import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Option, Result, Schema, SchemaTransformation, Stream } from "effect"
import { TestClock } from "effect/testing"
import * as RaftCache from "../../../src/cache/RaftCache.ts"

const Session = Schema.Struct({ account: Schema.String, since: Schema.DateFromString })
const sessions = RaftCache.collection(Session, { prefix: "session:", ttl: "30 seconds" })
const ann = { account: "ann", since: new Date(0) }

const Old = Schema.Struct({ name: Schema.String })
const New = Schema.Struct({ first: Schema.String, last: Schema.String })
const NewFromOld = Old.pipe(Schema.decodeTo(
  New,
  SchemaTransformation.transform({
    decode: ({ name }) => ({ first: name.split(" ")[0]!, last: name.split(" ")[1]! }),
    encode: ({ first, last }) => ({ name: `${first} ${last}` })
  })
))

const inMemory = Effect.provide(RaftCache.layerMemory)

describe("a collection", () => {
  it.effect("stores values as JSON under its prefix, with its TTL", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* sessions.set("1", ann)
      assert.deepStrictEqual(
        yield* cache.get("session:1"),
        Option.some(`{"account":"ann","since":"1970-01-01T00:00:00.000Z"}`)
      )
      assert.deepStrictEqual(yield* sessions.getMany(["1", "2"]), [Option.some(ann), Option.none()])
      assert.isFalse(yield* sessions.setIfAbsent("1", ann))
      yield* TestClock.adjust("20 seconds")
      assert.deepStrictEqual(yield* sessions.getAndTouch("1"), Option.some(ann))
      yield* TestClock.adjust("20 seconds")
      assert.deepStrictEqual(yield* sessions.get("1"), Option.some(ann))
      yield* TestClock.adjust("10 seconds")
      assert.isFalse(yield* sessions.delete("1"))
    }).pipe(inMemory))

  it.effect("modifies an existing value, and keeps its TTL", () =>
    Effect.gen(function*() {
      const rename = sessions.modify("1", (session) => ({ ...session, account: "bob" }))
      assert.deepStrictEqual(yield* rename, Option.none())
      yield* sessions.set("1", ann, { ttl: "5 minutes" })
      assert.deepStrictEqual(yield* rename, Option.some({ ...ann, account: "bob" }))
      assert.deepStrictEqual(
        yield* RaftCache.ttl("session:1"),
        Option.some(Duration.fromInputUnsafe("5 minutes"))
      )
    }).pipe(inMemory))

  it.effect("without a TTL of its own leaves that of a key when it is read", () =>
    Effect.gen(function*() {
      const notes = RaftCache.collection(Schema.String, { prefix: "note:" })
      yield* notes.set("1", "a", { ttl: "5 minutes" })
      assert.deepStrictEqual(yield* notes.getAndTouch("1"), Option.some("a"))
      assert.deepStrictEqual(
        yield* RaftCache.ttl("note:1"),
        Option.some(Duration.fromInputUnsafe("5 minutes"))
      )
    }).pipe(inMemory))

  it.effect("writes several values in one entry, and lists them", () =>
    Effect.gen(function*() {
      yield* (yield* RaftCache.RaftCache).set("other", "1")
      yield* sessions.setMany([["a1", ann], ["a2", ann], ["b", ann, { ttl: 0 }], ["c", ann]])
      const keysOf = (prefix?: string) =>
        Effect.map(
          Stream.runCollect(sessions.entries(prefix)),
          (entries) => Array.from(entries, ([key]) => key).sort()
        )
      assert.deepStrictEqual(yield* keysOf(), ["a1", "a2", "c"])
      assert.deepStrictEqual(yield* keysOf("a"), ["a1", "a2"])
    }).pipe(inMemory))

  it.effect("takes part in transactions", () =>
    Effect.gen(function*() {
      yield* RaftCache.transaction((tx) =>
        Result.gen(function*() {
          const own = sessions.in(tx)
          yield* own.set("1", ann)
          yield* own.set("2", Option.getOrThrow(yield* own.get("1")))
          own.delete("1")
        })
      )
      assert.deepStrictEqual(yield* sessions.getMany(["1", "2"]), [Option.none(), Option.some(ann)])
    }).pipe(inMemory))

  it.effect("reads and writes the version of an earlier release that still runs", () =>
    Effect.gen(function*() {
      const prefix = "profile:"
      const earlier = RaftCache.collection(Old, { prefix })
      const versions = { prefix, version: 2, older: { 1: NewFromOld } }
      const during = RaftCache.collection(New, { ...versions, write: 1 })
      const after = RaftCache.collection(New, versions)
      const value = { first: "Ann", last: "Lee" }

      yield* earlier.set("a", { name: "Ann Lee" })
      assert.deepStrictEqual(yield* during.get("a"), Option.some(value))
      yield* during.set("b", value)
      assert.deepStrictEqual(yield* earlier.get("b"), Option.some({ name: "Ann Lee" }))
      yield* after.set("c", value)
      assert.deepStrictEqual(yield* during.get("c"), Option.some(value))
      const error = yield* Effect.flip(earlier.get("c"))
      assert.strictEqual(
        error.message,
        "profile:c was stored with version 2 of its schema, which this process does not know"
      )
    }).pipe(inMemory))

  it.effect("fails for a value that does not fit the schema", () =>
    Effect.gen(function*() {
      yield* (yield* RaftCache.RaftCache).set("session:1", "{}")
      assert.strictEqual((yield* Effect.flip(sessions.get("1")))._tag, "Undecodable")
      const invalid = { ...ann, account: 5 as never }
      assert.strictEqual((yield* Effect.flip(sessions.set("1", invalid)))._tag, "Invalid")
    }).pipe(inMemory))
})
