/** Limits the wait for a lock, and fails fast in an outage. */
import assert from "node:assert/strict"
import { connect, RaftCacheError } from "raftcache/promise"
import type { LeaseWaitOptions, Options } from "raftcache/promise"
import { simulate } from "raftcache/promise/testing"

/** This only has to compile. */
export const redis: Options["redis"] = { port: 6379, leaderlessTimeout: "10s" }

const hasTimedOut = (error: unknown): boolean =>
  error instanceof RaftCacheError && error.timedOut === true

export const run = async (): Promise<void> => {
  await simulate({ seeds: 1, nodes: 1, faults: [] }, async (cluster) => {
    const cache = await connect({ at: cluster.url, failFast: true, log: () => {} })
    const options: LeaseWaitOptions = { maxWait: "2s" }
    const held = await cache.lease.acquire("report", options)
    await assert.rejects(cache.lease.hold("report", () => {}, options), hasTimedOut)
    await held.release()

    await cluster.crash("n1")
    await assert.rejects(cache.get("tea", { timeout: "1s" }), hasTimedOut)
    await cluster.sleep(10_000)
    await assert.rejects(cache.get("tea"), { code: "Unavailable", message: /failFast/ })
  })
}
