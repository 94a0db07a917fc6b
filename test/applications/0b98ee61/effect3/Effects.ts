/** Uses `layerClient` and `cached` of `raftcache`. */
import { Context, Data, Duration, Effect, Redacted, Schema } from "effect"
import assert from "node:assert/strict"
import { RaftCache } from "raftcache"

class NoUser extends Data.TaggedError("NoUser")<{ readonly id: number }> {}

class Names extends Context.Tag("Names")<Names, ReadonlyMap<number, string>>() {}

const users = RaftCache.cached({
  prefix: "user:",
  ttl: "5m",
  staleFor: Duration.hours(1),
  schema: Schema.Struct({ name: Schema.String }),
  load: (id: number) =>
    Effect.gen(function*() {
      const name = (yield* Names).get(id)
      return name === undefined ? yield* new NoUser({ id }) : { name }
    }),
  tags: (_, id) => [`team:${id}`],
  onError: (error) => Effect.die(error)
})

/** The error and the service of `load` are those of `get`. */
const nameOf = (
  id: number
): Effect.Effect<string, NoUser | RaftCache.WriteError, Names | RaftCache.RaftCache> =>
  Effect.map(users.get(id), ({ name }) => name)

const names = new Map<number, string>()

export const program = Effect.gen(function*() {
  names.set(1, "first").set(2, "other")
  assert.deepEqual(yield* users.getMany([1, 2]), [{ name: "first" }, { name: "other" }])
  assert.equal((yield* Effect.flip(nameOf(3)))._tag, "NoUser")
  names.set(1, "second")
  assert.equal(yield* nameOf(1), "first")
  yield* RaftCache.invalidateTags(["team:1"])
  assert.equal(yield* nameOf(1), "second")
  names.set(1, "third")
  yield* users.invalidate(1)
  assert.equal(yield* nameOf(1), "third")
  assert.equal(yield* RaftCache.command(["ZINCRBY", "scores", 2, "a"]), "2")
  assert.match(yield* RaftCache.metrics, /raftcache_cached_hits_total/)
}).pipe(Effect.provideService(Names, names))

export const layerOf = (at: string, password: string) =>
  RaftCache.layerClient({ at, password: Redacted.make(password), requestTimeout: "1m" })
