/**
 * Sequences of faults that lead a cluster into states in which consensus bugs show. Independent
 * faults rarely lead to such states.
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind, Link, Operation, Target } from "./Scenario.ts"
import type { Family } from "./SwarmFamily.ts"
import { between, range } from "./SwarmFamily.ts"

/** Breaks connections although no process has died, in some runs repeatedly. */
export const resets: Family = ({ atMicros, rng, forMicros, nodes }) => {
  const all = rng.shuffle(between(range(nodes), range(nodes)).filter(([a, b]) => a !== b))
  const links = all.slice(0, rng.between(1, Math.max(1, all.length)))
  return Array.from({ length: rng.between(1, 5) }, (_, at): Fault => ({
    atMicros: atMicros + Math.floor(at * forMicros / 4),
    forMicros: 1,
    trouble: { _tag: "Reset", links }
  }))
}

export interface FaultSequence {
  readonly atMicros: number
  readonly untilMicros: number
  readonly faults: ReadonlyArray<Fault>
  /** The node that receives many requests at once, and when. */
  readonly burst: Burst
  /** The node that returns after an outage and catches up, and when it returns. */
  readonly returns?: Omit<Burst, "forMicros">
}

interface Burst {
  readonly node: Operation["node"]
  readonly atMicros: number
  readonly forMicros: number
}

type Kind = (rng: Rng, nodes: number, atMicros: number, timeoutMicros: number) => FaultSequence

const fault = (atMicros: number, forMicros: number, trouble: FaultKind): Fault => ({
  atMicros: Math.max(0, Math.floor(atMicros)),
  forMicros: Math.max(1, Math.floor(forMicros)),
  trouble
})

const linksOf = (node: number, nodes: number): ReadonlyArray<Link> => {
  const others = range(nodes).filter((other) => other !== node)
  return [...between([node], others), ...between(others, [node])]
}

/** Picks random faults for a node that is catching up after an outage. */
const faultsWhileCatchingUp = (
  rng: Rng,
  node: number,
  nodes: number,
  atMicros: number,
  timeoutMicros: number
): ReadonlyArray<Fault> => {
  const soon = atMicros + rng.below(timeoutMicros >> 1)
  const awhile = rng.below(2 * timeoutMicros)
  const reset = (at: number) => fault(at, 1, { _tag: "Reset", links: linksOf(node, nodes) })
  const stall = fault(atMicros - 1, timeoutMicros, { _tag: "Stall", node })
  const slow = fault(soon - rng.below(timeoutMicros >> 2), timeoutMicros, { _tag: "Stall", node })
  return rng.weighted<ReadonlyArray<Fault>>([
    [[], 2],
    [[fault(atMicros - 1, awhile, { _tag: "Crash", node, while: "writing" })], 2],
    [[fault(atMicros - 1, awhile, { _tag: "Crash", node, while: "synced" })], 2],
    [[fault(atMicros - 1, awhile, { _tag: "Crash", node, while: "installing" })], 2],
    [[stall, fault(soon, awhile >> 2, { _tag: "Crash", node, while: "any" })], 3],
    // Crash while the disk is slow: the node has entered the new term, but the entries it has
    // received since are not on its disk yet.
    [[slow, fault(soon, awhile >> 2, { _tag: "Crash", node, while: "any" })], 3],
    [[stall, reset(soon)], 1],
    [[reset(soon), reset(soon + (awhile >> 2))], 1],
    [[fault(soon, awhile, { _tag: "Crash", node: "leader", while: "any" })], 2],
    [[fault(soon, 1, { _tag: "Transfer", node: "leader", to: node })], 2]
  ])
}

/**
 * Isolates a leader while many clients send it requests, so that it appends entries that no other
 * node has. The others elect a new leader. Then the old leader returns.
 */
const deposed: Kind = (rng, nodes, atMicros, timeoutMicros) => {
  const node = rng.below(nodes)
  const cutMicros = atMicros + rng.below(timeoutMicros)
  const forMicros = Math.floor(timeoutMicros * rng.between(10, 50) / 10)
  const untilMicros = cutMicros + forMicros
  const direction = rng.oneOf(["both", "both", "out", "in"] as const)
  return {
    atMicros,
    returns: { node, atMicros: untilMicros },
    untilMicros: untilMicros + timeoutMicros,
    burst: { node, atMicros: cutMicros, forMicros: timeoutMicros },
    faults: [
      fault(atMicros, 1, { _tag: "Transfer", node: "leader", to: node }),
      fault(cutMicros, forMicros, { _tag: "Isolate", node, direction }),
      ...faultsWhileCatchingUp(rng, node, nodes, untilMicros, timeoutMicros)
    ]
  }
}

/** Disables a node until the others have compacted entries that it lacks. */
const leftBehind: Kind = (rng, nodes, atMicros, timeoutMicros) => {
  const node = rng.below(nodes)
  const forMicros = timeoutMicros * rng.between(1, 5)
  const untilMicros = atMicros + forMicros
  const trouble = rng.oneOf<FaultKind>([
    { _tag: "Isolate", node, direction: "both" },
    { _tag: "Isolate", node, direction: "in" },
    { _tag: "Crash", node, while: "writing" },
    { _tag: "Kill", node, while: "any" },
    { _tag: "Pause", node }
  ])
  return {
    atMicros,
    returns: { node, atMicros: untilMicros },
    untilMicros: untilMicros + timeoutMicros,
    burst: { node: "leader", atMicros, forMicros },
    faults: [
      fault(atMicros, forMicros, trouble),
      ...faultsWhileCatchingUp(rng, node, nodes, untilMicros, timeoutMicros)
    ]
  }
}

/**
 * Disables the leader, and stalls the disks or the links of some nodes, so that their votes arrive
 * late.
 */
const lateVotes: Kind = (rng, nodes, atMicros, timeoutMicros) => {
  const goneMicros = timeoutMicros * rng.between(2, 5)
  const lateMicros = atMicros + timeoutMicros
  const late = (): number => (timeoutMicros >> 1) + rng.below(2 * timeoutMicros)
  const gone = rng.oneOf<FaultKind>([
    { _tag: "Crash", node: "leader", while: "any" },
    { _tag: "Isolate", node: "leader", direction: "both" },
    { _tag: "Isolate", node: "leader", direction: "out" },
    { _tag: "Pause", node: "leader" }
  ])
  const voters = range(nodes).filter(() => rng.chance(500))
  const answers = voters.map((node) => {
    const others = range(nodes).filter((other) => other !== node)
    return fault(
      lateMicros + rng.below(timeoutMicros),
      late(),
      rng.chance(500) ? { _tag: "Stall", node } : { _tag: "Clog", links: between([node], others) }
    )
  })
  return {
    atMicros,
    untilMicros: atMicros + goneMicros + timeoutMicros,
    burst: { node: "leader", atMicros, forMicros: goneMicros },
    faults: [fault(atMicros, goneMicros, gone), ...answers]
  }
}

/** Cuts the power of nodes, mostly at the end of a sync, when the next write has not begun yet. */
const betweenSyncs: Kind = (rng, nodes, atMicros, timeoutMicros) => {
  const faults: Array<Fault> = []
  let nextMicros = atMicros
  for (let left = rng.between(2, 5); left > 0; left--) {
    const forMicros = timeoutMicros + rng.below(timeoutMicros)
    const node = rng.oneOf<Target>(["leader", "candidate", rng.below(nodes), rng.below(nodes)])
    const when = rng.oneOf(["synced", "synced", "writing"] as const)
    faults.push(fault(nextMicros, forMicros, { _tag: "Crash", node, while: when }))
    nextMicros += rng.below(2 * timeoutMicros)
  }
  return {
    atMicros,
    untilMicros: nextMicros + timeoutMicros,
    burst: { node: "leader", atMicros, forMicros: nextMicros - atMicros + 1 },
    faults
  }
}

export const draw: Kind = (rng, nodes, atMicros, timeoutMicros) =>
  rng.weighted<Kind>([[deposed, 5], [leftBehind, 3], [lateVotes, 3], [betweenSyncs, 2]])(
    rng,
    nodes,
    atMicros,
    timeoutMicros
  )
