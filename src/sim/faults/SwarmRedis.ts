/**
 * Adds Redis clients to a run, and the events that matter most to their connections: planned stops,
 * also of a node without a leader, outages after which a node catches up by a snapshot, and
 * partitions and stalls of a disk that are long enough for a node to end its connections. In
 * some runs, clocks differ and jump by so little that no majority overrules them.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"

const EVENTS_LIMIT = 4

/** Longer than a server that stops waits for its pending replies. */
const STOP_MICROS = 3_000_000

const PARTITION = { perMille: 200, leastMicros: 5_000_000, mostMicros: 9_000_000 }

const STALL_PER_MILLE = 200

/** The election timeouts after which a leader with a stalled disk has a successor. */
const STEP_DOWN_TIMEOUTS = 5

/** Around the bound for the TTLs of a follower, and far beyond it. */
const SKEWS = { perMille: 500, millis: [40, 200, 1_500], jumps: 3 } as const

const withSmallSkews = (rng: Rng, scenario: Scenario): Scenario => {
  if (!rng.chance(SKEWS.perMille)) return scenario
  const { clocks, faults, nodes, safetyMicros } = scenario
  const limit = rng.oneOf(SKEWS.millis)
  const jumps = range(rng.between(0, SKEWS.jumps)).map((): Fault => ({
    atMicros: rng.below(safetyMicros),
    forMicros: 0,
    trouble: { _tag: "Jump", node: rng.below(nodes), millis: rng.between(-limit, limit) }
  }))
  return {
    ...scenario,
    clocks: clocks.map((clock) => ({ ...clock, skewMillis: rng.between(-limit, limit) })),
    faults: [...faults, ...jumps].sort((one, other) => one.atMicros - other.atMicros)
  }
}

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  const { electionTimeoutMillis, faults, nodes, safetyMicros } = scenario
  const draw = (): ReadonlyArray<Fault> => {
    const node = rng.below(nodes)
    const atMicros = rng.below(safetyMicros)
    const forMicros = rng.exponential(1_000 * electionTimeoutMillis)
    const direction = rng.oneOf(["in", "both"] as const)
    const outage: Fault = { atMicros, forMicros, trouble: { _tag: "Isolate", node, direction } }
    const stop: Fault = {
      atMicros: atMicros + rng.below(forMicros),
      forMicros,
      trouble: { _tag: "Stop", node }
    }
    return rng.oneOf([
      [outage],
      [outage],
      [stop],
      [{
        ...outage,
        forMicros: forMicros + STOP_MICROS
      }, stop]
    ])
  }
  const added = range(rng.between(0, EVENTS_LIMIT)).flatMap(draw)
  const redisClients = rng.between(3, 5)
  const partition: Fault = {
    atMicros: rng.below(safetyMicros),
    forMicros: rng.between(PARTITION.leastMicros, PARTITION.mostMicros),
    trouble: {
      _tag: "Isolate",
      node: rng.chance(500) ? "leader" : rng.below(nodes),
      direction: "both"
    }
  }
  const hasPartition = rng.chance(PARTITION.perMille)
  // It begins after the other faults, because it only matters while the other nodes commit.
  const stall: Fault = {
    atMicros: safetyMicros,
    forMicros: partition.forMicros + STEP_DOWN_TIMEOUTS * 1_000 * electionTimeoutMillis,
    trouble: { _tag: "Stall", node: rng.chance(500) ? "leader" : rng.below(nodes) }
  }
  const long = hasPartition ? [partition] : rng.chance(STALL_PER_MILLE) ? [stall] : []
  return withSmallSkews(rng, {
    ...scenario,
    application: "redis",
    redisClients,
    safetyMicros: safetyMicros + (long[0]?.forMicros ?? 0),
    faults: [...faults, ...added, ...long].sort((one, other) => one.atMicros - other.atMicros)
  })
}
