import { describe, expect, it } from "vitest"
import { ClusterClock, READING_MILLIS } from "../../../src/node/checks/ClusterClock.ts"

const DAY = 86_400_000

/** The clock of n1, which has heard peers whose clocks are `offsets` ahead of the true time. */
const make = (offsets: ReadonlyArray<number>, { roundTrip = 0, voters = 3 } = {}) => {
  const world = { now: 10 * DAY, error: 0 }
  const time = new ClusterClock("n1", {
    currentTimeMillisUnsafe: () => world.now + world.error,
    monotonicTimeNanosUnsafe: () => BigInt(world.now) * 1_000_000n
  } as never)
  time.voters = Array.from({ length: voters }, (_, at) => `n${at + 1}`)
  const hear = (offset: number, at: number) =>
    time.heard(`n${at + 2}`, world.now + offset, world.now - roundTrip)
  offsets.forEach(hear)
  /** The error of the time that n1 uses when its own clock has this one. */
  const errorWith = (error: number, laterMillis = 0) => {
    Object.assign(world, { error, now: world.now + laterMillis })
    return time.nowMillis() - world.now
  }
  return Object.assign(errorWith, { hear, time })
}

describe("a node's time", () => {
  it("is the majority's from the first reading after a jump, and else its own", () => {
    const errorWith = make([0, 0])
    expect([0, DAY, -DAY, 2_500].map((each) => errorWith(each, 7))).toEqual([0, 0, 0, 2_500])
  })

  it("is its own without a majority of the voters that agrees", () => {
    expect(make([0, 5_000])(DAY)).toBe(DAY)
    expect(make([0])(DAY)).toBe(DAY)
    expect(make([0, 0], { voters: 4 })(DAY)).toBe(DAY)
    expect(make([0, 0], { voters: 1 })(DAY)).toBe(DAY)
    expect(make([0, -DAY, 0, 0], { voters: 5 })(DAY)).toBe(0)
  })

  it("ignores readings that have waited during a pause, or are old", () => {
    expect(make([-9_000, -9_000], { roundTrip: 9_000 })(0)).toBe(0)
    expect(make([0, 0])(DAY, READING_MILLIS + 1)).toBe(DAY)
  })
})

describe("a node's time is close to that of a peer", () => {
  const isClose = (error: number, { later = 0, peer = "n2", roundTrip = 0 } = {}) => {
    const errorWith = make([0, DAY], { roundTrip })
    errorWith(error, later)
    return errorWith.time.isCloseTo(peer, errorWith.time.nowMillis(), 0)
  }

  it("if they are at most 50 ms apart", () => {
    expect([-51, -50, 50, 51].map((error) => isClose(error))).toEqual([false, true, true, false])
  })

  it("wherever in its round trip the reading was taken", () => {
    expect([-21, -20, 50].map((error) => isClose(error, { roundTrip: 30 })))
      .toEqual([false, true, true])
    expect(isClose(50, { roundTrip: 101 })).toBe(false)
  })

  it("only with a reading of the last 3 s, unless the peer is the node itself", () => {
    expect([3_000, 3_001].map((later) => isClose(0, { later }))).toEqual([true, false])
    expect(["n1", "n3", "n4"].map((peer) => isClose(0, { peer }))).toEqual([true, false, false])
  })

  it("only if it was so when the read was granted", () => {
    const { time } = make([0, 0])
    const since = (millis: number) => time.isCloseTo("n2", time.nowMillis() - millis, 200)
    expect([-51, 0, 250, 251].map(since)).toEqual([false, true, true, false])
  })
})

describe("a clock that was overruled", () => {
  const overruled = () => {
    const errorWith = make([0, 0])
    expect([errorWith(DAY), errorWith(DAY, 10 * READING_MILLIS)]).toEqual([0, 0])
    return errorWith
  }

  it("stays so without a majority, wherever it jumps next", () => {
    const errorWith = overruled()
    errorWith.hear(0, 0)
    expect([DAY, -DAY, 0].map((error) => errorWith(error, 1_000))).toEqual([0, 0, 0])
  })

  it("counts again when a majority agrees with it", () => {
    const errorWith = overruled()
    errorWith.hear(DAY, 0)
    expect([errorWith(DAY), errorWith(DAY, 10 * READING_MILLIS)]).toEqual([DAY, DAY])
  })

  it("counts again when its node is the only voter", () => {
    const errorWith = overruled()
    errorWith.time.voters = ["n1"]
    expect(errorWith(DAY, 1_000)).toBe(DAY)
  })
})
