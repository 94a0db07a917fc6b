/**
 * Adds Redis clients to a run, and the events that matter most to their connections: planned stops,
 * also of a node without a leader, and outages after which a node catches up by a snapshot.
 */
import type { Dice } from "../engine/Dice.js"
import type { Fault, Scenario } from "./Scenario.js"
import { range } from "./SwarmFamily.js"

const EVENTS_LIMIT = 4

/** Longer than a server that stops waits for its pending replies. */
const STOP_MICROS = 3_000_000

export const tune = (dice: Dice, scenario: Scenario): Scenario => {
  const { electionTimeoutMillis, faults, nodes, safetyMicros } = scenario
  const draw = (): ReadonlyArray<Fault> => {
    const node = dice.below(nodes)
    const atMicros = dice.below(safetyMicros)
    const forMicros = dice.exponential(1_000 * electionTimeoutMillis)
    const direction = dice.oneOf(["in", "both"] as const)
    const outage: Fault = { atMicros, forMicros, trouble: { _tag: "Isolate", node, direction } }
    const stop: Fault = {
      atMicros: atMicros + dice.below(forMicros),
      forMicros,
      trouble: { _tag: "Stop", node }
    }
    return dice.oneOf([[outage], [outage], [stop], [{
      ...outage,
      forMicros: forMicros + STOP_MICROS
    }, stop]])
  }
  const added = range(dice.between(0, EVENTS_LIMIT)).flatMap(draw)
  return {
    ...scenario,
    application: "redis",
    redisClients: dice.between(3, 5),
    faults: [...faults, ...added].sort((one, other) => one.atMicros - other.atMicros)
  }
}
