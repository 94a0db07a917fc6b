import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Exit, Layer, Schema } from "effect"
import { TestClock } from "effect/testing"
import { join } from "node:path"
import * as StateMachine from "../../src/effect/StateMachine.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"
import { freePorts } from "../process/Cluster.ts"
import { GENEROUS_TIMEOUTS } from "../Timeouts.ts"

const Add = Schema.Struct({ add: Schema.Int })

/** Counts, and remembers when it last did. */
const Counter = StateMachine.make({
  name: "counter",
  command: Add,
  initial: { count: 0, at: 0 },
  apply: ({ count }, { add }, { now }) => {
    if (add < 0) throw new RangeError("only upwards")
    return [{ count: count + add, at: now }, count + add]
  },
  part: Schema.Struct({ count: Schema.Int, at: Schema.Int }),
  snapshot: (state) => [state],
  restore: ([state]) => state!
})

const count = Counter.read((state) => state.count)

describe("a state machine of an application", () => {
  it.effect("applies commands and returns their answers", () =>
    Effect.gen(function*() {
      assert.strictEqual(yield* Counter.submit({ add: 2 }), 2)
      assert.strictEqual(yield* Counter.submit({ add: 3 }), 5)
      assert.strictEqual(yield* count, 5)
    }).pipe(Effect.provide(StateMachine.layerMemory(Counter))))

  it.effect("is given the time of the cluster's clock", () =>
    Effect.gen(function*() {
      yield* TestClock.adjust("1 hour")
      yield* Counter.submit({ add: 1 })
      assert.strictEqual(yield* Counter.read(({ at }) => at), 3_600_000)
    }).pipe(Effect.provide(StateMachine.layerMemory(Counter))))

  it.effect("is not changed by a command that throws", () =>
    Effect.gen(function*() {
      const exit = yield* Effect.exit(Counter.submit({ add: -1 }))
      assert.match(String(Exit.isFailure(exit) && Cause.squash(exit.cause)), /only upwards/)
      assert.strictEqual(yield* count, 0)
    }).pipe(Effect.provide(StateMachine.layerMemory(Counter))))

  it.effect("refuses a command that does not fit the schema", () =>
    Effect.gen(function*() {
      const error = yield* Effect.flip(Counter.submit({ add: 0.5 }))
      assert.strictEqual(error._tag, "Invalid")
      assert.include(error.message, "an integer")
    }).pipe(Effect.provide(StateMachine.layerMemory(Counter))))

  it.effect("shares no list with the application", () => {
    const initial = [1]
    const List = StateMachine.make({
      name: "list",
      command: Schema.Int,
      initial,
      apply: (list, item) => {
        const next = [...list, item]
        return [next, { list: next }]
      },
      part: Schema.Int,
      snapshot: (list) => list,
      restore: (items) => [...items]
    })
    return Effect.gen(function*() {
      initial.push(9)
      const answer = yield* List.submit(2)
      answer.list.push(9)
      const list = yield* List.read((list) => list)
      list.push(9)
      assert.deepStrictEqual(yield* List.read((list) => list), [1, 2])
    }).pipe(Effect.provide(StateMachine.layerMemory(List)))
  })

  it.effect("dies of a mode of reads that does not exist", () =>
    Effect.gen(function*() {
      const exit = yield* Effect.exit(Counter.read(({ count }) => count, "Stale" as never))
      assert.match(
        String(Exit.isFailure(exit) && Cause.squash(exit.cause)),
        /Invalid: reads: "Stale"/
      )
    }).pipe(Effect.provide(StateMachine.layerMemory(Counter))))

  it("must have a whole number as its version", () => {
    assert.throws(() => StateMachine.make({ ...Counter.definition, version: 0 }), RangeError)
  })

  it.live("is the same on all nodes of a cluster, also after a restart", () =>
    Effect.gen(function*() {
      const folder = yield* temporaryFolder
      const ports = yield* Effect.promise(() => freePorts(3))
      const peers = ports.map((port, at) => ({ id: `n${at + 1}`, host: "127.0.0.1", port }))
      const start = Effect.forEach(
        peers,
        ({ id }) =>
          Layer.build(
            StateMachine.layer(Counter, { ...GENEROUS_TIMEOUTS, id, peers, data: join(folder, id) })
          ),
        { concurrency: 3 }
      )
      const use = Effect.flatMap(start, ([first, , third]) =>
        Effect.gen(function*() {
          yield* Effect.provide(Counter.submit({ add: 1 }), first!)
          return yield* Effect.provide(count, third!)
        }))
      assert.strictEqual(yield* Effect.scoped(use), 1)
      assert.strictEqual(yield* Effect.scoped(use), 2)
    }))
})
