/** The chores of a leader, with its real clock and store. Each command is applied at once. */
import { describe, expect, it } from "vitest"
import * as Levels from "../../../src/contract/Levels.ts"
import * as Machine from "../../../src/kv/Machine.ts"
import { Store } from "../../../src/kv/store/Store.ts"
import { EARLIEST_MILLIS, TIMEOUT_MILLIS } from "../../../src/kv/store/TimeReset.ts"
import { ClusterClock } from "../../../src/node/checks/ClusterClock.ts"
import { LeaderChores } from "../../../src/node/LeaderChores.ts"
import { TICK_MILLIS } from "../../../src/node/Ticker.ts"

const HOUR = 3_600_000
const START = EARLIEST_MILLIS + 1_000 * HOUR

/**
 * Makes n1 the leader of a number of `voters`. The log has the true time of the start plus
 * `aheadMillis`.
 */
const leader = (voters: number, aheadMillis: number) => {
  const world = { elapsed: 0, errors: Array(voters).fill(aheadMillis), term: 1 }
  const timeOf = (node: number) => START + world.elapsed + world.errors[node]
  const clock = new ClusterClock("n1", {
    currentTimeMillisUnsafe: () => timeOf(0),
    monotonicTimeNanosUnsafe: () => BigInt(world.elapsed) * 1_000_000n
  } as never)
  clock.voters = world.errors.map((_, node) => `n${node + 1}`)
  const store = new Store()
  const chores = new LeaderChores(Machine.chores(store), clock)
  const turn = (hasWrites: boolean) => {
    for (let node = 1; node < voters; node++) {
      clock.heard(`n${node + 1}`, timeOf(node), world.elapsed)
    }
    const now = world.elapsed / TICK_MILLIS
    chores.turn({ applied: store.index, now, role: "Leader", term: world.term })
    for (const { command, done } of chores.next(hasWrites)) {
      Machine.apply(store, command, store.index + 1, Levels.CHECKS)
      done()
    }
  }
  turn(true)
  /** Idles with these errors of the clocks. Returns by how many hours the log is then ahead. */
  const idle = (millis: number, ...errors: Array<number>) => {
    world.errors = errors
    for (const end = world.elapsed + millis; world.elapsed < end; world.elapsed += 100) turn(false)
    return Math.round((store.timeMillis - START) / HOUR)
  }
  /** A new leader does its first chore after `busyMillis`, as if it had to read its log first. */
  const elect = (busyMillis: number) => {
    const now = world.elapsed / TICK_MILLIS
    chores.turn({ applied: store.index, now, role: "Leader", term: ++world.term })
    world.elapsed += busyMillis
  }
  return { idle, elect }
}

describe("the time of the log", () => {
  it.each([1, 3])("is set back when %i clocks have been corrected for a while", (voters) => {
    const { idle } = leader(voters, HOUR)
    const right = Array(voters).fill(0)
    expect(idle(TIMEOUT_MILLIS, ...right)).toBe(1)
    expect(idle(200, ...right)).toBe(0)
  })

  it("is not set back by one clock of three", () => {
    expect(leader(3, 0).idle(3 * TIMEOUT_MILLIS, -HOUR, 0, 0)).toBe(0)
    expect(leader(3, 0).idle(3 * TIMEOUT_MILLIS, -HOUR, 0, HOUR)).toBe(0)
  })

  it("is not set back by a clock that is behind for a short time, again and again", () => {
    const { idle } = leader(1, 0)
    for (let round = 0; round < 3; round++) {
      expect(idle(TIMEOUT_MILLIS - 1_000, -HOUR)).toBe(0)
      idle(200, 0)
    }
  })

  it("is not set back by a machine that has booted without a clock", () => {
    expect(leader(1, 0).idle(3 * TIMEOUT_MILLIS, -START)).toBe(0)
  })

  it.each([0, 5_000])("is watched for the whole time by a new leader, from %i ms on", (millis) => {
    const { elect, idle } = leader(1, HOUR)
    idle(TIMEOUT_MILLIS - 1_000, 0)
    elect(millis)
    expect(idle(TIMEOUT_MILLIS - 1_000, 0)).toBe(1)
    expect(idle(2_000, 0)).toBe(0)
  })
})
