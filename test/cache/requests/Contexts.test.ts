import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, ManagedRuntime, Option, References, Result, Schema, Stream } from "effect"
import { afterAll } from "vitest"
import { Keys, Lease, Messages, RaftCache, StateMachine } from "../../../src/index.ts"
import { check, user } from "../../entrypoints/Contexts.ts"

const appliedIn = new Set<string | undefined>()

const Counter = StateMachine.make({
  name: "counter",
  command: Schema.Int,
  initial: 0,
  apply: (count, add) => (appliedIn.add(user.getStore()), [count + add, count]),
  part: Schema.Int,
  snapshot: (count) => [count],
  restore: ([count]) => count!
})

const quiet = Layer.succeed(References.MinimumLogLevel, "None")

const runtime = ManagedRuntime.make(
  Layer.merge(RaftCache.layerMemory, StateMachine.layerMemory(Counter)).pipe(Layer.provide(quiet))
)

afterAll(() => runtime.dispose())

it("the fiber that builds a layer keeps its context", () =>
  check(
    ["built"],
    (_, here) =>
      Effect.runPromise(
        Effect.provide(
          Effect.sync(() => here("built")),
          Layer.provide(RaftCache.layerMemory, quiet)
        )
      )
  ))

describe("a fiber keeps its context", () => {
  it("after requests, and in the functions that it passes", async () => {
    await user.run("opener", () => runtime.context())
    await check(
      ["get", "set", "transaction", "retried", "make", "getOrSet"],
      (name, here) =>
        runtime.runPromise(Effect.gen(function*() {
          const cache = yield* RaftCache.RaftCache
          yield* Effect.tap(cache.get(name), Effect.sync(() => here("get")))
          yield* Effect.tap(cache.set(name, "1"), Effect.sync(() => here("set")))
          yield* RaftCache.transaction((tx) => {
            here("transaction")
            return Result.succeed(
              tx.set("shared", Option.getOrElse(tx.get("shared"), () => "") + name)
            )
          })
          here("retried")
          const make = Effect.failSync(() => here("make"))
          yield* Effect.ignore(RaftCache.getOrSet("one after the other", make, { ttl: 0 }))
          here("getOrSet")
        }))
    )
  })

  it("under a lease and after it", () =>
    check(["held", "released"], (_, here) =>
      runtime.runPromise(
        Lease.hold("desk", () => Effect.sync(() => here("held"))).pipe(
          Effect.tap(Effect.sync(() => here("released")))
        )
      )))

  it("in a loop over a stream", () =>
    check(
      ["message", "change"],
      (name, here) =>
        runtime.runPromise(Effect.scoped(Effect.gen(function*() {
          const news = Messages.channel(name)
          const later = (write: Effect.Effect<unknown, unknown, RaftCache.RaftCache>) =>
            void user.run("writer", () => runtime.runFork(write))
          const messages = yield* news.subscribe
          later(news.publish("hello"))
          yield* Stream.runForEach(
            Stream.take(messages, 1),
            () => Effect.sync(() => here("message"))
          )
          yield* Stream.runForEachWhile(
            Keys.changes(`new:${name}`, { after: 0 }),
            ({ _tag }) =>
              Effect.sync(() => {
                here("change")
                if (_tag === "Synced") {
                  later(RaftCache.setMany([[`new:${name}`, "1"]]))
                }
                return _tag !== "Set"
              })
          )
        })))
    ))

  it("with a state machine, which itself has nobody's", async () => {
    await check(["submitted", "look"], (_, here) =>
      runtime.runPromise(Effect.gen(function*() {
        yield* Counter.submit(1)
        here("submitted")
        yield* Counter.read(() => here("look"))
      })))
    assert.deepStrictEqual([...appliedIn], [undefined])
  })
})
