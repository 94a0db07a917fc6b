/**
 * Generates random membership changes for a run. Operators add, remove and replace one or several
 * nodes, sometimes during a fault of the leader or of a new member. This file has its own random
 * generator, so that it does not affect the other random choices for a seed.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind, Scenario, Target } from "./Scenario.ts"

/** Share of runs in which the members change. */
const PRESENT_PER_MILLE = 500

/** Maximum number of nodes, including those that are added later. */
const NODES_LIMIT = 9

/**
 * Adds membership changes to the scenario, and spare nodes that can join. Removes the faults that
 * wipe a disk, because a node that joins later could not detect that a peer has lost its data.
 */
export const tune = (rng: Rng, scenario: Scenario): Scenario => {
  const { clocks, electionTimeoutMillis, faults, nodes, safetyMicros } = scenario
  if (!rng.chance(PRESENT_PER_MILLE) || nodes >= NODES_LIMIT) return scenario
  const spares = Math.min(rng.between(1, 4), NODES_LIMIT - nodes)
  const changes = draw(rng, nodes + spares, safetyMicros, 1_000 * electionTimeoutMillis)
  const kept = faults.filter(({ trouble }) => trouble._tag !== "Wipe")
  return {
    ...scenario,
    nodes: nodes + spares,
    spares,
    clocks: Array.from({ length: nodes + spares }, (_, node) => clocks[node % nodes]!),
    faults: [...kept, ...changes].sort((one, other) => one.atMicros - other.atMicros)
  }
}

type ChangeMembers = Extract<FaultKind, { readonly _tag: "ChangeMembers" }>

const draw = (
  rng: Rng,
  nodes: number,
  safetyMicros: number,
  timeoutMicros: number
): ReadonlyArray<Fault> => {
  const gapMicros = timeoutMicros * rng.oneOf([1, 3, 6, 15])
  const withFaults = rng.chance(700)
  // In some runs, operators request the next change before the previous one is complete.
  const overlaps = rng.chance(400)
  const faults: Array<Fault> = []
  let atMicros = 2 * timeoutMicros + rng.exponential(gapMicros)
  while (atMicros < safetyMicros) {
    if (withFaults && rng.chance(250)) {
      faults.push(...changeByIsolatedLeader(rng, atMicros, nodes, timeoutMicros))
    } else faults.push({ atMicros, forMicros: 1, trouble: change(rng, nodes) })
    if (overlaps && rng.chance(500)) {
      const laterMicros = atMicros + 1 + rng.below(rng.oneOf([1_000, 10_000, 100_000]))
      const again = { ...change(rng, nodes), node: "leader" } as const
      faults.push({ atMicros: laterMicros, forMicros: 1, trouble: again })
    }
    if (withFaults && rng.chance(600)) {
      faults.push(...concurrentFault(rng, atMicros, nodes, timeoutMicros))
    }
    atMicros += 1 + rng.exponential(gapMicros)
  }
  return rng.chance(700)
    ? [...faults, ...unfinished(rng, safetyMicros, nodes, timeoutMicros)]
    : faults
}

/**
 * A membership change that is unfinished when the liveness phase begins, and the faults that
 * interrupt the change.
 */
const unfinished = (
  rng: Rng,
  safetyMicros: number,
  nodes: number,
  timeoutMicros: number
): ReadonlyArray<Fault> => {
  const atMicros = Math.max(0, safetyMicros - timeoutMicros - rng.below(3 * timeoutMicros))
  const laterMicros = atMicros + rng.below(timeoutMicros)
  const forMicros = 10 * timeoutMicros
  const request = { ...change(rng, nodes), node: "leader" } as const
  const tag = rng.oneOf(["Kill", "Crash"] as const)
  const leaderFault: Fault = {
    atMicros: laterMicros,
    forMicros,
    trouble: { _tag: tag, node: "leader", while: "any" }
  }
  switch (rng.oneOf(["deaf", "missing", "leaving"] as const)) {
    case "deaf": {
      // The new node was added as a learner, and soon receives no more messages.
      const [node] = request.order
      const direction = rng.oneOf(["in", "both"] as const)
      return [
        { atMicros, forMicros: 1, trouble: { ...request, add: 1 } },
        { ...leaderFault, trouble: { _tag: "Isolate", node: node!, direction } }
      ]
    }
    case "missing":
      // The new node is down when it becomes a voter, and its vote is needed once the leader fails.
      return [
        { atMicros, forMicros: 1, trouble: { ...request, add: 1, remove: 0 } },
        { atMicros, forMicros, trouble: { _tag: tag, node: "newcomer", while: "any" } },
        { ...leaderFault, atMicros: safetyMicros - 1 }
      ]
    case "leaving": {
      const leaves = { ...request, remove: 1, isLeaderFirst: true } as const
      if (rng.chance(500)) {
        // Isolate the leader while no other node has the joint configuration, and then crash it.
        return [
          { atMicros, forMicros: 1, trouble: leaves },
          { atMicros, forMicros, trouble: { _tag: "Isolate", node: "leaver", direction: "out" } },
          leaderFault
        ]
      }
      // The leader appends the entry for its own removal, and crashes before any other node has
      // that entry (thesis 4.2.2, figure 4.6). Crash it late, so that the liveness phase usually
      // begins before the other nodes can elect a leader and continue without the entry.
      const lateMicros = Math.max(0, safetyMicros - rng.below(2 * timeoutMicros))
      const node = "outsider"
      const direction = "out"
      return [
        { atMicros: lateMicros, forMicros: 1, trouble: leaves },
        { atMicros: lateMicros, forMicros, trouble: { _tag: "Isolate", node, direction } },
        { atMicros: lateMicros, forMicros, trouble: { _tag: tag, node, while: "synced" } }
      ]
    }
  }
}

/**
 * Chooses at random how many members to add and to remove. The nodes are selected only when the
 * change is requested, because the members at that time are not known in advance.
 */
const change = (rng: Rng, nodes: number): ChangeMembers => {
  const [add, remove] = rng.weighted<readonly [number, number]>([
    [[1, 0], 5],
    [[0, 1], 4],
    [[1, 1], 6],
    [[2, 0], 2],
    [[2, 2], 2],
    [[3, 3], 1],
    [[1, 2], 1],
    [[0, 2], 1]
  ])
  return {
    _tag: "ChangeMembers",
    node: rng.chance(500) ? "leader" : rng.below(nodes),
    add,
    remove,
    order: rng.shuffle(Array.from({ length: nodes }, (_, node) => node)),
    isLeaderFirst: rng.chance(300)
  }
}

/**
 * An isolated leader is asked for a change of members. The other nodes elect a new leader. The new
 * leader is asked for another change. Then the old leader returns with its uncommitted change.
 */
const changeByIsolatedLeader = (
  rng: Rng,
  atMicros: number,
  nodes: number,
  timeoutMicros: number
): ReadonlyArray<Fault> => {
  const request = { ...change(rng, nodes), node: "leader" } as const
  const laterMicros = atMicros + timeoutMicros + rng.below(2 * timeoutMicros)
  return [
    {
      atMicros: Math.max(0, atMicros - rng.below(2_000)),
      forMicros: timeoutMicros + rng.below(3 * timeoutMicros),
      trouble: { _tag: "Isolate", node: "leader", direction: rng.oneOf(["out", "both"]) }
    },
    { atMicros, forMicros: 1, trouble: request },
    { atMicros: laterMicros, forMicros: 1, trouble: { ...change(rng, nodes), node: "leader" } }
  ]
}

/** A fault of the leader or of a random node, shortly before the change, during it or after it. */
const concurrentFault = (
  rng: Rng,
  changeMicros: number,
  nodes: number,
  timeoutMicros: number
): ReadonlyArray<Fault> => {
  const node: Target = rng.chance(500) ? "leader" : rng.below(nodes)
  const trouble = rng.oneOf<FaultKind>([
    { _tag: "Isolate", node, direction: "both" },
    { _tag: "Isolate", node, direction: "in" },
    { _tag: "Isolate", node, direction: "out" },
    { _tag: "Pause", node },
    { _tag: "Stall", node },
    { _tag: "Kill", node, while: "any" },
    { _tag: "Kill", node, while: "writing" },
    { _tag: "Crash", node, while: "writing" },
    { _tag: "Crash", node, while: "any" }
  ])
  const atMicros = changeMicros + rng.between(-2_000, rng.oneOf([2_000, 20_000, 200_000]))
  const forMicros = 1 + rng.below(4 * timeoutMicros)
  const fault: Fault = { atMicros: Math.max(0, atMicros), forMicros, trouble }
  if (!rng.chance(300)) return [fault]
  // Request another change while the first may be in progress, possibly under a new leader.
  const laterMicros = atMicros + rng.below(3 * timeoutMicros)
  return [fault, { atMicros: Math.max(0, laterMicros), forMicros: 1, trouble: change(rng, nodes) }]
}
