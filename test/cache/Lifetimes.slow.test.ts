import { Cause, Effect, Exit, Layer, Logger, LogLevel, Runtime, Scope, Stream } from "effect"
import { Keys, Lease, Messages, RaftCache, RedisServer } from "../../src/index.js"
import { specify, TTL_MILLIS as ttl } from "../entrances/Lifetimes.js"
import type { NodeOptions, Work } from "../entrances/Lifetimes.js"

/** An interruption tells the work to end, and waits for it. */
const effectOf = (work: Work) =>
  Effect.async<string>((resume, signal) => {
    const ended = work(signal).then((value) => resume(Effect.succeed(value)))
    return Effect.promise(() => ended)
  })

const layerOf = ({ redis, ...options }: NodeOptions) =>
  Layer.provideMerge(
    RedisServer.layer({ host: "127.0.0.1", port: redis?.port ?? 0 }),
    RaftCache.layer(options)
  ).pipe(Layer.provide(Logger.minimumLogLevel(LogLevel.None)), Layer.orDie)

specify(async (options) => {
  const scope = Effect.runSync(Scope.make())
  const layer: Layer.Layer<RaftCache.RaftCache> = options === undefined
    ? RaftCache.layerMemory
    : layerOf(options)
  const runtime = await Effect.runPromise(Scope.extend(Layer.toRuntime(layer), scope))
  const run = async <A, E>(
    effect: Effect.Effect<A, E, RaftCache.RaftCache | Scope.Scope>,
    signal?: AbortSignal
  ): Promise<A> => {
    const exit = await Runtime.runPromiseExit(runtime)(Effect.scoped(effect), signal && { signal })
    return Exit.getOrElse(exit, (cause) => {
      throw Cause.squash(cause)
    })
  }
  const cache = await run(RaftCache.RaftCache)
  return {
    close: () => Effect.runPromise(Scope.close(scope, Exit.void)),
    stopped: () =>
      run(Effect.catchAllCause(
        cache.stopped,
        (cause) => Cause.isInterruptedOnly(cause) ? Effect.void : Effect.failCause(cause)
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
        Messages.channel("news").subscribe.pipe(Effect.tap(begun), Effect.flatMap(Stream.runDrain)),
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
