/**
 * A limiter may count a request twice, if its client sends it again. It must never forget one that
 * it has admitted.
 */
import { NodeRedis } from "@effect/platform-node"
import { Layer, ManagedRuntime } from "effect"
import { RateLimiter } from "effect/persistence"
import express from "express"
import { rateLimit } from "express-rate-limit"
import { once } from "node:events"
import { RedisStore } from "rate-limit-redis"
import { RateLimiterRedis } from "rate-limiter-flexible"
import { assert, describe, it } from "vitest"
import { closing, sharedCluster } from "./Failover.mjs"

const start = sharedCluster()

const LIMIT = 10_000

/** The window is long enough that no token returns during a test. */
const WINDOW_SECONDS = 1_000 * LIMIT

/** `consume` takes one token, and returns how many remain. */
const assertNoneForgotten = async ({ throughKill }, consume) => {
  const remaining = []
  const { acknowledged } = await throughKill(async () => remaining.push(await consume()))
  assert.strictEqual(new Set(remaining).size, acknowledged.size)
  assert.isBelow(await consume(), LIMIT - acknowledged.size)
}

describe("no admitted request is forgotten when the leader is killed", () => {
  it("with rate-limiter-flexible", async () => {
    const cluster = await start()
    const limiter = new RateLimiterRedis({
      storeClient: cluster.connect(),
      points: LIMIT,
      duration: WINDOW_SECONDS
    })
    await assertNoneForgotten(cluster, async () => (await limiter.consume("ann")).remainingPoints)
  })

  it("with express-rate-limit and rate-limit-redis", async () => {
    const cluster = await start()
    const redis = cluster.connect()
    const store = new RedisStore({ sendCommand: (...words) => redis.call(...words) })
    const app = express()
      .use(rateLimit({ store, limit: LIMIT, windowMs: 1_000 * WINDOW_SECONDS, validate: false }))
      .get("/", (_, response) => response.end())
    const server = closing(app.listen(0, "127.0.0.1"))
    await once(server, "listening")
    await assertNoneForgotten(cluster, async () => {
      const { headers, status } = await fetch(`http://127.0.0.1:${server.address().port}`)
      assert.strictEqual(status, 200)
      return Number(headers.get("x-ratelimit-remaining"))
    })
  })

  it.for(["fixed-window", "token-bucket"])("with the %s of Effect 4", async (algorithm) => {
    const cluster = await start()
    const layer = RateLimiter.layer.pipe(
      Layer.provide(RateLimiter.layerStoreRedis()),
      Layer.provide(NodeRedis.layer({ socket: cluster.follower }))
    )
    const runtime = closing(ManagedRuntime.make(layer), (each) => each.dispose())
    const consume = RateLimiter.RateLimiter.use((limiter) =>
      limiter.consume({ algorithm, key: algorithm, limit: LIMIT, window: 1_000 * WINDOW_SECONDS })
    )
    await assertNoneForgotten(cluster, async () => (await runtime.runPromise(consume)).remaining)
  })
})
