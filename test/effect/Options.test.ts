import { Config, ConfigProvider, Effect, Layer, Logger, Redacted, Schema } from "effect"
import { mkdtemp, rm } from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, it, onTestFinished } from "vitest"
import { RaftCache, RedisServer } from "../../src/index.ts"
import { serve } from "../entrypoints/Connected.ts"
import { freePorts } from "../process/Cluster.ts"

it.each<readonly [object, string]>([
  [{ Reads: "STALE", heartbeet: 20 }, `no option heartbeet. Did you mean "heartbeat"?`],
  [{ log: () => {} }, "no option log"]
])("the layer of Effect 4 refuses %j", async (more, expected) => {
  const layer = RaftCache.layer({ id: "n1", peers: "n1=127.0.0.1:0", data: "/dev/null", ...more })
  const error = await Effect.runPromise(Effect.flip(Effect.scoped(Layer.build(layer))))
  assert.strictEqual(error._tag, "Invalid")
  assert.include(error.message, expected)
})

it("the options of requests have no signal, because an interruption ends a request", async () => {
  const options = { timeout: 1, signal: AbortSignal.abort() }
  const exit = await Effect.runPromiseExit(RaftCache.withRequestOptions(options)(Effect.void))
  assert.strictEqual(exit._tag, "Failure")
})

it("the layers of Effect 4 take a Redacted for a secret", async () => {
  const data = await mkdtemp(join(tmpdir(), "raftcache-test-"))
  onTestFinished(() => rm(data, { recursive: true }))
  const [port] = await freePorts(1)
  const [at, password] = [`127.0.0.1:${port}`, Redacted.make("words")]
  const connects = (options: RaftCache.ClientOptions) =>
    Effect.isSuccess(Layer.build(RaftCache.layerClient(options)))
  const outcomes = Effect.gen(function*() {
    const [redis, secret] = [{ port: port!, password }, Redacted.make("s".repeat(32))]
    yield* Layer.build(RaftCache.layer({ id: "n1", peers: "n1=127.0.0.1:0", data, redis, secret }))
    return yield* Effect.forEach([
      { at, password },
      { at: [Redacted.make(`redis://:words@${at}`)] },
      { at, password: String(password) }
    ], connects)
  })
  assert.deepStrictEqual(await Effect.runPromise(Effect.scoped(outcomes)), [true, true, false])
})

it("with wait: false, the layer of Effect 4 is built without a quorum", async () => {
  const data = await mkdtemp(join(tmpdir(), "raftcache-test-"))
  onTestFinished(() => rm(data, { recursive: true }))
  const peers = (await freePorts(2)).map((port, at) => `n${at + 1}=127.0.0.1:${port}`)
  const layer = RaftCache.layer({ id: "n1", peers, data, wait: false })
  const pages = RaftCache.cached({ prefix: "p:", ttl: "5m", load: () => Effect.succeed("a page") })
  assert.strictEqual(await Effect.runPromise(Effect.provide(pages.get("home"), layer)), "a page")
})

it("a schema of Effect 4 names the wrong field, without its internals", async () => {
  const rows = RaftCache.collection(Schema.Struct({ name: Schema.String }), { prefix: "row:" })
  const error = await Effect.runPromise(
    Effect.provide(Effect.flip(rows.set("1", { name: 1 } as never)), RaftCache.layerMemory)
  )
  assert.strictEqual(error.message, "row:1 cannot be stored: name: Expected string")
})

it("layerMemory of Effect 4 logs to the loggers of the application", async () => {
  const lines: Array<unknown> = []
  const load = () => Effect.succeed({ run: () => {} })
  await RaftCache.cached({ prefix: "row:", ttl: "5 minutes", load }).get(1).pipe(
    Effect.provide(RaftCache.layerMemory),
    Effect.provideService(
      Logger.CurrentLoggers,
      new Set([Logger.make(({ message }) => void lines.push(message))])
    ),
    Effect.runPromise
  )
  assert.include(String(lines), "not stored")
})

it("a client takes its options from the configuration", async () => {
  const layer = RaftCache.layerClientConfig({ at: Config.Redacted("CACHE_AT") })
  const run = (variables: object) =>
    Effect.provide(RaftCache.command(["INCR", "n"]), layer).pipe(
      Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromUnknown(variables)),
      Effect.runPromise
    )
  assert.strictEqual(await run({ CACHE_AT: await serve() }), 1)
  assert.include(await run({}).catch(String), "CACHE_AT")
})

it("RedisServer has the constants of the server", () => {
  assert.includeMembers(Object.keys(RedisServer), [
    "CLOSE_GRACE_MILLIS",
    "CONNECTIONS_LIMIT",
    "GROUP_NAME",
    "KEEP_ALIVE_MILLIS",
    "LINGER_MILLIS"
  ])
})
