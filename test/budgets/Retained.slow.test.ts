/** Counts all objects on the heap before and after a load. Each count takes a second or more. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Queue } from "effect"
import { queryObjects } from "node:v8"
import { connect } from "../../src/promise/index.ts"
import { range } from "../../src/sim/faults/SwarmFamily.ts"
import * as Handshake from "../../src/wire/Handshake.ts"
import { serve } from "../entrypoints/Connected.ts"
import * as RawPeer from "../live/tcp/RawPeer.ts"
import { RespClient } from "../process/RespClient.ts"
import { turn } from "../Turn.ts"
import { linked } from "./Link.ts"
import { LOADS } from "./Loads.ts"
import { MeteredCluster } from "./MeteredCluster.ts"

/** It has room for what the test runner, the engine and the tails of the logs keep. */
const BUDGET_OBJECTS = 1_000

const ROUNDS = 100
const BATCH = range(20)

/** Waits for a new task first, because the engine keeps objects that the current task has used. */
const countObjects = async (): Promise<number> => {
  await turn()
  return queryObjects(Object, { format: "count" })
}

const expectFewRetained = async (load: () => unknown, budget = BUDGET_OBJECTS) => {
  const before = await countObjects()
  await load()
  expect(await countObjects() - before).toBeLessThan(budget)
}

describe("a cluster retains few objects", () => {
  it.each(Object.entries(LOADS))("after %s", (_, load) => {
    const cluster = new MeteredCluster()
    return expectFewRetained(() => {
      load(cluster)
      cluster.run()
    })
  })
})

describe("the live layers retain few objects and timers", () => {
  it("after the requests and connections of Redis clients", async () => {
    const port = Number((await serve()).split(":")[1])
    const pipeline = BATCH.flatMap(() => [["SET", "k", "v"], ["GET", "k"]])
    const visit = async () => {
      const client = await RespClient.connect(port)
      expect(await client.sendAll(pipeline)).toContain("v")
      client.close()
    }
    await visit()
    await expectFewRetained(async () => {
      for (const _ of range(ROUNDS)) await visit()
    })
  })

  it("after the requests of connect", async ({ onTestFinished }) => {
    const cache = await connect({ at: await serve() })
    onTestFinished(() => cache.close())
    const use = () => Promise.all(BATCH.flatMap(() => [cache.set("k", "v"), cache.get("k")]))
    await use()
    // The count rises and falls by about one budget, whatever the number of requests.
    await expectFewRetained(async () => {
      for (const _ of range(4 * ROUNDS)) await use()
    }, 3 * BUDGET_OBJECTS)
  })

  it.live("after connections of a peer", () =>
    Effect.gen(function*() {
      const { node, port } = yield* linked
      const visit = Effect.scoped(Effect.gen(function*() {
        const peer = yield* RawPeer.dial(port)
        yield* RawPeer.introduce(peer, Handshake.hello(RawPeer.identity("n2"), "n1"))
        peer.socket.end()
        yield* peer.closed
        yield* Queue.clear(node.introduced)
      }))
      yield* visit
      const load = () => Effect.runPromise(Effect.repeat(visit, { times: ROUNDS }))
      yield* Effect.promise(() => expectFewRetained(load))
    }))
})
