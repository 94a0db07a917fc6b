/** `raftcache/testing`, and the state machines of Effect. */
import {
  Cause,
  Clock,
  Data,
  Deferred,
  Duration,
  Effect,
  Exit,
  Fiber,
  Layer,
  Option,
  Random,
  Schema
} from "effect"
import { TestClock } from "effect/testing"
import { watch } from "node:fs"
import { mkdir, readFile } from "node:fs/promises"
import { describe, expect, it, vi } from "vitest"
import { RaftCache, StateMachine } from "../../src/index.ts"
import { ClusterTest } from "../../src/testing/effect/index.ts"

const visit = RaftCache.RaftCache.use((cache) => cache.increment("visits"))

class Failure extends Data.TaggedError("Failure")<{ readonly message: string }> {}

const PEERS = "n1=10.0.0.1:7101,n2=10.0.0.2:7101,n3=10.0.0.3:7101"

const failover = Effect.gen(function*() {
  yield* ClusterTest.on("c1", visit)
  yield* ClusterTest.crash(yield* ClusterTest.leader)
  yield* Effect.sleep(yield* Random.nextIntBetween(0, 1_000))
  return [yield* ClusterTest.on(yield* ClusterTest.leader, visit), yield* Clock.currentTimeMillis]
})

/** Notes its start and its finalizer, which uses the cache. */
const noting = (seen: Array<string>) =>
  Layer.effectDiscard(Effect.acquireRelease(
    Effect.sync(() => seen.push("start")),
    () => Effect.map(Effect.orDie(visit), (count) => seen.push(`end ${count}`))
  ))

describe("run", () => {
  it("repeats a seed, and prints nothing", async () => {
    const log = vi.spyOn(console, "log")
    const own = Effect.provide(visit, RaftCache.layerClient("cache:6379"))
    const test = Effect.tap(failover, ClusterTest.on("web", own))
    const one = await ClusterTest.run({ seed: 7, twice: true }, test)
    expect(one[0]).toBe(2)
    expect(await ClusterTest.run({ seed: 7 }, test)).toEqual(one)
    expect(log.mock.calls).toEqual([])
    log.mockRestore()
  })

  it("fails with the error of the test and its seed", () =>
    expect(ClusterTest.run({ seeds: [3, 4] }, Effect.fail(new Failure({ message: "no" }))))
      .rejects.toThrow(/^no\n\nSeed 3/))

  it("runs the application in each client, and fails if that fails", async () => {
    const seen: Array<string> = []
    const test = Effect.andThen(Effect.sleep(100), ClusterTest.restart("c2"))
    await ClusterTest.run(
      { clients: 2, application: noting(seen) },
      Effect.delay(test, 0).pipe(
        Effect.andThen(Effect.sleep(100))
      )
    )
    expect(seen).toEqual(["start", "start", "end 1", "start"])
    const application = Layer.effectDiscard(Effect.fail(new Failure({ message: "broken" })))
    await expect(ClusterTest.run({ application }, Effect.never)).rejects.toThrow(/^broken/)
  })

  it("gives a node without a majority its errors", () =>
    ClusterTest.run(
      {},
      Effect.gen(function*() {
        yield* ClusterTest.partition("n1")
        yield* ClusterTest.restart("n1")
        expect((yield* Effect.flip(ClusterTest.on("n1", visit)))._tag).toBe("Unavailable")
      })
    ))

  it("applies the timeouts of the application's own layer", () =>
    ClusterTest.run(
      { twice: true },
      Effect.gen(function*() {
        const layer = RaftCache.layer({ id: "n1", peers: PEERS, data: "d", requestTimeout: "9s" })
        const cut = Effect.andThen(ClusterTest.partition("n1"), Effect.timed(Effect.flip(visit)))
        const [time] = yield* ClusterTest.on("n1", Effect.provide(cut, layer, { local: true }))
        expect(Duration.toSeconds(time)).toBeCloseTo(9, 0)
        yield* ClusterTest.heal
        expect(yield* ClusterTest.on("n1", visit)).toBeGreaterThan(0)
      })
    ))

  it("reports a service that exits at each start", async () => {
    const broken = (): never => (console.error("PORT is not set"), process.exit(3))
    const test = Effect.andThen(ClusterTest.launch("web", broken), ClusterTest.listening("web"))
    await expect(ClusterTest.run({ nodes: 1 }, test)).rejects.toThrow(
      /web exits with 3 at its start.*\nIts last output:\n.*PORT is not set/
    )
  })

  it("reads and writes files, and watches them only by real", async () => {
    const read = Effect.promise(() => readFile(import.meta.filename, "utf8"))
    const write = Effect.promise(() => mkdir(import.meta.dirname, { recursive: true }))
    expect(await ClusterTest.run({}, read)).toContain("this very text")
    const watching = Effect.sync(() => watch(import.meta.dirname).close())
    await ClusterTest.run({}, Effect.andThen(write, ClusterTest.real(watching)))
    await expect(ClusterTest.run({}, watching)).rejects.toThrow(/a file.*ClusterTest.medium.test/)
  })
})

describe.each(["n1", "c1"])("a program on %s", (name) => {
  it("is launched again after a crash without finalizers, and after a stop with them", () =>
    ClusterTest.run(
      { clients: 1 },
      Effect.gen(function*() {
        const seen: Array<string> = []
        const fiber = yield* Effect.forkChild(ClusterTest.launch(name, noting(seen)))
        yield* Effect.delay(ClusterTest.crash(name), 100)
        yield* ClusterTest.restart(name)
        yield* Effect.delay(ClusterTest.restart(name), 1_000)
        yield* Effect.delay(Fiber.interrupt(fiber), 1_000)
        expect(seen).toEqual(["start", "start", "end 1", "start", "end 2"])
        yield* Effect.andThen(ClusterTest.restart(name), Effect.sleep(1_000))
        expect(seen).toHaveLength(5)
      })
    ))

  it.each(["crash", "stop"] as const)(
    "fails with ProcessEnded at a %s",
    (fault) =>
      ClusterTest.run(
        {},
        Effect.gen(function*() {
          const fiber = yield* Effect.forkChild(ClusterTest.on(name, Effect.never))
          yield* Effect.delay((fault === "crash" ? ClusterTest.crash : ClusterTest.stop)(name), 100)
          expect(yield* Effect.flip(Fiber.join(fiber))).toBeInstanceOf(ClusterTest.ProcessEnded)
        })
      )
  )

  it("is interrupted with its caller, which waits for its finalizers", () =>
    ClusterTest.run(
      {},
      Effect.gen(function*() {
        const seen: Array<string> = []
        yield* Effect.timeoutOption(ClusterTest.on(name, Layer.launch(noting(seen))), 100)
        expect(seen).toEqual(["start", "end 1"])
        yield* ClusterTest.crash(name)
        expect(yield* Effect.timeoutOption(ClusterTest.on(name, visit), 100)).toEqual(Option.none())
      })
    ))
})

describe("layer", () => {
  const exitOf = <A, E>(test: Effect.Effect<A, E, ClusterTest.ClusterTest>, seed = 7) =>
    test.pipe(
      Effect.provide(
        Layer.provide(ClusterTest.layer({ seed, timeLimit: "5s" }), TestClock.layer())
      ),
      Effect.runPromiseExit
    )
  const textOf = (exit: Exit.Exit<unknown, unknown>) =>
    Exit.isFailure(exit) ? Cause.pretty(exit.cause) : "it has passed"

  it("gives the run of its seed, also under a TestClock", async () => {
    expect(await exitOf(failover)).toEqual(
      Exit.succeed(await ClusterTest.run({ seed: 7 }, failover))
    )
  })

  it("keeps the test in its own process, whoever wakes it", async () => {
    const test = Effect.gen(function*() {
      const ready = yield* Deferred.make<void>()
      yield* Effect.forkChild(ClusterTest.on("c1", Deferred.succeed(ready, undefined)))
      yield* Deferred.await(ready)
      yield* ClusterTest.crash("c1")
    })
    expect(textOf(await exitOf(test))).toBe("it has passed")
  })

  it("prints the seed of a test that fails, and fails one that hangs", async () => {
    const printed = vi.spyOn(console, "error").mockImplementation(() => {})
    expect(textOf(await exitOf(TestClock.adjust(1)))).toContain("has no TestClock")
    expect(String(printed.mock.calls)).toContain("Seed 7")
    printed.mockRestore()
    expect(textOf(await exitOf(ClusterTest.on("n1", Effect.never)))).toContain("has not ended")
    expect(textOf(await exitOf(Effect.exit(Effect.sleep("1 hour"))))).toContain("has not ended")
    expect(textOf(await exitOf(Effect.void, 0.5))).toContain("not a whole number")
  })
})

it("failing makes the requests of an effect fail", async () => {
  const failed = Effect.flip(visit.pipe(ClusterTest.failing("UnknownOutcome", { applied: true })))
  const test = Effect.provide(Effect.all([failed, visit]), RaftCache.layerMemory)
  expect(await Effect.runPromise(test)).toMatchObject([{ _tag: "UnknownOutcome" }, 2])
})

describe("a state machine", () => {
  const definition = {
    name: "counter",
    command: Schema.Struct({ add: Schema.BigInt }),
    initial: { count: 0n },
    part: Schema.BigInt,
    snapshot: ({ count }: { count: bigint }) => [count],
    restore: ([count = 0n]: Iterable<bigint>) => ({ count })
  } as const
  const Counter = StateMachine.make({
    ...definition,
    initial: { count: 0n as bigint },
    apply: ({ count }, { add }) => [{ count: count + add }, count + add]
  })
  const add = Counter.submit({ add: 2n })

  it("runs in memory", async () => {
    const test = Effect.all([add, Counter.read(({ count }) => count), Counter.status])
    expect(await Effect.runPromise(Effect.provide(test, StateMachine.layerMemory(Counter))))
      .toMatchObject([2n, 2n, { id: "n1" }])
  })

  it("runs in a cluster test, also from its own layer, and has timeouts", () =>
    ClusterTest.run(
      { machine: Counter, twice: true },
      Effect.gen(function*() {
        const layer = StateMachine.layer(Counter, { id: "n2", peers: PEERS, data: "d" })
        yield* ClusterTest.on("n1", add)
        yield* ClusterTest.partition("n1")
        expect(yield* ClusterTest.on("n2", Effect.provide(add, layer))).toBe(4n)
        const hasty = RaftCache.withRequestOptions({ timeout: 100 })(Counter.read((it) => it))
        const [time] = yield* Effect.timed(Effect.flip(ClusterTest.on("n1", hasty)))
        expect(Duration.toMillis(time)).toBeCloseTo(100, -1)
      })
    ))

  it("whose apply changes its state fails a cluster test and checkMachine", async () => {
    const Impure = StateMachine.make({
      ...definition,
      initial: { count: 0n as bigint },
      apply: (state, { add }) => [state, state.count += add]
    })
    const test = ClusterTest.on("n1", Impure.submit({ add: 1n }))
    await expect(ClusterTest.run({ machine: Impure }, test)).rejects.toThrow("changes the state")
    const options = { seeds: 2, command: () => ({ add: 1n }), invariants: {}, shrinkRuns: 0 }
    expect(() => ClusterTest.checkMachine(Impure, options)).toThrow("changes the state")
    expect(ClusterTest.checkMachine(Counter, options).seeds).toBe(2)
  })
})

it("an entry file runs as a service", async () => {
  const file = new URL("Greeter.mjs", import.meta.url)
  const web = await ClusterTest.entry(file, { env: { PORT: "3000" } })
  const test = ClusterTest.launch("web", web).pipe(
    Effect.andThen(ClusterTest.listening("web", 3000)),
    Effect.flatMap((url) => Effect.promise(async () => (await fetch(url)).text()))
  )
  expect(await ClusterTest.run({ nodes: 1, shrinkRuns: 1 }, test)).toBe("web")
})
