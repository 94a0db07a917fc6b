/** An application with Effect 4. Its bug: it repeats a write whose outcome is unknown. */
import { Effect, Option, Random, Result, Schedule } from "effect"
import assert from "node:assert/strict"
import { RaftCache } from "raftcache"
import { ClusterTest } from "raftcache/testing"

const payOnce = (id) =>
  RaftCache.transaction((tx) => {
    if (Option.isSome(tx.get(id))) return Result.succeed(false)
    tx.set(id, "1")
    tx.set("paid", String(Number(Option.getOrElse(tx.get("paid"), () => 0)) + 1))
    return Result.succeed(true)
  })

const pay = (isMended, id) =>
  (isMended ? payOnce(id) : RaftCache.RaftCache.use((cache) => cache.increment("paid"))).pipe(
    Effect.timeout("200 millis"),
    Effect.retry(Schedule.jittered(Schedule.spaced(50)))
  )

const payments = (isMended) =>
  Effect.gen(function*() {
    const payAll = (name) =>
      Effect.gen(function*() {
        for (let at = 0; at < 15; at++) {
          yield* Effect.sleep(yield* Random.nextIntBetween(0, 400, { halfOpen: true }))
          yield* pay(isMended, `${name}/${at}`)
        }
      })
    const inEach = (name) => ClusterTest.on(name, payAll(name))
    yield* Effect.forEach(["c1", "c2"], inEach, { concurrency: 2 })
    yield* ClusterTest.heal
    const paid = yield* ClusterTest.on("c1", RaftCache.RaftCache.use((it) => it.get("paid")))
    assert.equal(paid.value, "30")
  })

export const run = (isMended, options) =>
  ClusterTest.run({ faults: true, ...options }, payments(isMended))
