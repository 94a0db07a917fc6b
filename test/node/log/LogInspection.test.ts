import { assert, describe, it } from "@effect/vitest"
import { Effect, Result } from "effect"
import { crc32 } from "node:zlib"
import * as LogInspection from "../../../src/node/log/LogInspection.ts"
import * as Configurations from "../../../src/raft/Configuration.ts"
import * as MemoryDisk from "../../../src/sim/disk/MemoryDisk.ts"
import { calls, recover, refusal, segments, state, written } from "./LogOnMemory.ts"
import * as StorageContract from "./StorageContract.ts"

const inspection = (disk: MemoryDisk.MemoryDisk, visit: LogInspection.Visit = () => {}) =>
  Effect.runSync(
    Effect.result(Effect.provide(LogInspection.make(visit), MemoryDisk.layer(disk)))
  )

const inspected = (disk: MemoryDisk.MemoryDisk) => Result.getOrThrow(inspection(disk))

/** The reason why the inspection fails. */
const why = (disk: MemoryDisk.MemoryDisk): string => {
  const error = Result.getOrThrow(Result.flip(inspection(disk)))
  return error._tag === "StorageError" ? error.message : error.reason
}

/** The contents of all files. */
const contents = (disk: MemoryDisk.MemoryDisk) =>
  MemoryDisk.fileNames(disk).map((file) => [file, MemoryDisk.contents(disk, file)])

describe("an inspection of a data folder", () => {
  it.each([
    ["one segment", 10_000],
    ["several segments", 150]
  ])("reports what recovery would find, without changing anything: %s", (_, segmentLimitBytes) => {
    const disk = written(calls, { segmentLimitBytes })
    const before = contents(disk)
    const { folder, outcome, segments: found } = inspected(disk)
    assert.deepStrictEqual(contents(disk), before)
    const sound = Result.getOrThrow(outcome)
    const { entries, hardState } = state(disk)
    const { index, term } = entries.at(-1)!
    assert.deepStrictEqual(sound, {
      configuration: Configurations.bootstrap(["n1", "n2", "n3"], StorageContract.options.members),
      hardState,
      snapshot: undefined,
      baseIndex: 0,
      lastEntry: { index, term },
      torn: undefined
    })
    assert.deepStrictEqual([folder.nodeId, folder.start], ["n1", 1])
    assert.deepStrictEqual(found.map(({ file }) => file), segments(disk))
    assert.isTrue(found.every(({ sizeBytes, soundBytes }) => sizeBytes === soundBytes))
  })

  it("visits all records in order, with their offsets and sizes", () => {
    const disk = written(calls, { segmentLimitBytes: 150 })
    const ends = new Map<string, number>()
    const shown: Array<string> = []
    inspection(disk, ({ file }, record, offset, sizeBytes) => {
      assert.strictEqual(offset, ends.get(file) ?? 0)
      assert.strictEqual(record._tag, offset === 0 ? "Head" : "Writes")
      ends.set(file, offset + sizeBytes)
      if (record._tag === "Head") return
      for (const write of record.writes) {
        if (write._tag === "Begins") continue
        shown.push(...write.append.map(({ index, term }) => `${index} of ${term}`))
      }
    })
    for (const [file, end] of ends) assert.lengthOf(MemoryDisk.contents(disk, file), end)
    assert.deepStrictEqual(shown, [
      "1 of 1",
      "2 of 1",
      "3 of 1",
      "3 of 2",
      "2 of 3",
      "3 of 3",
      "4 of 3"
    ])
  })

  it("reports any flipped bit like recovery, with its position", () => {
    const disk = written(calls, { segmentLimitBytes: 150 })
    for (const file of segments(disk)) {
      const bits = MemoryDisk.contents(disk, file).length * 8
      for (let bit = 0; bit < bits; bit += 37) {
        const spoilt = MemoryDisk.copy(disk)
        MemoryDisk.flipBit(spoilt, file, bit)
        const before = contents(spoilt)
        const { outcome, segments: found } = inspected(spoilt)
        assert.deepStrictEqual(contents(spoilt), before)
        assert.strictEqual(refusal(outcome).message, refusal(recover(spoilt)).message)
        const { soundBytes } = found.at(-1)!
        assert.include(refusal(outcome).message, `${file}, byte ${soundBytes}: `)
      }
    }
  })

  it("reports a torn last write separately from corruption, and does not truncate it", () => {
    const disk = written(calls)
    const [file] = segments(disk)
    const sizeBytes = MemoryDisk.contents(disk, file!).length - 1
    MemoryDisk.cut(disk, file!, sizeBytes)
    const { torn } = Result.getOrThrow(inspected(disk).outcome)
    assert.isDefined(torn)
    assert.deepStrictEqual([torn.file, torn.sizeBytes], [file, sizeBytes])
    assert.lengthOf(MemoryDisk.contents(disk, file!), sizeBytes)
    assert.strictEqual(Result.getOrThrow(inspected(disk).outcome).lastEntry.index, 3)
  })

  it("names the missing part of the log", () => {
    const disk = written(calls, { segmentLimitBytes: 1 })
    const [, second] = segments(disk)
    MemoryDisk.remove(disk, second!)
    assert.include(refusal(inspected(disk).outcome).message, `${second}: this part of the log is`)
  })

  it("refuses a folder that does not belong to a node or has another format", () => {
    const empty = MemoryDisk.make()
    assert.include(why(empty), `it has no file "identity"`)
    assert.isEmpty(contents(empty))
    const line = "{\"format\":3,\"everything\":\"else\"}"
    const checksum = crc32(line).toString(16).padStart(8, "0")
    const later = written(calls)
    MemoryDisk.alter(later, "identity", () => new TextEncoder().encode(`${line}\n${checksum}\n`))
    assert.include(why(later), "identity is in format 3")
  })
})
