import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as WriteAheadLog from "../../../src/node/log/WriteAheadLog.ts"
import { Disk } from "../../../src/service/Disk.ts"
import { Storage } from "../../../src/service/Storage.ts"
import * as MemoryDisk from "../../../src/sim/disk/MemoryDisk.ts"
import { segments, written } from "./LogOnMemory.ts"
import { entry, options, persist } from "./StorageContract.ts"

describe("a read of several parts of the log", () => {
  it.effect("ends at the wanted size, or before a part that is damaged", () => {
    const hardState = { term: 1, vote: "n1" }
    const calls = [1, 2, 3, 4].map((at) => [persist({ hardState, append: [entry(at, 1, 1_000)] })])
    const disk = written(calls, { segmentLimitBytes: 1_000 })
    return Effect.gen(function*() {
      const { readEntries } = yield* Storage
      const indexes = (from: number, wantedBytes?: number) =>
        Effect.map(readEntries(from, wantedBytes), (all) => all.map(({ index }) => index))
      assert.deepStrictEqual([yield* indexes(2), yield* indexes(2, 1_500)], [[2], [2, 3]])
      yield* (yield* Disk).truncate(segments(disk)[2]!, 500)
      assert.deepStrictEqual(yield* indexes(1, Infinity), [1, 2])
      assert.strictEqual((yield* Effect.flip(indexes(3, Infinity))).reason, "Corrupt")
    }).pipe(
      Effect.provide(Layer.provideMerge(WriteAheadLog.layer(options), MemoryDisk.layer(disk)))
    )
  })
})
