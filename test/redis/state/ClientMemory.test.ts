import { assert, describe, it } from "vitest"
import * as MemoryShares from "../../../src/base/MemoryShares.ts"
import {
  ClientMemory,
  CONNECTION_BYTES,
  CROWDED,
  SHORT
} from "../../../src/redis/state/ClientMemory.ts"

const MIB = 1024 * 1024

const make = (fullness: number, frozenBytes = 0) => {
  const process = { fullness }
  const shares = { ...MemoryShares.ample, clientsBytes: 10 * MIB }
  const memory = new ClientMemory({ shares, frozenBytes, usedBytes: 0 }, () => process.fullness)
  const closed: Array<string> = []
  const hold = (name: string, mib: number, isLong = false) => {
    const holder = memory.add(() => closed.push(name))
    memory.report(holder, mib * MIB, isLong)
    return holder
  }
  const closedAt = (fullness: number) => {
    process.fullness = fullness
    memory.check()
    return closed
  }
  return { memory, closed, closedAt, hold }
}

describe("the connections of a server", () => {
  it("lose the largest when they exceed their share, and it counts no more", () => {
    const { closed, hold, memory } = make(CROWDED)
    hold("small", 3)
    const large = hold("large", 7)
    assert.isEmpty(closed)
    hold("last", 1)
    memory.report(large, 20 * MIB, false)
    memory.remove(large)
    assert.deepStrictEqual([closed, memory.bytes], [["large"], 4 * MIB])
  })

  it("may exceed their share until the process needs the memory", () => {
    const { closedAt, hold } = make(0.1)
    hold("large", 100)
    assert.isEmpty(closedAt(0.5))
    assert.deepStrictEqual(closedAt(CROWDED), ["large"])
  })

  it("start fewer requests before any is closed", () => {
    const { hold, memory } = make(CROWDED)
    const before = memory.requestsLimitBytes
    hold("half", 6)
    assert.isBelow(memory.requestsLimitBytes, before)
  })

  it("lose a long reply only if the process has grown since it began", () => {
    const { closedAt, hold, memory } = make(0.2)
    hold("early", 0, true)
    const finished = hold("finished", 0, true)
    closedAt(0.2)
    memory.report(finished, 0, false)
    assert.isEmpty(closedAt(SHORT))
    hold("late", 0, true)
    closedAt(0.8)
    assert.deepStrictEqual(closedAt(0.89), ["early"])
    assert.deepStrictEqual(closedAt(0.91), ["early", "late"])
  })

  it("lose the oldest long reply if frozen views exceed their share", () => {
    const { closedAt, hold } = make(0.2, 11 * MIB)
    for (const name of ["old", "new"]) hold(name, 0, true)
    assert.isEmpty(closedAt(0.2))
    assert.deepStrictEqual(closedAt(CROWDED), ["old"])
  })

  it("admit no further one only if they are many and memory is short", () => {
    const { closedAt, hold, memory } = make(SHORT)
    assert.isTrue(memory.admitsConnection())
    for (let count = 0; count < 10 * MIB / CONNECTION_BYTES; count++) hold("idle", 0)
    assert.isFalse(memory.admitsConnection())
    closedAt(CROWDED)
    assert.isTrue(memory.admitsConnection())
  })
})
