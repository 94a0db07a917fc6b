/** What a node takes over from the Effect of its application, and what it does not. */
import { assert, it } from "@effect/vitest"
import { Cause, Effect, Exit, Layer, Scheduler, Schema, Version } from "effect"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { vi } from "vitest"
import { LocalStore } from "../../src/access/replica/LocalStore.ts"
import { RaftCache, StateMachine } from "../../src/index.ts"
import { scheduler } from "../../src/live/ImmediateScheduler.ts"
import { temporaryFolder } from "../live/TemporaryFolder.ts"
import { askSchedulersLate } from "../service/OtherEffect.ts"

const Counter = StateMachine.make({
  name: "counter",
  command: Schema.Int,
  initial: 0,
  apply: (count, add) => [count + add, count + add],
  part: Schema.Int,
  snapshot: (count) => [count],
  restore: ([count = 0]) => count
})

const alone = (data: string) => ({ id: "n1", peers: "n1=127.0.0.1:0", data })

it.live.each<readonly [string, (data: string) => Layer.Layer<never, unknown>]>([
  ["RaftCache.layer", (data) => RaftCache.layer(alone(data))],
  ["RaftCache.layerMemory", () => RaftCache.layerMemory],
  ["StateMachine.layer", (data) => StateMachine.layer(Counter, alone(data))],
  ["StateMachine.layerMemory", () => StateMachine.layerMemory(Counter)]
])(
  "%s refuses an Effect that would run fibers inside its turns",
  ([, layer]) =>
    Effect.gen(function*() {
      const data = join(yield* temporaryFolder, "n1")
      askSchedulersLate()
      const exit = yield* Effect.exit(Layer.build(layer(data)))
      const message = String(Exit.isFailure(exit) && Cause.squash(exit.cause))
      assert.include(message, `cannot run a node on Effect ${Version.getCurrentVersion()}`)
      assert.isFalse(existsSync(data))
    })
)

it.live("a node asks its scheduler, although the application has turned that off", () =>
  Effect.gen(function*() {
    const data = yield* temporaryFolder
    const asked = yield* Effect.acquireRelease(
      Effect.sync(() => vi.spyOn(scheduler, "shouldYield")),
      (spy) => Effect.sync(() => spy.mockRestore())
    )
    yield* Layer.build(RaftCache.layer(alone(data))).pipe(
      Effect.provideService(Scheduler.PreventSchedulerYield, true)
    )
    assert.isNotEmpty(asked.mock.calls)
  }))

it.live("a node within the layer of another has all its own parts", () =>
  Effect.gen(function*() {
    const limit = LocalStore.useSync((store) => store.memory.heapLimitBytes)
    const [outer, inner] = yield* Effect.all([
      limit,
      Effect.provide(limit, RaftCache.layer(alone(yield* temporaryFolder)))
    ]).pipe(Effect.provide(RaftCache.layer(alone(yield* temporaryFolder))))
    assert.isFinite(outer)
    assert.isFinite(inner)
  }))
