import { Cause, Deferred, Effect, Exit, Fiber, Layer, Logger, Scope, Stream } from "effect"
import { assert, it } from "vitest"
import { Keys, Lease, Messages, RaftCache } from "../../src/index.ts"
import type { Work } from "../entrypoints/Lifetimes.ts"
import { specify, TTL_MILLIS as ttl } from "../entrypoints/Lifetimes.ts"

/** An interruption tells the work to end, and waits for it. */
const effectOf = (work: Work) =>
  Effect.callback<string>((resume, signal) => {
    const ended = work(signal).then((value) => resume(Effect.succeed(value)))
    return Effect.promise(() => ended)
  })

specify(async (options) => {
  const scope = Effect.runSync(Scope.make())
  const layer = options === undefined
    ? RaftCache.layerMemory
    : Layer.provide(RaftCache.layer(options), Logger.layer([]))
  const context = await Effect.runPromise(Layer.buildWithScope(layer, scope))
  const run = <A, E>(
    effect: Effect.Effect<A, E, RaftCache.RaftCache | Scope.Scope>,
    signal?: AbortSignal
  ): Promise<A> => Effect.runPromiseWith(context)(Effect.scoped(effect), { signal })
  const cache = await run(RaftCache.RaftCache)
  return {
    close: () => Effect.runPromise(Scope.close(scope, Exit.void)),
    stopped: () =>
      run(Effect.catchCauseIf(cache.stopped, Cause.hasInterruptsOnly, () => Effect.void)),
    set: (key, value) => run(cache.set(key, value)),
    changes: (see, signal) =>
      run(
        Stream.runForEach(
          Keys.changes(""),
          (change) => Effect.sync(() => see("key" in change ? change.key : change._tag))
        ),
        signal
      ),
    messages: (begun, signal) =>
      run(
        Messages.channel("news").subscribe.pipe(
          Effect.tap(Effect.sync(begun)),
          Effect.flatMap(Stream.runDrain)
        ),
        signal
      ),
    hold: (name, work, signal, own = ttl) =>
      run(Lease.hold(name, () => effectOf(work), { ttl: own }), signal),
    singleton: (name, work, signal) =>
      run(Lease.singleton(name, () => effectOf(work), { ttl }), signal),
    acquire: (name, signal) => run(Lease.acquire(name, { ttl }), signal),
    holders: (name) => run(Lease.holders(name)),
    getOrSet: (key, make, signal) =>
      run(RaftCache.getOrSet(key, effectOf(make), { ttl, maxWait: ttl }), signal)
  }
})

const inMemory = <A, E>(program: Effect.Effect<A, E, RaftCache.RaftCache>) =>
  Effect.runPromise(Effect.provide(program, RaftCache.layerMemory))

it("the loser of a race for two leases keeps none, although both were granted", () =>
  inMemory(Effect.gen(function*() {
    yield* Effect.scoped(Lease.acquire("first"))
    yield* Effect.scoped(Effect.race(Lease.acquire("a"), Lease.acquire("b")))
    assert.deepStrictEqual(yield* Effect.forEach(["a", "b"], Lease.holders), [[], []])
  })))

it("an interruption of getOrSet waits for the finalizers of its computation", () =>
  inMemory(Effect.gen(function*() {
    const cache = yield* RaftCache.RaftCache
    const begun = yield* Deferred.make<void>()
    let isFinalized = false
    const make = Effect.andThen(Deferred.succeed(begun, undefined), Effect.never).pipe(
      Effect.ensuring(Effect.map(Effect.orDie(cache.set("other", "")), () => isFinalized = true))
    )
    const caller = yield* Effect.forkChild(RaftCache.getOrSet("key", make, { ttl }))
    yield* Deferred.await(begun)
    yield* Fiber.interrupt(caller)
    assert.isTrue(isFinalized)
  })))
