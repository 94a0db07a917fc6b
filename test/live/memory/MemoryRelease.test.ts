import { assert, describe, it } from "@effect/vitest"
import { Effect, TestClock } from "effect"
import { Cache } from "../../../src/access/Cache.js"
import * as MemoryRelease from "../../../src/live/memory/MemoryRelease.js"
import { Node } from "../../../src/node/Node.js"

const MIN = MemoryRelease.FREED_MIN_BYTES

/** Gives the keys these sizes, one after the other. Returns what was done at each size. */
const doneAt = (...sizes: ReadonlyArray<number>) =>
  Effect.gen(function*() {
    const done: Array<string> = []
    const store = { usedBytes: 0 }
    const snapshot = (answer: () => void) => {
      done.push("snapshot")
      answer()
    }
    yield* MemoryRelease.make(Effect.sync(() => void done.push("collect"))).pipe(
      Effect.provideService(Node, { snapshot } as unknown as Node["Type"]),
      Effect.provideService(Cache, store as Cache["Type"]),
      Effect.forkScoped
    )
    return yield* Effect.forEach(sizes, (size) => {
      store.usedBytes = size
      return Effect.map(TestClock.adjust(MemoryRelease.POLL_MILLIS), () => done.splice(0).join())
    })
  })

describe("a node whose keys shrink", () => {
  it.scoped("takes a snapshot and then collects garbage, once for each halving", () =>
    Effect.map(doneAt(8 * MIN, 5 * MIN, 4 * MIN, 3 * MIN, 0, 0), (done) => {
      assert.deepStrictEqual(done, ["", "", "snapshot,collect", "", "snapshot,collect", ""])
    }))

  it.scoped("does nothing if little memory would be freed", () =>
    Effect.map(doneAt(MIN - 1, 0), (done) => assert.deepStrictEqual(done, ["", ""])))
})
