/**
 * Publishers and subscribers at different nodes of a real cluster, with the client libraries of
 * applications. `PUBSUB` and the reply to `PUBLISH` count the clients of all nodes. Socket.IO's
 * adapter counts its servers in this way.
 */
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Exit, Layer, References, Scope } from "effect"
import { Redis } from "ioredis"
import { setTimeout } from "node:timers/promises"
import { createClient } from "redis"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import * as RedisServer from "../../../src/redis/server/Server.ts"
import * as RawPeer from "../../live/tcp/RawPeer.ts"
import { temporaryFolder } from "../../live/TemporaryFolder.ts"

interface Node {
  readonly port: number
  readonly stop: Effect.Effect<void>
}

/** Three nodes in this process, over TCP. */
const start = Effect.gen(function*() {
  const folder = yield* temporaryFolder
  const ports = yield* Effect.all([RawPeer.freePort, RawPeer.freePort, RawPeer.freePort])
  const peers = ports.map((port, at) => ({ id: `n${at + 1}`, host: RawPeer.host, port }))
  return yield* Effect.forEach(peers, ({ id }) =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      yield* Effect.addFinalizer(() => Scope.close(scope, Exit.void))
      const node = RaftCache.layer({ id, peers, data: `${folder}/${id}` })
      const server = RedisServer.layer({ host: RawPeer.host, port: 0 })
      const services = yield* Layer.buildWithScope(Layer.provideMerge(server, node), scope)
      const { port } = Context.get(services, RedisServer.RedisServer)
      return { port, stop: Scope.close(scope, Exit.void) } satisfies Node
    }), { concurrency: "unbounded" })
})

const client = ({ port }: Node) =>
  Effect.acquireRelease(
    Effect.promise(async () => {
      const redis = new Redis({ port, lazyConnect: true, retryStrategy: () => null })
      await redis.connect()
      return redis
    }),
    (redis) => Effect.sync(() => redis.disconnect())
  )

const nodeRedis = ({ port }: Node) =>
  Effect.acquireRelease(
    Effect.promise(() => createClient({ socket: { port } }).connect()),
    (redis) => Effect.sync(() => redis.destroy())
  )

/** Polls, because the nodes learn of each other's subscribers a moment later. */
const until = (read: () => Promise<unknown>, expected: unknown) =>
  Effect.promise(async () => {
    const isThere = async () => JSON.stringify(await read()) === JSON.stringify(expected)
    while (!await isThere()) await setTimeout(5)
  })

describe("subscribers at all nodes", () => {
  it.live("are counted by every node until their own node stops", () =>
    Effect.gen(function*() {
      const [n1, n2, n3] = yield* start
      const one = yield* client(n1!)
      const two = yield* nodeRedis(n2!)
      const asker = yield* client(n3!)
      yield* Effect.promise(async () => {
        await one.subscribe("news", "only")
        await one.psubscribe("n*")
        await one.ssubscribe("news")
        await two.subscribe("news", () => {})
        await two.pSubscribe(["n*", "o*"], () => {})
      })
      yield* until(() => asker.pubsub("NUMSUB", "news", "only", "none"), [
        "news",
        2,
        "only",
        1,
        "none",
        0
      ])
      yield* until(async () => (await asker.pubsub("CHANNELS") as Array<string>).toSorted(), [
        "news",
        "only"
      ])
      yield* until(() => asker.pubsub("NUMPAT"), 2)
      yield* until(() => asker.pubsub("SHARDNUMSUB", "news"), ["news", 1])
      yield* until(() => asker.pubsub("SHARDCHANNELS", "n*"), ["news"])
      yield* Effect.promise(async () => {
        assert.strictEqual(await asker.publish("news", "x"), 4)
        assert.strictEqual(await asker.publish("only", "x"), 2)
        assert.strictEqual(await asker.spublish("news", "x"), 1)
        const answers = await asker.multi().publish("news", "x").publish("none", "x").exec()
        assert.deepStrictEqual(answers, [[null, 4], [null, 2]])
        const script = `return { redis.call("publish", KEYS[1], ""),
          redis.call("publish", ARGV[1], ""), redis.call("spublish", KEYS[1], ""),
          redis.call("pubsub", "numsub", KEYS[1])[2], redis.call("publish", "on" .. "ly", "") }`
        const counts = [4, 2, 1, 2, 0]
        assert.deepStrictEqual(await asker.eval(script, 1, "news", "none"), counts)
        assert.deepStrictEqual(
          await asker.multi().eval(script, 1, "news", "none").exec(),
          [[null, counts]]
        )
        await one.unsubscribe("only")
      })
      yield* until(() => asker.pubsub("NUMSUB", "only"), ["only", 0])
      yield* n1!.stop
      yield* until(() => asker.pubsub("NUMSUB", "news"), ["news", 1])
      assert.strictEqual(yield* Effect.promise(() => asker.publish("news", "x")), 2)
    }).pipe(Effect.provideService(References.MinimumLogLevel, "None")))
})
