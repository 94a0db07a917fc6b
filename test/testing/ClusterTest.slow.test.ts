import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Layer, Option, Ref, Schedule, Stream } from "effect"
import { randomFillSync } from "node:crypto"

import { vi } from "vitest"
import * as Lease from "../../src/cache/locks/Lease.ts"
import * as Messages from "../../src/cache/messages/Messages.ts"
import * as RaftCache from "../../src/cache/RaftCache.ts"
import * as ClusterTest from "../../src/testing/effect/ClusterTest.ts"

/** Programs of an application, which know nothing of simulations. */
const count = Effect.gen(function*() {
  const cache = yield* RaftCache.RaftCache
  const entry = yield* cache.getEntry("n")
  const { revision, value } = Option.getOrElse(entry, () => ({ revision: 0, value: undefined }))
  const next = Number(new TextDecoder().decode(value)) + 1
  const { succeeded } = yield* cache.compareAndSet("n", revision, String(next))
  return succeeded ? next : yield* Effect.fail("Conflict")
}).pipe(Effect.retry(Schedule.spaced("10 millis")), Effect.delay("1 second"))

const increment = (key: string) =>
  Effect.flatMap(RaftCache.RaftCache, (cache) => cache.increment(key))

const get = (key: string) => Effect.flatMap(RaftCache.RaftCache, (cache) => cache.get(key))

const set = (key: string, value: string) =>
  Effect.flatMap(RaftCache.RaftCache, (cache) => cache.set(key, value))

/** Everything that has happened in the cluster so far, as a hash. */
const traceHash = Effect.map(
  ClusterTest.ClusterTest,
  ({ digest }) => digest()
)

/** The message with which a test fails. */
const failureOf = async <A, E>(
  test: Effect.Effect<A, E, ClusterTest.ClusterTest>,
  options: ClusterTest.RunOptions = {}
): Promise<string> => {
  const error = await ClusterTest.run(options, test).then(
    () => assert.fail("the test has passed"),
    (error: Error) => error
  )
  return error.message
}

const loseLeader = Effect.gen(function*() {
  const leader = yield* ClusterTest.leader
  const other = leader === "n1" ? "n2" : "n1"
  const counting = yield* Effect.forkChild(ClusterTest.on(other, Effect.replicateEffect(count, 5)))
  const dying = yield* Effect.forkChild(Effect.flip(ClusterTest.on(leader, Effect.never)))
  yield* Effect.sleep("2 seconds")
  yield* ClusterTest.crash(leader)
  const next = yield* ClusterTest.leader
  assert.notStrictEqual(next, leader)
  assert.deepStrictEqual(yield* Fiber.join(dying), new ClusterTest.ProcessEnded({ node: leader }))
  return [yield* Fiber.join(counting), yield* traceHash]
})

describe("a program on a simulated cluster", () => {
  it("outlives the loss of the leader, and runs in the same way with the same seed", async () => {
    const [counted, hash] = await ClusterTest.run({ seed: 7 }, loseLeader)
    assert.deepStrictEqual(counted, [1, 2, 3, 4, 5])
    assert.deepStrictEqual(await ClusterTest.run({ seed: 7 }, loseLeader), [counted!, hash!])
    assert.notStrictEqual((await ClusterTest.run({ seed: 8 }, loseLeader))[1], hash)
  })

  it("sees its node's clock and the seed's random numbers, however it asks for them", async () => {
    const look = Effect.gen(function*() {
      yield* Effect.sleep("1 minute")
      const millis = yield* Clock.currentTimeMillis
      assert.deepStrictEqual([Date.now(), new Date().getTime()], [millis, millis])
      assert.closeTo(performance.now(), 60_000, 1_000)
      return [Math.random(), crypto.randomUUID(), ...crypto.getRandomValues(new Uint8Array(4))]
    })
    const test = ClusterTest.on("n1", look)
    const options = { nodes: 1, seed: 3 }
    const drawn = await ClusterTest.run(options, test)
    assert.deepStrictEqual(await ClusterTest.run(options, test), drawn)
    assert.notDeepEqual(await ClusterTest.run({ ...options, seed: 4 }, test), drawn)
  })

  it("gets random bytes only in the part of a buffer that it names", async () => {
    const draw = Effect.sync(() => {
      const words = new Uint16Array(12)
      randomFillSync(words, 2, 4)
      randomFillSync(words.buffer as never, 20)
      return [...words]
    })
    const drawn = await ClusterTest.run({ nodes: 1, seed: 3 }, ClusterTest.on("n1", draw))
    assert.strictEqual(drawn.map((each) => each === 0 ? "-" : "x").join(""), "--xxxx----xx")
  })

  it("receives messages and sees keys expire", () =>
    ClusterTest.run(
      {},
      Effect.gen(function*() {
        const news = Messages.channel("news")
        const texts = yield* Ref.make<ReadonlyArray<string>>([])
        const receive = Effect.scoped(Effect.gen(function*() {
          const incoming = yield* news.subscribe
          yield* Stream.runForEach(incoming, (text) => Ref.update(texts, (all) => [...all, text]))
        }))
        yield* Effect.forkChild(ClusterTest.on("n1", receive))
        yield* Effect.sleep("1 second")
        yield* ClusterTest.on("n2", news.publish("hello"))
        yield* ClusterTest.on("n3", RaftCache.setMany([["a", "1", { ttl: "1 minute" }]]))
        yield* Effect.sleep("59 seconds")
        assert.deepStrictEqual(yield* Ref.get(texts), ["hello"])
        assert.deepStrictEqual(yield* ClusterTest.on("n1", get("a")), Option.some("1"))
        yield* Effect.sleep("2 seconds")
        assert.deepStrictEqual(yield* ClusterTest.on("n1", get("a")), Option.none())
      })
    ))
})

describe("a test", () => {
  it.each(["partition", "crash"] as const)(
    "has all commands if it begins with a %s",
    (fault) =>
      ClusterTest.run(
        { seeds: 5 },
        Effect.gen(function*() {
          yield* fault === "crash" ? ClusterTest.crash("n3") : ClusterTest.partition("n3")
          yield* ClusterTest.on(yield* ClusterTest.leader, Lease.hold("job", () => Effect.void))
        })
      )
  )

  it("cuts nodes off and heals the cluster", () =>
    ClusterTest.run(
      {},
      Effect.gen(function*() {
        const leader = yield* ClusterTest.leader
        yield* ClusterTest.partition(leader)
        const isolated = yield* Effect.forkChild(Effect.flip(ClusterTest.on(leader, set("a", "1"))))
        yield* ClusterTest.on(yield* ClusterTest.leader, set("a", "2"))
        assert.strictEqual((yield* Fiber.join(isolated))._tag, "UnknownOutcome")
        yield* ClusterTest.heal
        assert.deepStrictEqual(yield* ClusterTest.on(leader, get("a")), Option.some("2"))
      })
    ))

  it("stops a process, whose finalizers run, and crashes it, when they do not", () =>
    ClusterTest.run(
      {},
      Effect.gen(function*() {
        const ended = yield* Ref.make(0)
        const program = Effect.ensuring(Effect.never, Ref.update(ended, (count) => count + 1))
        for (const [end, finalized] of [[ClusterTest.crash, 0], [ClusterTest.stop, 1]] as const) {
          const running = yield* Effect.forkChild(Effect.flip(ClusterTest.on("n2", program)))
          yield* Effect.sleep("1 second")
          yield* end("n2")
          assert.strictEqual((yield* Fiber.join(running))._tag, "ProcessEnded")
          assert.strictEqual(yield* Ref.get(ended), finalized)
          yield* ClusterTest.restart("n2")
        }
      })
    ))

  it("pauses a process", () =>
    ClusterTest.run(
      {},
      Effect.gen(function*() {
        yield* ClusterTest.on("n1", increment("n"))
        yield* ClusterTest.pause("n1", "10 seconds")
        const before = yield* Clock.currentTimeMillis
        yield* ClusterTest.on("n1", increment("n"))
        assert.isAtLeast((yield* Clock.currentTimeMillis) - before, 10_000)
      })
    ))

  it("launches a layer, which runs again when its process has restarted", () =>
    ClusterTest.run(
      {},
      Effect.gen(function*() {
        yield* Effect.forkChild(ClusterTest.launch("n1", Layer.effectDiscard(increment("starts"))))
        yield* Effect.sleep("1 second")
        yield* ClusterTest.restart("n1")
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual(yield* ClusterTest.on("n2", get("starts")), Option.some("2"))
      })
    ))

  it("is told if it names a node that does not exist", async () => {
    assert.include(await failureOf(ClusterTest.crash("n4")), "there is no machine n4")
  })
})

describe("the application of a test", () => {
  it("runs in every process", () =>
    ClusterTest.run(
      { application: Layer.effectDiscard(increment("starts")) },
      Effect.gen(function*() {
        yield* Effect.sleep("1 second")
        yield* ClusterTest.restart("n3")
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual(yield* ClusterTest.on("n1", get("starts")), Option.some("4"))
      })
    ))

  it("fails the test if it fails", async () => {
    const application = Layer.effectDiscard(Effect.fail("no database"))
    const message = await failureOf(Effect.sleep("1 minute"), { application })
    assert.match(message, /^no database\n/)
  })
})

describe("a test that fails", () => {
  const failing = Effect.gen(function*() {
    const { seed } = yield* ClusterTest.ClusterTest
    yield* ClusterTest.on("n1", set("color", "red"))
    yield* ClusterTest.crash("n2")
    if (seed === 3) return yield* Effect.fail("the third")
    return seed
  })

  it("reports the seed, the command that repeats it, and what has happened", async () => {
    const message = await failureOf(failing, { seeds: 5 })
    assert.match(message, /^the third\n/)
    assert.include(message, "RAFTCACHE_SEED=3 npx vitest run test/testing/ClusterTest.slow.test.ts")
    assert.match(message, /n1 answers n1: OK\n(.*\n)*.*n2 loses power/)
  })

  it("is run with one seed only if that is set in the environment", async () => {
    vi.stubEnv("RAFTCACHE_SEED", "3")
    assert.match(await failureOf(failing, { seeds: 2 }), /^the third\n/)
    vi.unstubAllEnvs()
    assert.strictEqual(await ClusterTest.run({ seeds: 2 }, failing), 2)
  })

  it("says so if it depends on an earlier run", async () => {
    let runs = 0
    const test = Effect.andThen(
      Effect.suspend(() => Effect.sleep(`${++runs} seconds`)),
      Effect.fail("no")
    )
    assert.include(await failureOf(test, { twice: true }), "the same seed led to a different run")
  })

  it("names what it waits for if that will not happen", async () => {
    const test = Effect.andThen(ClusterTest.crash("n1"), ClusterTest.on("n1", get("a")))
    assert.match(await failureOf(test), /the test is stuck: [^]* n1 is down/)
  })

  it("ends after its time limit", async () => {
    const message = await failureOf(Effect.forever(Effect.sleep("1 second")), {
      timeLimit: "5 seconds"
    })
    assert.include(message, "the test has not ended after 5 simulated seconds")
  })
})

describe("faults of the seed", () => {
  it("disturb an application until `heal`, and lose nothing that was acknowledged", () =>
    ClusterTest.run(
      { seeds: 3, faults: true },
      Effect.gen(function*() {
        const acknowledged = yield* Ref.make(0)
        const work = Effect.andThen(increment("n"), Ref.update(acknowledged, (count) => count + 1))
        const client = (node: string) =>
          Effect.ignore(ClusterTest.on(node, Effect.delay(work, "100 millis")))
        const clients = ["n1", "n2", "n3"].map((node) => Effect.forever(client(node)))
        yield* Effect.timeoutOption(Effect.all(clients, { concurrency: 3 }), "10 seconds")
        yield* ClusterTest.heal
        const counted = Number(Option.getOrThrow(yield* ClusterTest.on("n1", get("n"))))
        assert.isAtLeast(counted, yield* Ref.get(acknowledged))
        assert.isAtLeast(counted, 50)
      })
    ))
})

it.effect("a test of @effect/vitest runs on the simulated clock of its layer", () =>
  Effect.gen(function*() {
    const before = yield* Clock.currentTimeMillis
    yield* ClusterTest.on("n1", count)
    yield* Effect.sleep("1 minute")
    assert.isAtLeast((yield* Clock.currentTimeMillis) - before, 61_000)
    assert.deepStrictEqual(yield* ClusterTest.on("n2", get("n")), Option.some("1"))
  }).pipe(Effect.provide(ClusterTest.layer())))

describe("requests that are made to fail", () => {
  const outcome = (error: "Unavailable" | "UnknownOutcome", applied: boolean) =>
    Effect.gen(function*() {
      const result = yield* Effect.result(increment("n")).pipe(
        ClusterTest.failing(error, { applied })
      )
      return [result._tag === "Failure" && result.failure._tag, Option.getOrNull(yield* get("n"))]
    }).pipe(Effect.provide(RaftCache.layerMemory))

  it.effect("have the error that is asked for, and take effect only if they should", () =>
    Effect.gen(function*() {
      assert.deepStrictEqual(yield* outcome("Unavailable", false), ["Unavailable", null])
      assert.deepStrictEqual(yield* outcome("UnknownOutcome", false), ["UnknownOutcome", null])
      assert.deepStrictEqual(yield* outcome("UnknownOutcome", true), ["UnknownOutcome", "1"])
    }))
})
