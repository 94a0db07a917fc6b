import { describe, expect, it } from "@effect/vitest"
import * as ScriptMemory from "../../../src/live/memory/ScriptMemory.ts"

const GIB = 2 ** 30

/** A process with a heap of 1 GiB on a machine of 10 GiB. A collection leaves `heapBytes` alive. */
const processWith = (heapBytes: number) => {
  const usage = { heapBytes, outsideBytes: 0, processBytes: GIB }
  const heap = { aliveBytes: heapBytes, collections: 0 }
  const begin = ScriptMemory.guards({
    heapLimitBytes: GIB,
    machineBytes: 10 * GIB,
    measure: () => ({ ...usage }),
    collect: () => {
      usage.heapBytes = heap.aliveBytes
      heap.collections++
    }
  })
  return { begin, heap, usage }
}

describe("the memory of a script", () => {
  it.each(
    [
      ["heapBytes", 0.7],
      ["processBytes", 7],
      ["outsideBytes", 1]
    ] as const
  )("has room while %s is below %f GiB", (measure, limit) => {
    const { begin, usage } = processWith(0.1 * GIB)
    const hasRoom = begin()
    usage[measure] = 0.99 * limit * GIB
    expect(hasRoom(0)).toBe(true)
    usage[measure] = 1.01 * limit * GIB
    expect(hasRoom(0)).toBe(false)
  })

  it("may grow a little on a node that is full already, but not on one that is about to end", () => {
    const hasRoom = processWith(0.8 * GIB).begin()
    expect([hasRoom(0.04 * GIB), hasRoom(0.06 * GIB)]).toEqual([true, false])
    expect(processWith(0.9 * GIB).begin()(0)).toBe(false)
  })

  it("does not include its garbage, which is collected only now and then", () => {
    const { begin, heap, usage } = processWith(0.55 * GIB)
    const hasRoom = begin()
    usage.heapBytes = heap.aliveBytes = 0.699 * GIB
    for (let step = 0; step < 100; step++) {
      usage.heapBytes += 0.002 * GIB
      expect(hasRoom(0)).toBe(true)
    }
    expect(heap.collections).toBe(4)
    usage.heapBytes = heap.aliveBytes = 0.76 * GIB
    expect(hasRoom(0)).toBe(false)
  })

  it("may take a part of what is left of a machine that is nearly full", () => {
    const { begin, usage } = processWith(0.1 * GIB)
    usage.processBytes = 9.6 * GIB
    const hasRoom = begin()
    expect([hasRoom(0.09 * GIB), hasRoom(0.11 * GIB)]).toEqual([true, false])
  })

  it("does not include the garbage of the script before it", () => {
    const { begin, usage } = processWith(0.1 * GIB)
    const first = begin()
    usage.heapBytes = 0.71 * GIB
    expect(first(0)).toBe(false)
    expect(begin()(0.5 * GIB)).toBe(true)
  })
})
