/**
 * The two embedded APIs of the built package, behind one interface (EmbeddedMember.mjs).
 *
 * `repeat(operation, reads, next)` calls the operation with the key that `next` returns, and passes
 * each result to `next`, until that returns undefined. It waits for nothing else, and with Effect it
 * is one fiber.
 */
export const VALUE = "x".repeat(256)
const USER = { name: "Ann", age: 41, isAdmin: false }
const USERS = { prefix: "user:", ttl: "1 hour" }

const missed = () => {
  throw new Error("getOrSet has found no value")
}

const userSchema = {
  "~standard": {
    version: 1,
    vendor: "test",
    validate: ({ age, isAdmin, name }) =>
      typeof name === "string" && typeof age === "number" && typeof isAdmin === "boolean"
        ? { value: { name, age, isAdmin } }
        : { issues: [{ message: "not a user" }] }
  }
}

const promise = async (options) => {
  const cache = await (await import("raftcache/promise")).open(options)
  const users = cache.collection(userSchema, USERS)
  const operations = {
    get: (key, given) => cache.get(key, given),
    getOrSet: (key, given) => users.getOrSet(key, missed, given),
    setUser: (key) => users.set(key, USER),
    set: (key) => cache.set(key, VALUE)
  }
  return {
    status: cache.status,
    repeat: async (operation, reads, next) => {
      const [call, given] = [operations[operation], { reads }]
      for (let key = next(); key !== undefined;) key = next(await call(key, given))
    }
  }
}

const withEffect = async ({ Effect, ManagedRuntime, Option, Schema }, { RaftCache }, options) => {
  const runtime = ManagedRuntime.make(RaftCache.layer(options))
  const cache = await runtime.runPromise(Effect.gen(function*() {
    yield* Effect.retry(RaftCache.ready, { times: 10 })
    return yield* RaftCache.RaftCache
  }))
  const User = Schema.Struct({ name: Schema.String, age: Schema.Number, isAdmin: Schema.Boolean })
  const users = RaftCache.collection(User, USERS)
  const operations = {
    get: (key) => Effect.map(cache.get(key), Option.getOrUndefined),
    getOrSet: (key) => users.getOrSet(key, Effect.sync(missed)),
    setUser: (key) => users.set(key, USER),
    set: (key) => cache.set(key, VALUE)
  }
  return {
    status: () => runtime.runPromise(cache.status),
    repeat: (operation, reads, next) =>
      runtime.runPromise(
        RaftCache.withRequestOptions({ reads })(Effect.gen(function*() {
          const call = operations[operation]
          for (let key = next(); key !== undefined;) key = next(yield* call(key))
        }))
      )
  }
}

const effect = async (options) =>
  withEffect(await import("effect"), await import("raftcache"), options)

export const open = { promise, effect }
