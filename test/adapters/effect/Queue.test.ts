/**
 * The contract of the store of `PersistedQueue`. That of `@effect/experimental` meets it, and ours.
 */
import { PersistedQueue } from "@effect/experimental"
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Exit, Fiber, Layer, Schema, Scope } from "effect"
import { layerPersistedQueueStore } from "../../../src/adapters/effect/Experimental.js"
import * as RaftCache from "../../../src/cache/RaftCache.js"
import * as Requests from "../../../src/cache/Requests.js"
import type { Key } from "../../../src/contract/Key.js"
import { endLeases } from "../../cache/EndLeases.js"
import { layerCache, onNode } from "../../entrances/Connected.js"

const mails = PersistedQueue.make({ name: "mails", schema: Schema.String })

const ours = PersistedQueue.layer.pipe(Layer.provide(layerPersistedQueueStore({ prefix: "q:" })))

describe.each([
  ["in memory", PersistedQueue.layer.pipe(Layer.provide(PersistedQueue.layerStoreMemory))],
  ["in the cache", Layer.provide(ours, layerCache)]
])("a queue %s", (_, layer) => {
  it.scoped("returns its elements in order, and each id only once", () =>
    Effect.gen(function*() {
      const queue = yield* mails
      const take = queue.take(Effect.succeed)
      yield* queue.offer("a", { id: "1" })
      yield* queue.offer("b")
      yield* queue.offer("again", { id: "1" })
      yield* queue.offer("c")
      assert.deepStrictEqual(yield* Effect.all([take, take, take]), ["a", "b", "c"])
      yield* queue.offer("again", { id: "1" })
      yield* queue.offer("d")
      assert.strictEqual(yield* take, "d")
    }).pipe(Effect.provide(layer)))

  it.scoped("takes long ids and names, and elements without a value", () =>
    Effect.gen(function*() {
      const long = "é".repeat(1_100)
      for (const name of ["short", long]) {
        const queue = yield* PersistedQueue.make({ name, schema: Schema.Void })
        const ids = [`${long}a`, `${long}b`, "c"].map((id) => id + name.length)
        for (const id of ids) yield* queue.offer(undefined, { id })
        // Each element is taken while the work on the one before goes on.
        const take = (count: number): Effect.Effect<ReadonlyArray<string>, unknown> =>
          count === 0
            ? Effect.succeed([])
            : queue.take((_, { id }) => Effect.map(take(count - 1), (rest) => [id, ...rest]))
        assert.deepStrictEqual(yield* Effect.orDie(take(3)), ids)
      }
    }).pipe(Effect.provide(layer)))

  it.scoped("returns an element again if its work has failed, up to a number of attempts", () =>
    Effect.gen(function*() {
      const queue = yield* mails
      yield* queue.offer("a")
      yield* queue.offer("b")
      const failing = queue.take((value, { attempts }) => Effect.fail(value + attempts), {
        maxAttempts: 2
      })
      const errors = yield* Effect.all([1, 2, 3, 4].map(() => Effect.flip(failing)))
      assert.deepStrictEqual(errors, ["a0", "b0", "a1", "b1"])
      yield* queue.offer("c")
      assert.strictEqual(yield* queue.take(Effect.succeed), "c")
    }).pipe(Effect.provide(layer)))

  it.scoped("returns an element again if its work was interrupted, as if it had not begun", () =>
    Effect.gen(function*() {
      const queue = yield* mails
      const begun = yield* Deferred.make<void>()
      const working = yield* Effect.fork(
        queue.take(() => Effect.zipRight(Deferred.succeed(begun, undefined), Effect.never))
      )
      yield* queue.offer("a")
      yield* Deferred.await(begun)
      const next = yield* Effect.fork(
        queue.take((value, { attempts }) => Effect.succeed(value + attempts))
      )
      yield* Fiber.interrupt(working)
      assert.strictEqual(yield* Fiber.join(next), "a0")
    }).pipe(Effect.provide(layer)))
})

describe("a queue that processes share", () => {
  /** The queue as another process sees it. */
  const another = Effect.flatMap(
    Layer.build(Layer.fresh(ours)),
    (context) => Effect.provide(mails, context)
  )

  it.scoped("gives each element to one of them", () =>
    Effect.gen(function*() {
      const queues = [yield* another, yield* another]
      const values = Array.from({ length: 20 }, (_, at) => String(at))
      const taking = yield* Effect.fork(Effect.all(
        values.map((_, at) => queues[at % 2]!.take(Effect.succeed)),
        { concurrency: "unbounded" }
      ))
      for (const value of values) yield* queues[0]!.offer(value)
      assert.sameMembers(yield* Fiber.join(taking), values)
    }).pipe(Effect.provide(layerCache)))

  it.scoped("counts a failed attempt before it frees the element", () =>
    Effect.gen(function*() {
      const queue = yield* another
      const { store } = (yield* onNode(Requests.ofService)).local!
      yield* queue.offer("a", { id: "1" })
      const seenWhenFreed: Array<number> = []
      store.listeners.add({
        published: () => {},
        notified: () => {},
        leased: (_, isOver) => {
          const item = store.get("q:item:mails:1" as Key)?.value as Uint8Array
          if (isOver) seenWhenFreed.push(JSON.parse(new TextDecoder().decode(item)).attempts)
        }
      })
      yield* Effect.flip(queue.take(Effect.fail))
      assert.deepStrictEqual(seenWhenFreed, [1])
    }).pipe(Effect.provide(layerCache)))

  it.scoped("frees an element whose taker is interrupted before it can close its scope", () =>
    Effect.gen(function*() {
      const queue = yield* another
      const store = yield* Effect.provide(
        PersistedQueue.PersistedQueueStore,
        layerPersistedQueueStore({ prefix: "q:" })
      )
      yield* queue.offer("a")
      const take = Scope.extend(store.take({ name: "mails", maxAttempts: 1 }), yield* Scope.make())
      yield* Effect.flatMap(Effect.fork(Effect.zipRight(take, Effect.interrupt)), Fiber.await)
      assert.strictEqual(yield* queue.take(Effect.succeed), "a")
    }).pipe(Effect.provide(layerCache)))

  it.scoped("fails a caller that waits when its node is closed", () =>
    Effect.gen(function*() {
      const scope = yield* Scope.make()
      const cache = yield* Layer.buildWithScope(layerCache, scope)
      const queue = yield* Effect.provide(another, cache)
      const taking = yield* Effect.fork(Effect.flip(queue.take(Effect.succeed)))
      yield* Effect.provide(RaftCache.ready, cache)
      yield* Scope.close(scope, Exit.void)
      assert.match((yield* Fiber.join(taking)).message, /this node is stopping/)
    }))

  it.scoped("gives it to another one when a process is cut off, which then cannot remove it", () =>
    Effect.gen(function*() {
      const [cutOff, other] = [yield* another, yield* another]
      yield* cutOff.offer("a")
      const result = yield* cutOff.take(() =>
        Effect.gen(function*() {
          yield* onNode(endLeases)
          return yield* Effect.exit(other.take(() => Effect.fail("repeat it")))
        })
      )
      assert.isTrue(Exit.isFailure(result))
      assert.strictEqual(yield* other.take((_, { attempts }) => Effect.succeed(attempts)), 1)
    }).pipe(Effect.provide(layerCache)))
})
