/**
 * The two typed APIs behind one interface, for calls.mjs. The methods of `calls` return a promise
 * or an effect, and `loop` repeats one of them while `next` returns a number. With Effect, that
 * loop is one fiber.
 */

const promise = async (place, options) => {
  const library = await import("raftcache/promise")
  const cache = await library[place === "client" ? "connect" : "open"](options)
  const count = async (keys) => {
    let found = 0
    for await (const _ of keys) found++
    return found
  }
  return {
    cache,
    close: cache.close,
    status: cache.status,
    calls: {
      ...cache,
      rows: (prefix) => cache.collection(library.json(), { prefix }),
      counters: (prefix) => cache.collection(library.json(), { prefix }),
      cached: cache.cached,
      nested: ({ load, ...given }) =>
        cache.cached({ ...given, load: () => load().then(([row]) => row) }),
      channel: cache.messages.channel,
      hold: (name) => cache.lease.hold(name, () => {}),
      copy: (from, to) => cache.transaction((tx) => tx.set(to, tx.get(from)), { keys: [from] }),
      list: (prefix) => count(cache.keys.withPrefix(prefix))
    },
    loop: async (call, next) => {
      for (let nth = next(); nth !== undefined; nth = next()) await call(nth)
    }
  }
}

const withEffect = async (place, options) => {
  const { Effect, Layer, ManagedRuntime, Option, References, Result, Schema, Stream } =
    await import("effect")
  const quiet = Layer.succeed(References.MinimumLogLevel, "Warn")
  const { Keys, Lease, Messages, RaftCache } = await import("raftcache")
  const runtime = ManagedRuntime.make(
    Layer.provide(RaftCache[place === "client" ? "layerClient" : "layer"](options), quiet)
  )
  const service = await runtime.runPromise(Effect.gen(function*() {
    yield* Effect.retry(RaftCache.ready, { times: 10 })
    return yield* RaftCache.RaftCache
  }))
  const { Array: list, Boolean: boolean, Number: number, String: text, Struct: struct } = Schema
  const owner = struct({ id: number, mail: text })
  const Row = struct({
    id: number,
    name: text,
    price: number,
    tags: list(text),
    active: boolean,
    owner
  })
  const lifted = (load) => load && ((ids) => Effect.sync(() => load(ids)))
  return {
    close: () => runtime.dispose(),
    status: () => runtime.runPromise(service.status),
    calls: {
      ...RaftCache,
      ...service,
      rows: (prefix) => RaftCache.collection(list(Row), { prefix }),
      counters: (prefix) => RaftCache.collection(struct({ n: number }), { prefix }),
      cached: (given) =>
        RaftCache.cached({ ...given, load: lifted(given.load), loadMany: lifted(given.loadMany) }),
      nested: ({ load, ...given }) =>
        RaftCache.cached({ ...given, load: () => Effect.map(load(), ([row]) => row) }),
      channel: Messages.channel,
      hold: (name) => Lease.hold(name, () => Effect.void),
      copy: (from, to) =>
        RaftCache.transaction((tx) => Result.succeed(tx.set(to, Option.getOrThrow(tx.get(from)))), {
          keys: [from]
        }),
      list: (prefix) => Stream.runCount(Keys.withPrefix(prefix))
    },
    loop: (call, next) =>
      runtime.runPromise(Effect.gen(function*() {
        for (let nth = next(); nth !== undefined; nth = next()) yield* call(nth)
      }))
  }
}

export const open = { promise, effect: withEffect }
