import { assert, describe, it, layer } from "@effect/vitest"
import { Duration, Effect, Layer, Schema, Stream } from "effect"
import { TestClock } from "effect/testing"
import { join } from "node:path"
import * as Keys from "../../../src/cache/keys/Keys.ts"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as NodeDisk from "../../../src/live/NodeDisk.ts"
import * as NewCluster from "../../../src/node/log/NewCluster.ts"
import { Disk } from "../../../src/service/Disk.ts"
import { freePort } from "../../live/tcp/RawPeer.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"

const describeOne = (change: Keys.Change<unknown>): string => {
  switch (change._tag) {
    case "Reset":
    case "Synced":
      return change._tag
    case "Set":
      return `${change.key}=${
        change.value instanceof Uint8Array
          ? new TextDecoder().decode(change.value)
          : JSON.stringify(change.value)
      }`
    case "Removed":
      return `${change.key} ${change.reason}`
  }
}

/** Returns the changes up to the next `Synced`, each time it is run. */
const follow = <A, E, R>(stream: Stream.Stream<Keys.Change<A>, E, R>) =>
  Effect.map(Stream.toPull(stream), (pull) =>
    Effect.gen(function*() {
      const found: Array<string> = []
      while (found.at(-1) !== "Synced") {
        found.push(...(yield* pull).map(describeOne))
      }
      return found
    }))

/** The position of the next `Synced`. */
const positionOf = (stream: ReturnType<typeof Keys.changes>) =>
  Effect.map(
    Stream.runLast(Stream.takeUntil(stream, ({ _tag }) => _tag === "Synced")),
    (last) => last._tag === "Some" && last.value._tag === "Synced" ? last.value.position : ""
  )

layer(RaftCache.layerMemory, { excludeTestServices: true })("the changes of keys", (it) => {
  it.effect("leave out other types, and report a string that one replaces as removed", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* cache.set("typed:string", "1")
      const next = yield* follow(Keys.changes("typed:", { after: 0 }))
      assert.deepStrictEqual(yield* next, ["Reset", "typed:string=1", "Synced"])
      yield* RaftCache.command(["RPUSH", "typed:list", "a"])
      yield* RaftCache.command(["LPOP", "typed:list"])
      yield* RaftCache.command(["SADD", "typed:set", "a"])
      yield* RaftCache.command(["SUNIONSTORE", "typed:string", "typed:set"])
      assert.deepStrictEqual(yield* next, ["typed:string Deleted", "Synced"])
    }))

  it.effect("with a prefix are delivered as they are made", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* cache.set("é:1", "old")
      const next = yield* follow(Keys.changes("é:"))
      assert.deepStrictEqual(yield* next, ["Synced"])
      yield* RaftCache.setMany([["é:1", "new"], ["other", ""], ["é:2", "more"]])
      assert.deepStrictEqual(yield* next, ["é:1=new", "é:2=more", "Synced"])
      yield* cache.delete("é:1")
      assert.deepStrictEqual(yield* next, ["é:1 Deleted", "Synced"])
    }))

  it.effect("can begin with all keys, and continue from any position", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* cache.set("a:1", "one")
      const all = Keys.changes("a:", { after: 0 })
      assert.deepStrictEqual(yield* yield* follow(all), ["Reset", "a:1=one", "Synced"])
      const after = yield* positionOf(all)
      yield* cache.set("a:2", "two")
      yield* cache.delete("a:1")
      const rest = Keys.changes("a:", { after })
      assert.deepStrictEqual(yield* yield* follow(rest), ["a:2=two", "a:1 Deleted", "Synced"])
    }))

  it.effect("cannot begin at a text that is no position", () =>
    Effect.gen(function*() {
      const error = yield* Effect.flip(Stream.runDrain(Keys.changes("a", { after: "5" })))
      assert.strictEqual(error._tag, "Invalid")
    }))

  it.effect("of a collection have its values, and fail at one that it cannot read", () =>
    Effect.gen(function*() {
      const User = Schema.Struct({ since: Schema.DateFromString })
      const users = RaftCache.collection(User, { prefix: "user:" })
      const next = yield* follow(users.changes())
      assert.deepStrictEqual(yield* next, ["Synced"])
      yield* users.set("ann", { since: new Date(0) })
      const ann = `ann={"since":"1970-01-01T00:00:00.000Z"}`
      assert.deepStrictEqual(yield* next, [ann, "Synced"])
      yield* users.delete("ann")
      assert.deepStrictEqual(yield* next, ["ann Deleted", "Synced"])
      yield* Effect.flatMap(RaftCache.RaftCache, (cache) => cache.set("user:bob", "{}"))
      const error = yield* Effect.flip(Stream.runDrain(users.changes({ after: 0 })))
      assert.deepInclude(error, { _tag: "Undecodable", key: "bob" })
      assert.match(error.message, /^user:bob does not fit the schema/)
    }))
})

layer(RaftCache.layerMemory)("under the clock of a test", (it) => {
  it.effect("a key is removed when it expires", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const next = yield* follow(Keys.changes(""))
      assert.deepStrictEqual(yield* next, ["Synced"])
      yield* cache.set("session", "ann", { ttl: "1 hour" })
      assert.deepStrictEqual(yield* next, ["session=ann", "Synced"])
      yield* TestClock.adjust(Duration.hours(1))
      assert.deepStrictEqual(yield* next, ["session Expired", "Synced"])
    }))
})

describe("a position", () => {
  it.live(
    "is valid after a restart, and not in a recovered cluster",
    () =>
      Effect.gen(function*() {
        const folder = yield* temporaryFolder
        const self = { id: "n1", host: "127.0.0.1", port: yield* freePort }
        const on = (data: string) =>
          Effect.provide(
            RaftCache.layer({ id: "n1", peers: [self], data: join(folder, data) })
          )
        const set = (key: string, value: string) =>
          Effect.flatMap(RaftCache.RaftCache, (cache) => cache.set(key, value))
        const changesAfter = (after: string) =>
          Effect.scoped(Effect.flatten(follow(Keys.changes("", { after }))))

        const after = yield* Effect.gen(function*() {
          yield* set("a", "1")
          const after = yield* positionOf(Keys.changes(""))
          yield* set("b", "2")
          return after
        }).pipe(on("old"))
        assert.deepStrictEqual(yield* changesAfter(after).pipe(on("old")), ["b=2", "Synced"])

        yield* Effect.scoped(Effect.gen(function*() {
          const source = yield* Effect.provide(
            Disk,
            yield* Layer.build(NodeDisk.layer(join(folder, "old")))
          )
          const survivor = yield* Effect.provideService(NewCluster.read, Disk, source)
          const member = { id: "n1", address: `127.0.0.1:${self.port}` }
          yield* Effect.provide(
            NewCluster.make(survivor, source, member),
            NodeDisk.layer(join(folder, "new"))
          )
        }))
        const anew = yield* changesAfter(after).pipe(on("new"))
        assert.strictEqual(anew[0], "Reset")
        assert.sameMembers(anew, ["Reset", "a=1", "b=2", "Synced"])
      })
  )
})

it.live("a stream has no old changes if it begins before a restarted leader commits", () =>
  Effect.gen(function*() {
    const options = {
      id: "n1",
      peers: `n1=127.0.0.1:${yield* freePort}`,
      data: yield* temporaryFolder
    }
    yield* Effect.provide(RaftCache.setMany([["old", ""]]), RaftCache.layer(options))
    yield* Effect.gen(function*() {
      const { status } = yield* RaftCache.RaftCache
      yield* Effect.repeat(Effect.andThen(Effect.sleep(0), status), {
        until: ({ role }) => role === "Leader"
      })
      assert.deepStrictEqual(yield* Effect.flatten(follow(Keys.changes(""))), ["Synced"])
    }).pipe(Effect.provide(RaftCache.layer(options)))
  }))
