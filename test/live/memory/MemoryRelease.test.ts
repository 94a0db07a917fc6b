import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { LocalStore } from "../../../src/access/replica/LocalStore.ts"
import { Drops, LARGE_BYTES as LARGE } from "../../../src/kv/store/Drops.ts"
import * as MemoryRelease from "../../../src/live/memory/MemoryRelease.ts"
import { Node } from "../../../src/node/Node.ts"

/** Gives the keys these sizes, one after the other. Returns the collections at each size. */
const collectionsAt = (...sizes: ReadonlyArray<number>) =>
  Effect.gen(function*() {
    const collections: Array<void> = []
    const drops = new Drops()
    yield* MemoryRelease.make(Effect.sync(() => void collections.push(undefined))).pipe(
      Effect.provideService(Node, { state: () => ({ snapshots: {} }) } as Node["Service"]),
      Effect.provideService(LocalStore, { drops } as LocalStore["Service"]),
      Effect.forkScoped
    )
    return yield* Effect.forEach(sizes, (size) => {
      drops.take(size)
      drops.note(size)
      const polled = TestClock.adjust(MemoryRelease.POLL_MILLIS)
      return Effect.map(polled, () => collections.splice(0).length)
    })
  })

describe("a node whose keys shrink", () => {
  it.effect("collects garbage once for each halving", () =>
    Effect.map(collectionsAt(8 * LARGE, 5 * LARGE, 4 * LARGE, 3 * LARGE, 0, 0), (counts) => {
      assert.deepStrictEqual(counts, [0, 0, 1, 0, 1, 0])
    }))

  it.effect("does nothing if little memory would be freed", () =>
    Effect.map(collectionsAt(LARGE - 1, 0), (counts) => assert.deepStrictEqual(counts, [0, 0])))
})
