import { Cause, Context, Effect, Exit, Layer, References, Scope, Stream } from "effect"
import { assert, expect, it, onTestFinished } from "vitest"
import { Keys, Lease, Messages, RaftCache, RedisServer } from "../../../src/index.ts"
import * as EphemeralStorage from "../../../src/node/log/EphemeralStorage.ts"
import { Storage, StorageError } from "../../../src/service/Storage.ts"
import type { Api, NodeOptions, Work } from "../../entrypoints/Lifetimes.ts"
import { AFTER_FAILURE, beginAll, specify, TTL_MILLIS as ttl } from "../../entrypoints/Lifetimes.ts"
import { freePort } from "../../live/tcp/RawPeer.ts"

/** An interruption tells the work to end, and waits for it. */
const effectOf = (work: Work) =>
  Effect.callback<string>((resume, signal) => {
    const ended = work(signal).then((value) => resume(Effect.succeed(value)))
    return Effect.promise(() => ended)
  })

const layerOf = ({ redis, ...options }: NodeOptions) =>
  Layer.provideMerge(
    RedisServer.layer({ host: "127.0.0.1", port: redis?.port ?? 0 }),
    RaftCache.layer(options)
  ).pipe(Layer.provide(Layer.succeed(References.MinimumLogLevel, "None")), Layer.orDie)

const open = async (layer: Layer.Layer<RaftCache.RaftCache>): Promise<Api> => {
  const scope = Effect.runSync(Scope.make())
  const runtime = await Effect.runPromise(Layer.buildWithScope(layer, scope))
  const run = async <A, E>(
    effect: Effect.Effect<A, E, RaftCache.RaftCache | Scope.Scope>,
    signal?: AbortSignal
  ): Promise<A> => {
    const exit = await Effect.runPromiseExitWith(runtime)(
      Effect.scoped(effect),
      signal && { signal }
    )
    return Exit.match(exit, {
      onSuccess: (value) => value,
      onFailure: (cause) => {
        throw Cause.squash(cause)
      }
    })
  }
  const cache = await run(RaftCache.RaftCache)
  return {
    close: () => Effect.runPromise(Scope.close(scope, Exit.void)),
    stopped: () =>
      run(Effect.catchCause(
        cache.stopped,
        (cause) => Cause.hasInterruptsOnly(cause) ? Effect.void : Effect.failCause(cause)
      )),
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
}

specify((options) => open(options === undefined ? RaftCache.layerMemory : layerOf(options)))

it("when the disk of a node fails, everything that it has begun fails", async () => {
  const failure = new StorageError({ reason: "Failed", message: "the disk is broken" })
  let isBroken = false
  const storage = Layer.flatMap(EphemeralStorage.layer("n1"), (context) => {
    const sound = Context.get(context, Storage)
    return Layer.succeed(Storage, {
      ...sound,
      persist: (writes, done) => isBroken ? done(Exit.fail(failure)) : sound.persist(writes, done)
    })
  })
  const peers = `n1=127.0.0.1:${await Effect.runPromise(freePort)}`
  const api = await open(
    Layer.orDie(RaftCache.layer({ id: "n1", peers, data: "unused" }, { storage: () => storage }))
  )
  onTestFinished(api.close)
  const outcomes = await beginAll(api)
  let loop: Promise<unknown> | undefined
  await new Promise((synced) => loop = api.changes(synced))
  isBroken = true
  await Promise.all([
    expect(api.set("other", "")).rejects.toMatchObject({ _tag: "UnknownOutcome" }),
    expect(loop).rejects.toThrow("this node has stopped: the disk is broken")
  ])
  assert.deepStrictEqual(await outcomes(), AFTER_FAILURE)
})
