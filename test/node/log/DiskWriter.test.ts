import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { TestClock } from "effect/testing"
import * as DiskWriter from "../../../src/node/log/DiskWriter.ts"
import type { Write } from "../../../src/raft/Action.ts"
import * as Entry from "../../../src/raft/Entry.ts"
import type { Storage } from "../../../src/service/Storage.ts"

const MIB = 1 << 20

const bytes = new Uint8Array(MIB / 8)

const backlog = Array.from({ length: 128 }, (_, at): Write => ({
  _tag: "Persist",
  seq: at + 1,
  hardState: undefined,
  truncateFrom: undefined,
  append: [Entry.command(1, at + 1, bytes)]
}))

/** The sizes of the batches in MiB, on a disk that takes this time for a batch of a size. */
const batchesOf = (millisOf: (mib: number) => number) =>
  Effect.gen(function*() {
    const [sizes, ends]: [Array<number>, Array<() => void>] = [[], []]
    const persist: Storage["Service"]["persist"] = (writes, done) => {
      sizes.push(writes.length / 8)
      ends.push(() => done(Exit.void))
    }
    let durable = 0
    const writer = yield* DiskWriter.make({ persist } as never, (seq) => void (durable = seq))
    writer.add(backlog)
    for (const end of ends) {
      yield* TestClock.adjust(millisOf(sizes.at(-1)!))
      end()
    }
    expect(durable).toBe(backlog.length)
    return sizes
  })

describe("a backlog of 16 MiB is written", () => {
  it.effect("in short batches to a disk with little throughput", () =>
    Effect.gen(function*() {
      expect(Math.max(...yield* batchesOf((mib) => 1_000 * mib))).toBe(1)
    }))

  it.effect("in a few batches to a fast disk", () =>
    Effect.gen(function*() {
      expect((yield* batchesOf((mib) => 5 * mib)).length).toBeLessThanOrEqual(5)
    }))
})
