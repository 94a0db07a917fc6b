/**
 * In some runs, makes the members sync their logs only once a second. A node that loses power may
 * then lack entries that it has acknowledged (raft/election/Rejoining.ts). This module has its own
 * random generator, so that it does not change the other random choices for a seed.
 */
import type { Rng } from "../engine/Rng.ts"
import * as Damage from "./Damage.ts"
import type { Fault, FaultKind, Scenario } from "./Scenario.ts"
import { range } from "./SwarmFamily.ts"

const RUNS_PER_MILLE = 250

/** Chance that an `everysec` run gets extra faults, in which nodes lose acknowledged entries. */
const LOSSES_PER_MILLE = 700

export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  const isChosen = rng.chance(RUNS_PER_MILLE)
  // Sync every write in runs that destroy synced data: the cluster would not survive if other nodes
  // also lost unsynced data.
  const hasDamage = Damage.nodesOf(scenario).size > 0
  if (!isChosen || hasDamage) return scenario
  const losses = scenario.nodes > 2 && rng.chance(LOSSES_PER_MILLE)
    ? drawLosses(rng, scenario)
    : []
  return {
    ...scenario,
    faults: [...scenario.faults, ...losses].sort((one, other) => one.atMicros - other.atMicros),
    sync: "everysec"
  }
}

/**
 * Cuts off the largest possible minority, so that a bare majority commits entries. One node of the
 * majority then loses its power, and may lose these entries. At about the same time, this node
 * restarts, the leader dies, and the minority is reconnected. The restarted node and the minority
 * could then elect a leader that lacks the entries.
 */
const drawLosses = (
  rng: Rng,
  { electionTimeoutMillis, nodes, safetyMicros }: Scenario
): ReadonlyArray<Fault> => {
  const timeoutMicros = 1_000 * electionTimeoutMillis
  const faults: Array<Fault> = []
  const add = (atMicros: number, forMicros: number, trouble: FaultKind): void => {
    faults.push({
      atMicros: Math.floor(atMicros),
      forMicros: Math.max(1, Math.floor(forMicros)),
      trouble
    })
  }
  const some = (least: number, most: number): number =>
    timeoutMicros * rng.between(10 * least, 10 * most) / 10
  for (let at = some(2, 5); at < safetyMicros; at += some(8, 14)) {
    const [loser, ...others] = rng.shuffle([...range(nodes)])
    const cutOff = others.slice(0, (nodes - 1) >> 1)
    const cutMicros = some(0.3, 2)
    const end = at + cutMicros
    for (const node of cutOff) add(at, cutMicros, { _tag: "Isolate", node, direction: "both" })
    // `loser` is the node that loses power. Sometimes it restarts while the old leader still runs.
    add(end - some(0, 0.5), some(0, 0.3), { _tag: "Crash", node: loser!, while: "any" })
    add(end, some(3, 6), { _tag: "Kill", node: "leader", while: "any" })
  }
  return faults
}
