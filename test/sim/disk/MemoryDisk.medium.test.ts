import { assert, describe, it } from "@effect/vitest"
import { Effect, Option, Result } from "effect"
import type { DiskError } from "../../../src/service/Disk.ts"
import { Disk } from "../../../src/service/Disk.ts"
import * as MemoryDisk from "../../../src/sim/disk/MemoryDisk.ts"
import { contract } from "./DiskContract.ts"

contract("memory", Effect.sync(() => MemoryDisk.layer(MemoryDisk.make())))

const bytes = (...values: ReadonlyArray<number>): Uint8Array => Uint8Array.from(values)

const run = <A>(
  self: MemoryDisk.MemoryDisk,
  use: (disk: Disk["Service"]) => Effect.Effect<A, DiskError>
): A => Effect.runSync(Effect.provide(Effect.flatMap(Disk, use), MemoryDisk.layer(self)))

const append = (self: MemoryDisk.MemoryDisk, file: string, ...values: ReadonlyArray<number>) =>
  run(self, (disk) => disk.append(file, bytes(...values)))

const sync = (self: MemoryDisk.MemoryDisk, file: string) => run(self, (disk) => disk.sync(file))

/** A disk with the durable file "a" of 1, 2, 3. */
const withFile = (): MemoryDisk.MemoryDisk => {
  const self = MemoryDisk.make()
  append(self, "a", 1, 2, 3)
  sync(self, "a")
  run(self, (disk) => disk.syncDirectory)
  return self
}

const all = (_: string, count: number) => count

describe("a crash of a disk in memory", () => {
  it("discards data that was appended since the last sync", () => {
    const self = withFile()
    append(self, "a", 4)
    assert.deepStrictEqual(MemoryDisk.contents(self, "a"), bytes(1, 2, 3, 4))
    MemoryDisk.crash(self)
    assert.deepStrictEqual(MemoryDisk.contents(self, "a"), bytes(1, 2, 3))
  })

  it("can keep a given number of unsynced steps, in order", () => {
    const crashed = (count: number) => {
      const self = withFile()
      append(self, "a", 4)
      run(self, (disk) => disk.truncate("a", 1))
      append(self, "a", 5, 6)
      MemoryDisk.crash(self, { steps: () => count })
      return MemoryDisk.contents(self, "a")
    }
    assert.deepStrictEqual([0, 1, 2, 3, 4].map(crashed), [
      bytes(1, 2, 3),
      bytes(1, 2, 3, 4),
      bytes(1),
      bytes(1, 5),
      bytes(1, 5, 6)
    ])
  })

  it("reports the number of unsynced steps of each file", () => {
    const self = withFile()
    append(self, "a", 4, 5)
    run(self, (disk) => disk.truncate("a", 1))
    const asked: Array<readonly [string, number]> = []
    MemoryDisk.crash(self, {
      steps: (file, count) => {
        asked.push([file, count])
        return 0
      }
    })
    assert.deepStrictEqual(asked, [["a", 3]])
  })

  it("discards an unsynced truncation together with later appends", () => {
    const self = withFile()
    run(self, (disk) => disk.truncate("a", 1))
    append(self, "a", 9)
    MemoryDisk.crash(self)
    assert.deepStrictEqual(MemoryDisk.contents(self, "a"), bytes(1, 2, 3))
  })

  it("discards a new file whose directory entry was not synced", () => {
    const self = MemoryDisk.make()
    append(self, "a", 1)
    sync(self, "a")
    MemoryDisk.crash(self)
    assert.deepStrictEqual(MemoryDisk.fileNames(self), [])
  })

  it("can undo unsynced renames and removals", () => {
    const crashed = (count: number) => {
      const self = withFile()
      append(self, "b", 4)
      sync(self, "b")
      run(self, (disk) => disk.rename("b", "a"))
      run(self, (disk) => disk.remove("a"))
      MemoryDisk.crash(self, { names: () => count })
      return MemoryDisk.fileNames(self).map((name) => [name, ...MemoryDisk.contents(self, name)])
    }
    assert.deepStrictEqual([0, 1, 2, 3].map(crashed), [
      [["a", 1, 2, 3]],
      [["a", 1, 2, 3], ["b", 4]],
      [["a", 4]],
      []
    ])
  })

  it("makes the remaining data durable", () => {
    const self = MemoryDisk.make()
    append(self, "a", 1)
    MemoryDisk.crash(self, { steps: all, names: (count) => count })
    append(self, "a", 2)
    MemoryDisk.crash(self)
    assert.deepStrictEqual(MemoryDisk.contents(self, "a"), bytes(1))
  })
})

describe("a disk in memory", () => {
  it("can be copied, including unsynced steps", () => {
    const self = withFile()
    append(self, "a", 4)
    append(self, "b", 1)
    const copy = MemoryDisk.copy(self)
    sync(self, "a")
    append(self, "a", 5)
    MemoryDisk.crash(copy, { steps: all })
    assert.deepStrictEqual(MemoryDisk.contents(copy, "a"), bytes(1, 2, 3, 4))
    assert.deepStrictEqual(MemoryDisk.fileNames(copy), ["a"])
    assert.deepStrictEqual(MemoryDisk.contents(self, "a"), bytes(1, 2, 3, 4, 5))
    assert.deepStrictEqual(MemoryDisk.fileNames(self), ["a", "b"])
  })

  it("can be truncated and corrupted by a test", () => {
    const self = withFile()
    MemoryDisk.flipBit(self, "a", 9)
    assert.deepStrictEqual(MemoryDisk.contents(self, "a"), bytes(1, 0, 3))
    MemoryDisk.cut(self, "a", 2)
    MemoryDisk.crash(self)
    assert.deepStrictEqual(MemoryDisk.contents(self, "a"), bytes(1, 0))
  })

  it("can fail a single operation, which then has no effect", () => {
    const self = withFile()
    MemoryDisk.failNext(self, "append", "NoSpace")
    sync(self, "a")
    const failed = run(self, (disk) => Effect.result(disk.append("a", bytes(4))))
    assert.deepInclude(Result.getFailure(failed).pipe(Option.getOrThrow), {
      operation: "append",
      file: "a",
      reason: "NoSpace"
    })
    append(self, "a", 4)
    assert.deepStrictEqual(MemoryDisk.contents(self, "a"), bytes(1, 2, 3, 4))
  })
})
