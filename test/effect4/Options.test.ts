import { Effect, Layer, Logger, Redacted } from "effect-4"
import { mkdtemp, rm } from "node:fs/promises"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { assert, it, onTestFinished } from "vitest"
import { RaftCache } from "../../src/effect4/index.js"
import { freePorts } from "../process/Cluster.js"

it("the layer of Effect 4 reports a misspelt option once", async () => {
  const data = await mkdtemp(join(tmpdir(), "raftcache-test-"))
  onTestFinished(() => rm(data, { recursive: true }))
  const warnings: Array<string> = []
  const logger = Logger.make(({ logLevel, message }) => {
    if (logLevel === "Warn") warnings.push(String(message))
  })
  const options = { id: "n1", peers: "n1=127.0.0.1:0", data, Reads: "STALE", heartbeet: 20 }
  const started = Effect.scoped(Layer.build(RaftCache.layer(options)))
  await Effect.runPromise(Effect.provide(started, Logger.layer([logger])))
  assert.deepStrictEqual(warnings, [
    `the option "heartbeet" is ignored, because there is no such option. Did you mean "heartbeat"?`
  ])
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
