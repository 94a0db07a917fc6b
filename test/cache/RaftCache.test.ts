import { assert, describe, it, layer } from "@effect/vitest"
import {
  Config,
  ConfigProvider,
  Context,
  Effect,
  Exit,
  Layer,
  Option,
  References,
  Result,
  Scope
} from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import * as Net from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as RaftCache from "../../src/cache/RaftCache.ts"
import * as Command from "../../src/contract/Command.ts"
import * as Key from "../../src/contract/Key.ts"
import { layerConfig } from "../../src/effect/RaftCache.ts"
import * as NodeOptions from "../../src/live/NodeOptions.ts"
import * as RedisServer from "../../src/redis/server/Server.ts"
import * as Cluster from "../process/Cluster.ts"
import { GENEROUS_TIMEOUTS } from "../Timeouts.ts"

layer(RaftCache.layerMemory, { excludeTestServices: true })("the cache in memory", (it) => {
  it.effect("returns values as text, and as bytes with their revision", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const revision = yield* cache.set("greeting", "grüezi")
      assert.deepStrictEqual(yield* cache.get("greeting"), Option.some("grüezi"))
      assert.deepStrictEqual(
        yield* cache.getEntry("greeting"),
        Option.some({ value: new TextEncoder().encode("grüezi"), revision })
      )
      assert.deepStrictEqual(yield* cache.get("nothing"), Option.none())
    }))

  it.effect("returns whether a deleted key existed", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* cache.set("gone", Uint8Array.of(0, 255))
      assert.isTrue(yield* cache.delete("gone"))
      assert.isFalse(yield* cache.delete("gone"))
    }))

  it.effect("lets only one of two writers succeed that compare the same revision", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const first = yield* cache.compareAndSet("lock", 0, "a")
      assert.isTrue(first.succeeded)
      const both = yield* Effect.all(
        ["b", "c"].map((owner) => cache.compareAndSet("lock", first.revision, owner)),
        { concurrency: "unbounded" }
      )
      const winner = both.findIndex(({ succeeded }) => succeeded)
      assert.deepStrictEqual(both.map(({ succeeded }) => succeeded), [winner === 0, winner === 1])
      assert.strictEqual(both[0]!.revision, both[1]!.revision)
      assert.deepStrictEqual(yield* cache.get("lock"), Option.some(winner === 0 ? "b" : "c"))
    }))

  it.effect("increments a missing key from 0, once per call", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const all = Array.from({ length: 100 }, () => cache.increment("n"))
      const sums = yield* Effect.all(all, { concurrency: "unbounded" })
      assert.deepStrictEqual(sums, sums.map((_, i) => i + 1))
      assert.strictEqual(yield* cache.increment("n", -100), 0)
    }))

  it.effect("refuses invalid calls without any effect", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      yield* cache.set("word", "one")
      const key = "k".repeat(Key.LIMIT_BYTES + 1)
      const value = new Uint8Array(Command.VALUE_LIMIT_BYTES + 1)
      const refusals = yield* Effect.all([
        Effect.flip(cache.increment("word")),
        Effect.flip(cache.increment("n", 0.5)),
        Effect.flip(cache.set(key, "")),
        Effect.flip(cache.get(key)),
        Effect.flip(cache.set("large", value)),
        Effect.flip(cache.compareAndSet("word", -1, ""))
      ])
      assert.deepStrictEqual(refusals.map((error) => `${error._tag}: ${error.message}`), [
        "Invalid: value is not an integer or out of range",
        "Invalid: 0.5 is not a whole number below 2^53. Call increment(key, 1, options)",
        "Invalid: the key has 65537 bytes, but the limit is 65536",
        "Invalid: the key has 65537 bytes, but the limit is 65536",
        "Invalid: the value has 8388609 bytes, but the limit is 8388608",
        "Invalid: -1 is not a revision"
      ])
      assert.deepStrictEqual(yield* cache.get("word"), Option.some("one"))
    }))

  it.effect("is the leader of its own cluster", () =>
    Effect.gen(function*() {
      const status = yield* Effect.flatMap(RaftCache.RaftCache, (cache) => cache.status)
      assert.deepInclude(status, { id: "n1", role: "Leader", leader: "n1", members: ["n1"] })
    }))

  it.effect("returns its members, and changes them or says why not", () =>
    Effect.gen(function*() {
      const cache = yield* RaftCache.RaftCache
      const { isJoint, members } = yield* cache.members
      assert.isFalse(isJoint)
      assert.deepStrictEqual(members, [{ id: "n1", address: "", role: "Voter", behind: 0 }])
      const why = (change: RaftCache.MembersChange) =>
        Effect.map(
          Effect.flip(cache.changeMembers(change)),
          (error) => `${error._tag}: ${error.message}`
        )
      assert.strictEqual(
        yield* why({ remove: ["n2"] }),
        "Invalid: a node to remove is not a member: members are n1"
      )
      assert.strictEqual(
        yield* why({ remove: ["n1"] }),
        "Invalid: no voting member would be left. Keep at least one voter"
      )
      assert.strictEqual(
        yield* why({ add: [{ id: "n2", host: "a", port: 1 }], expected: 7 }),
        "Invalid: the request expects an outdated list of members. List the members, and try again"
      )
      const index = yield* cache.changeMembers({ add: [{ id: "n2", host: "a", port: 1 }] })
      assert.strictEqual((yield* cache.members).index, index)
      yield* cache.changeMembers({ remove: ["n2"], expected: index })
      assert.deepStrictEqual((yield* cache.status).members, ["n1"])
    }))
})

const OR_JOIN = "Correct the id, or, to add a node to a running cache, set join"

const validate = (options: RaftCache.Options) => NodeOptions.validate(options, "RaftCache.layer")

describe("the options of a cache that joins a cluster", () => {
  const joins = (join: RaftCache.Options["join"], more: Partial<RaftCache.Options> = {}) =>
    Result.match(
      validate({ id: "n4", data: "unused", ...(join && { join }), ...more }),
      {
        onFailure: (message) => message,
        onSuccess: ({ join, peers, self }) => ({ join, peers, self })
      }
    )

  it("name a node to ask, the address to listen on and the node to replace", () => {
    assert.deepStrictEqual(
      joins({ at: "a:6379", listen: "b:7101", replaces: "n3" }),
      {
        join: { at: { host: "a", port: 6379 }, others: [], replaces: "n3" },
        peers: [],
        self: { id: "n4", host: "b", port: 7101 }
      }
    )
  })

  it.each([["a:1,b:2"], [" a:1, b:2,"], [["a:1", "redis://b:2"]]])(
    "name several nodes: %j",
    (at) => {
      assert.deepInclude(joins({ at: at as string, listen: "c:7101" }), {
        join: { at: { host: "a", port: 1 }, others: [{ host: "b", port: 2 }], replaces: undefined }
      })
    }
  )

  it("apply beside peers only to a node that is not listed there", () => {
    const join = { at: "a:6379", listen: "b:7101" }
    const self = { id: "n4", host: "b", port: 7101 }
    assert.deepStrictEqual(joins(join, { peers: "n1=a:7101" }), joins(join))
    assert.deepStrictEqual(joins(join, { peers: [self] }), { join: undefined, peers: [self], self })
  })

  it("are refused if they say neither, or no addresses", () => {
    assert.strictEqual(
      joins(undefined),
      "neither peers nor join is set. Set peers (new cluster) or join (existing cluster)"
    )
    assert.strictEqual(joins({ at: "a", listen: "b:7101" }), `join: "a" is not host:port`)
    assert.strictEqual(joins({ at: "a:1,c", listen: "b:7101" }), `join: "c" is not host:port`)
    assert.include(joins({ at: ",", listen: "b:7101" }), "join: give an address")
    assert.strictEqual(joins({ at: "a:1", listen: "b" }), `listen: "b" is not host:port`)
  })
})

describe("the options of the cache", () => {
  const valid = { id: "n1", peers: "n1=127.0.0.1:7101,n2=127.0.0.1:7102", data: "unused" }

  it("set the address to listen on, by default the one in the list of peers", () => {
    const binds = (more: Partial<RaftCache.Options>) =>
      Result.map(validate({ ...valid, ...more }), ({ bind }) => bind)
    assert.deepStrictEqual(binds({}), Result.succeed({ host: "127.0.0.1", port: 7101 }))
    assert.deepStrictEqual(binds({ bind: "[::]:9" }), Result.succeed({ host: "::", port: 9 }))
  })

  it.each([
    [{ id: "n3" }, `peers does not contain this node, n3: it lists n1, n2. ${OR_JOIN}`],
    [{ peers: "n1" }, `peers: "n1" is not id=host:port`],
    [{ peers: [] }, `peers does not contain this node, n1: it lists . ${OR_JOIN}`],
    [
      { join: { at: "a:6379", listen: "b:7101" } },
      "listen is b:7101, but peers lists n1 at 127.0.0.1:7101. Give both the same address"
    ],
    [
      { join: { at: "a:6379", listen: "127.0.0.1:7101", replaces: "n2" } },
      "peers lists n1 as an initial member, so it cannot replace n2. Give the new node another id"
    ],
    [{ bind: "0.0.0.0" }, `bind: "0.0.0.0" is not host:port`],
    [{ maxMemoryBytes: -1 }, "maxMemoryBytes: -1 is not a number of bytes"],
    [
      { heartbeat: "150 millis" as const },
      "the heartbeat is 150 ms and the election timeout is 300 ms. The heartbeat must be at " +
      "least 10 ms, and the election timeout must be at least three heartbeats"
    ]
  ])("are refused if they contain %j", (change, message) => {
    const refused = validate({ ...valid, ...change })
    assert.deepStrictEqual(
      Result.getFailure(refused),
      Option.some(message)
    )
  })
})

describe("the layer with options from the configuration", () => {
  const start = (...values: ReadonlyArray<readonly [string, string]>) =>
    layerConfig({ id: Config.String("ID"), data: Config.succeed("unused") }).pipe(
      Layer.build,
      Effect.scoped,
      Effect.flip,
      Effect.provide(ConfigProvider.layer(ConfigProvider.fromUnknown(Object.fromEntries(values))))
    )

  it.effect("says what is missing in the configuration, or wrong with the options", () =>
    Effect.gen(function*() {
      assert.include(String(yield* start()), "ID")
      assert.include(String(yield* start(["ID", "n1"])), "neither peers nor join")
    }))
})

/** The system's own choice could be taken by an outgoing connection before a node listens. */
const freePorts = (count: number) => Effect.promise(() => Cluster.freePorts(count))

const folder = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(tmpdir(), "raftcache-"))),
  (path) => Effect.sync(() => rmSync(path, { recursive: true, force: true }))
)

/** The first line of the reply to an inline command. */
const ask = (port: number, command: string) =>
  Effect.callback<string>((resume) => {
    const socket = Net.connect(port, "127.0.0.1", () => socket.write(`${command}\r\n`))
    socket.once("data", (chunk) => {
      resume(Effect.succeed(chunk.toString()))
      socket.destroy()
    })
  })

describe("an application with a memory limit", () => {
  it.live("gets an error for a write beyond the limit if no key may be evicted", () =>
    Effect.gen(function*() {
      const [port] = yield* freePorts(1)
      const peers = `n1=127.0.0.1:${port}`
      const data = join(yield* folder, "n1")
      const built = yield* Layer.build(
        RaftCache.layer({ ...GENEROUS_TIMEOUTS, id: "n1", peers, data, maxMemoryBytes: 50 })
      )
      const cache = Context.get(built, RaftCache.RaftCache)
      yield* cache.set("first", "is taken")
      const refused = yield* Effect.flip(cache.set("second", "is not"))
      assert.strictEqual(refused._tag === "Unavailable" && refused.reason, "OutOfMemory")
      assert.isTrue(yield* cache.delete("first"))
      yield* cache.set("second", "is taken now")
    }).pipe(Effect.provideService(References.MinimumLogLevel, "None")))
})

describe("three applications with a cache", () => {
  it.live(
    "form a cluster, whose data each of them returns, even through Redis and after a restart",
    () =>
      Effect.gen(function*() {
        const ports = yield* freePorts(3)
        const data = yield* folder
        const peers = ports.map((port, i) => ({ id: `n${i + 1}`, host: "127.0.0.1", port }))
        const start = Effect.forEach(
          peers,
          ({ id }) =>
            RedisServer.layer({ host: "127.0.0.1", port: 0 }).pipe(
              Layer.provideMerge(
                RaftCache.layer({ ...GENEROUS_TIMEOUTS, id, peers, data: join(data, id) })
              ),
              Layer.build
            ),
          { concurrency: "unbounded" }
        )

        const firstLife = yield* Scope.make()
        const nodes = yield* Scope.provide(start, firstLife)
        const caches = nodes.map((node) => Context.get(node, RaftCache.RaftCache))
        for (const [i, cache] of caches.entries()) {
          yield* cache.set("from", `application ${i}`)
          for (const reader of caches) {
            assert.deepStrictEqual(yield* reader.get("from"), Option.some(`application ${i}`))
          }
        }
        for (const node of nodes) {
          const { port } = Context.get(node, RedisServer.RedisServer)
          assert.strictEqual(yield* ask(port, "GET from"), "$13\r\napplication 2\r\n")
        }
        yield* Scope.close(firstLife, Exit.void)

        const [again] = yield* start
        const cache = Context.get(again!, RaftCache.RaftCache)
        assert.deepStrictEqual(yield* cache.get("from"), Option.some("application 2"))
      }).pipe(Effect.provideService(References.MinimumLogLevel, "None"))
  )
})
