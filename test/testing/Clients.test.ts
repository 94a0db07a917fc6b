import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import * as RaftCache from "../../src/cache/RaftCache.ts"
import * as ClusterTest from "../../src/testing/effect/ClusterTest.ts"

const increment = Effect.flatMap(RaftCache.RaftCache, (cache) => cache.increment("n"))

describe("an application that runs as a client", () => {
  it("counts exactly while each node crashes in turn", () =>
    ClusterTest.run(
      { clients: 1 },
      Effect.gen(function*() {
        const counting = Effect.replicateEffect(Effect.delay(increment, "100 millis"), 60)
        const counted = yield* Effect.forkChild(ClusterTest.on("c1", counting))
        for (const node of (yield* ClusterTest.ClusterTest).nodes) {
          yield* ClusterTest.crash(node)
          yield* Effect.sleep("2 seconds")
          yield* ClusterTest.restart(node)
        }
        assert.deepStrictEqual(
          yield* Fiber.join(counted),
          Array.from({ length: 60 }, (_, at) => at + 1)
        )
      })
    ))

  it("is refused while it is cut off, and is served again after `heal`", () =>
    ClusterTest.run(
      { clients: 2 },
      Effect.gen(function*() {
        yield* ClusterTest.partition("c1")
        const error = yield* Effect.flip(ClusterTest.on("c1", increment))
        assert.strictEqual(error._tag, "Unavailable")
        assert.strictEqual(yield* ClusterTest.on("c2", increment), 1)
        yield* ClusterTest.heal
        assert.strictEqual(yield* ClusterTest.on("c1", increment), 2)
      })
    ))

  it("runs on the clients only, again after a restart, and its finalizers only on `stop`", () => {
    const application = Layer.effectDiscard(
      Effect.acquireRelease(increment, () => Effect.orDie(increment))
    )
    const settled = Effect.delay(ClusterTest.on("n1", increment), "1 second")
    return ClusterTest.run(
      { clients: 1, application },
      Effect.gen(function*() {
        assert.deepStrictEqual((yield* ClusterTest.ClusterTest).clients, ["c1"])
        assert.strictEqual(yield* settled, 2)
        yield* ClusterTest.crash("c1")
        yield* ClusterTest.restart("c1")
        assert.strictEqual(yield* settled, 4)
        yield* ClusterTest.stop("c1")
        assert.strictEqual(yield* settled, 6)
      })
    )
  })

  it("has its requests and their replies in the description of a failure", async () => {
    const test = Effect.andThen(ClusterTest.on("c2", increment), Effect.fail("wrong"))
    const error = await ClusterTest.run({ clients: 2 }, test).catch((error) => error)
    assert.match(error.message, /c2 asks n\d: .*incrby n 1$/m)
    assert.match(error.message, /n\d answers c2: 1$/m)
  })

  it("refuses a number of clients that makes no sense", async () => {
    const error = await ClusterTest.run({ clients: -1 }, Effect.void).catch((error) => error)
    assert.strictEqual(error.message, "a test can have 0 to 1000 clients, not -1")
  })
})
