import { assert, describe, it } from "@effect/vitest"
import * as Layout from "../../../src/kv/memory/Layout.ts"
import * as HeapLimit from "../../../src/live/memory/HeapLimit.ts"

const MIB = 1024 * 1024
const GIB = 1024 * MIB

describe("the heap size of a process", () => {
  const oldMib = (limitMib: number, flags = "", youngMib?: number) =>
    HeapLimit.oldGenerationBytes(limitMib * MIB, flags, youngMib) / MIB

  it.each([48, 96, 192])("leaves out a young generation of %i MiB", (youngMib) => {
    assert.strictEqual(oldMib(256 + youngMib, "--max-old-space-size=256"), 256)
    assert.strictEqual(oldMib(256 + youngMib, "", youngMib), 256)
    assert.isAtMost(oldMib(4096 + youngMib), 4096)
    assert.isAtLeast(oldMib(4096 + youngMib), 3900)
  })

  it("is set by the last of several flags", () => {
    assert.strictEqual(oldMib(448, "--max-old-space-size=64 --max_old_space_size=256"), 256)
  })

  it("is most of the limit on a small machine, whose young generation is small", () => {
    assert.approximately(oldMib(256 + 3), 246, 10)
  })

  it("limits the memory for keys, less what else the heap contains", () => {
    const most = HeapLimit.keysLimit(256 * MIB, 0)
    assert.isAbove(most, 200 * MIB)
    assert.isBelow(most, 256 * MIB)
    assert.strictEqual(HeapLimit.keysLimit(256 * MIB, 10 * MIB), most)
    assert.isBelow(HeapLimit.keysLimit(256 * MIB, 150 * MIB), 70 * MIB)
    assert.strictEqual(HeapLimit.keysLimit(256 * MIB, 500 * MIB), 1)
  })
})

describe("a memory limit", () => {
  it("causes no warning if the machine has enough memory, or if it is 0", () => {
    assert.isUndefined(HeapLimit.warningFor(8 * GIB, 16 * GIB))
    assert.isUndefined(HeapLimit.warningFor(0, 64 * MIB))
  })

  it("causes a warning if it exceeds the machine's memory or the capacity of a node", () => {
    const tooMuch = Layout.standard.capacityBytes + 1
    assert.match(HeapLimit.warningFor(100 * GIB, 16 * GIB) ?? "", /the machine has/)
    assert.match(
      HeapLimit.warningFor(tooMuch, 64 * GIB) ?? "",
      /short values can take at most \d+/
    )
  })
})
