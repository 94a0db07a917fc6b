/**
 * Types and helpers for families of faults. A family is a function that draws one fault, or several
 * that belong together, such as a rolling restart (SwarmFaults.ts).
 */
import type { Rng } from "../engine/Rng.ts"
import type { Fault, FaultKind, Link, Target } from "./Scenario.ts"

export interface Context {
  readonly rng: Rng
  readonly nodes: number
  readonly atMicros: number
  readonly forMicros: number
  /** The election timeout. */
  readonly timeoutMicros: number
  /** Nodes whose disks a fault is allowed to damage. Such a fault takes its node off this list. */
  readonly expendable: Array<number>
}

export type Family = (context: Context) => ReadonlyArray<Fault>

/** Draws the node that a fault affects: often the leader, otherwise a random node. */
export const target = ({ rng, nodes }: Context): Target =>
  rng.chance(400) ? "leader" : rng.below(nodes)

export const single = (trouble: (context: Context) => FaultKind): Family => (context) => {
  const { atMicros, forMicros } = context
  return [{ atMicros, forMicros, trouble: trouble(context) }]
}

export const between = (
  side: ReadonlyArray<number>,
  other: ReadonlyArray<number>
): ReadonlyArray<Link> => side.flatMap((from) => other.map((to): Link => [from, to]))

export const range = (nodes: number): ReadonlyArray<number> =>
  Array.from({ length: nodes }, (_, at) => at)
