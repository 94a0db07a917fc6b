import { assert, layer } from "@effect/vitest"
import { Duration, Effect, Exit, Option, Result } from "effect"
import * as RaftCache from "../../../src/cache/RaftCache.ts"
import { layerFixedDate } from "../FixedDate.ts"

const { RaftCache: Cache, transaction } = RaftCache

const numberAt = (tx: RaftCache.Transaction, key: string) =>
  Number(Option.getOrElse(tx.get(key), () => "0"))

layer(layerFixedDate(), { excludeTestServices: true })("a transaction", (it) => {
  it.effect("writes all or nothing, and returns the result of its function", () =>
    Effect.gen(function*() {
      const move = (amount: number) =>
        transaction((tx) => {
          const [from, to] = [numberAt(tx, "from"), numberAt(tx, "to")]
          tx.set("from", String(from - amount))
          tx.set("to", String(to + amount))
          return from < amount ? Result.fail("too little" as const) : Result.succeed(from - amount)
        })
      yield* RaftCache.setMany([["from", "10"], ["to", "0"]])
      assert.strictEqual(yield* move(4), 6)
      assert.strictEqual(yield* Effect.flip(move(7)), "too little")
      assert.deepStrictEqual(
        yield* RaftCache.getMany(["from", "to"]),
        [Option.some("6"), Option.some("4")]
      )
    }))

  it.effect("runs its function again when others change what it has read", () =>
    Effect.gen(function*() {
      let runs = 0
      const add = transaction((tx) => {
        runs++
        tx.set("sum", String(numberAt(tx, "sum") + 1))
        return Result.void
      })
      yield* Effect.all(Array.from({ length: 50 }, () => add), { concurrency: "unbounded" })
      assert.deepStrictEqual(yield* (yield* Cache).get("sum"), Option.some("50"))
      assert.isAtLeast(runs, 50)
      assert.isAtMost(runs, 2 * 50, "conflicting transactions are repeated one at a time")
    }))

  it.effect("sees its own writes, and the revisions and TTLs of all keys", () =>
    Effect.gen(function*() {
      const revision = yield* (yield* Cache).set("a", "1", { ttl: "1 minute" })
      const seen = yield* transaction((tx) => {
        const entry = Option.getOrThrow(tx.getEntry("a"))
        tx.set("a", "2", { keepTtl: true })
        tx.set("b", "3", { ttl: "10 seconds" })
        tx.set("c", "4")
        tx.delete("c")
        const seconds = ["a", "b", "c"].map((key) => Option.map(tx.ttl(key), Duration.toSeconds))
        return Result.succeed({ entry, seconds, values: ["a", "b", "c"].map(tx.get) })
      })
      assert.strictEqual(seen.entry.revision, revision)
      assert.deepStrictEqual(seen.seconds, [Option.some(60), Option.some(10), Option.none()])
      assert.deepStrictEqual(seen.values, [Option.some("2"), Option.some("3"), Option.none()])
      assert.deepStrictEqual(yield* RaftCache.getMany(["a", "b", "c"]), seen.values)
    }))

  it.effect("fails with Invalid if it is given an invalid argument", () =>
    Effect.gen(function*() {
      const error = yield* Effect.flip(transaction((tx) => {
        tx.set("before", "1")
        tx.set("x", "1", { ttl: NaN })
        return Result.void
      }))
      assert.strictEqual(
        error.message,
        `ttl: NaN is not a duration. Pass a number of milliseconds, a text such as ` +
          `"60 seconds", or Infinity`
      )
      assert.deepStrictEqual(yield* (yield* Cache).get("before"), Option.none())
    }))

  it.effect("ends with its function: a later use dies, and so does a function that throws", () =>
    Effect.gen(function*() {
      const tx = yield* transaction((tx) => Result.succeed(tx))
      assert.throws(() => tx.get("a"), /after its function had returned/)
      const exit = yield* Effect.exit(transaction(() => {
        throw new Error("a bug")
      }))
      assert.isTrue(Exit.hasDies(exit))
    }))
})
