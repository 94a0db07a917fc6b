import { assert, describe, it } from "@effect/vitest"
import { Result } from "effect"
import * as Segment from "../../../src/node/log/Segment.ts"
import type { Persist } from "../../../src/raft/Action.ts"
import * as MemoryDisk from "../../../src/sim/disk/MemoryDisk.ts"
import * as Bytes from "../../../src/wire/Bytes.ts"
import * as LogFrame from "../../../src/wire/LogFrame.ts"
import { STRIDE } from "../../Long.ts"
import { turn } from "../../Turn.ts"
import { calls, open, recover, refusal, segments, state, written } from "./LogOnMemory.ts"
import { entry, persist, stateAfter } from "./StorageContract.ts"

type Calls = ReadonlyArray<ReadonlyArray<Persist>>

/** The states after no call, the first call, and so on. */
const statesOf = (calls: Calls) =>
  [...calls.keys(), calls.length].map((count) => stateAfter(calls.slice(0, count).flat()))

/** The number of files and the size of the last one, after each call. */
const sizesOf = (calls: Calls, segmentLimitBytes: number) =>
  [...calls.keys(), calls.length].map((count) => {
    const disk = written(calls.slice(0, count), { segmentLimitBytes })
    const files = segments(disk)
    return { files: files.length, size: MemoryDisk.contents(disk, files.at(-1)!).length }
  })

describe("a log that is cut off at any byte of its last file", () => {
  it.each([
    ["one segment", 10_000],
    ["several segments", 150]
  ])(
    "contains all writes before the cut, even after another restart: %s",
    async (_, segmentLimitBytes) => {
      const disk = written(calls, { segmentLimitBytes })
      const sizes = sizesOf(calls, segmentLimitBytes)
      const last = segments(disk).at(-1)!
      const states = statesOf(calls)
      for (let size = 0; size < MemoryDisk.contents(disk, last).length; size += STRIDE) {
        await turn()
        const cut = MemoryDisk.copy(disk)
        MemoryDisk.cut(cut, last, size)
        if (segments(disk).length === 1 && size < sizes[0]!.size) {
          assert.strictEqual(refusal(recover(cut)).reason, "Corrupt", `at ${size}`)
          assert.lengthOf(MemoryDisk.contents(cut, last), size)
          continue
        }
        const whole = sizes.findLastIndex((each) =>
          each.files < segments(disk).length || each.size <= size
        )
        assert.deepStrictEqual(state(cut), states[whole], `at ${size}`)
        MemoryDisk.crash(cut)
        assert.deepStrictEqual(state(cut), states[whole], `at ${size}, opened again`)
        open(cut, ({ persist }) => persist(calls[whole]!))
        assert.deepStrictEqual(state(cut), states[whole + 1], `at ${size}, gone on`)
      }
    }
  )
})

describe("a log with any flipped bit", () => {
  it.each([
    // A part of the bits, which includes each bit of a byte.
    ["one segment", 10_000, 3 * STRIDE],
    ["several segments", 150, 9 * STRIDE]
  ])("is refused: %s", async (_, segmentLimitBytes, stride) => {
    const disk = written(calls, { segmentLimitBytes })
    for (const file of segments(disk)) {
      const bits = MemoryDisk.contents(disk, file).length * 8
      for (let bit = 0; bit < bits; bit += stride) {
        await turn()
        const spoilt = MemoryDisk.copy(disk)
        MemoryDisk.flipBit(spoilt, file, bit)
        const { message, reason } = refusal(recover(spoilt))
        assert.strictEqual(reason, "Corrupt", `${file}, bit ${bit}`)
        if (bit % 1000 >= stride) continue
        assert.match(
          message,
          new RegExp(`^The data folder \\(memory\\) is damaged: ${file}, byte \\d+`)
        )
        assert.include(message, "start a new node in place of this one")
        assert.deepStrictEqual(MemoryDisk.contents(spoilt, file).length * 8, bits)
      }
    }
  })

  it("is refused even if its last write contains sectors of zeros", () => {
    const zeros = { ...entry(1, 1, 1), bytes: new Uint8Array(2000) }
    const disk = written([[persist({ append: [zeros] })]])
    const [file] = segments(disk)
    for (let bit = 3; bit < MemoryDisk.contents(disk, file!).length * 8; bit += 101) {
      const spoilt = MemoryDisk.copy(disk)
      MemoryDisk.flipBit(spoilt, file!, bit)
      assert.strictEqual(refusal(recover(spoilt)).reason, "Corrupt", `bit ${bit}`)
    }
  })
})

describe("recovery", () => {
  const large = [persist({ append: [entry(1, 1, 3000)] })]

  it.each([0, 512, 1024, 2560])("truncates a last write whose sector at %i is missing", (from) => {
    const disk = written([large])
    const start = Math.max(from, sizesOf([], 10_000)[0]!.size)
    MemoryDisk.alter(disk, segments(disk)[0]!, (bytes) => bytes.fill(0, start, from + 512))
    assert.deepStrictEqual(state(disk), stateAfter([]))
  })

  it("refuses a write with a missing sector if another write follows it", () => {
    const disk = written([large, [persist({ append: [entry(2, 1, 1)] })]])
    MemoryDisk.alter(disk, segments(disk)[0]!, (bytes) => bytes.fill(0, 512, 1024))
    assert.strictEqual(refusal(recover(disk)).reason, "Corrupt")
  })

  it("refuses a short segment if a later one follows it", () => {
    const disk = written(calls, { segmentLimitBytes: 1 })
    const [first] = segments(disk)
    MemoryDisk.cut(disk, first!, MemoryDisk.contents(disk, first!).length - 1)
    const { message, reason } = refusal(recover(disk))
    assert.strictEqual(reason, "Corrupt")
    assert.include(message, `${first}, byte`)
    assert.include(message, "the file is incomplete, although a later one exists")
  })

  it("syncs what a crashed process has written before it returns it", () => {
    const disk = written(calls.slice(0, 3))
    open(disk, ({ persist }) => {
      MemoryDisk.failNext(disk, "sync", "Failed")
      persist(calls[3]!)
    })
    const recovered = state(disk)
    MemoryDisk.crash(disk)
    assert.deepStrictEqual(recovered, stateAfter(calls.slice(0, 4).flat()))
    assert.deepStrictEqual(state(disk), recovered)
  })

  it("drops what a failed sync has left only in the page cache", () => {
    const disk = written(calls.slice(0, 3))
    open(disk, ({ persist }) => {
      MemoryDisk.failNext(disk, "sync", "Failed")
      persist(calls[3]!)
    })
    MemoryDisk.failSync(disk, segments(disk).at(-1)!)
    assert.deepStrictEqual(state(disk), stateAfter(calls.slice(0, 3).flat()))
  })

  it("makes the truncation of a torn write durable before the next write", () => {
    const disk = written(calls.slice(0, 3))
    const [file] = segments(disk)
    MemoryDisk.cut(disk, file!, MemoryDisk.contents(disk, file!).length - 1)
    const recovered = state(disk)
    MemoryDisk.crash(disk)
    open(disk, ({ persist }) => persist(calls[3]!.slice(0, 1)))
    assert.deepStrictEqual(recovered, stateAfter(calls.slice(0, 2).flat()))
    assert.deepStrictEqual(state(disk), stateAfter([...calls.slice(0, 2).flat(), calls[3]![0]!]))
  })

  it("refuses a segment in a later format", () => {
    const disk = written(calls, { segmentLimitBytes: 1 })
    const { identity } = Result.getOrThrow(recover(disk))
    const next = Segment.make(identity.incarnation, segments(disk).length, 0)
    const writer = new Bytes.Writer()
    LogFrame.begin(writer)
    writer.raw(Uint8Array.of(1, 7, 0, 0, 0, 42))
    LogFrame.seal(writer, next.salt, 0)
    MemoryDisk.alter(disk, next.file, () => writer.copy())
    const { message, reason } = refusal(recover(disk))
    assert.strictEqual(reason, "Version")
    assert.include(message, `${next.file} is in format 7`)
  })

  it("refuses a segment that was copied over another one", () => {
    const disk = written(calls, { segmentLimitBytes: 1 })
    const files = segments(disk)
    const third = MemoryDisk.contents(disk, files[2]!)
    MemoryDisk.alter(disk, files[1]!, () => third)
    assert.strictEqual(refusal(recover(disk)).reason, "Corrupt")
  })
})
