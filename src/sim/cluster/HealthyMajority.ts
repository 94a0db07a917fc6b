/**
 * Chooses the healthy majority: the nodes that are free of faults in the last phase of a run, which
 * checks liveness (Liveness.ts). Cuts these nodes off from all other nodes.
 */
import type { World } from "../engine/World.ts"
import * as Damage from "../faults/Damage.ts"
import type { Link, Scenario } from "../faults/Scenario.ts"

/** The nodes that the healthy majority is chosen from. */
export interface PossibleVoters {
  /** Nodes that have a vote, or may have one soon. */
  readonly members: ReadonlyArray<number>
  /**
   * Whether `nodes` are a majority under every configuration that may be in force in the liveness
   * phase.
   */
  readonly isMajority: (nodes: ReadonlyArray<number>) => boolean
}

/**
 * Chooses a random majority that contains only nodes with undamaged disks. Returns undefined if
 * there is none. Each of these rules applies in half of the runs:
 *
 * - Choose as few nodes as possible.
 * - Leave out the current leader, if possible.
 * - Prefer the `faulty` nodes, so that they have to recover.
 */
export const choose = (
  { chooser, scenario }: World,
  { isMajority, members }: PossibleVoters,
  leader: number | undefined,
  faulty: ReadonlyArray<number>
): ReadonlyArray<number> | undefined => {
  const majority = (members.length >> 1) + 1
  const sound = members.filter((node) => !hasDamagedDisk(scenario, node))
  if (!isMajority(sound)) return undefined
  const followers = sound.filter((node) => node !== leader)
  const excludesLeader = isMajority(followers) && chooser.pick("process", 2) === 1
  const rest = excludesLeader ? followers : sound
  const isMinimal = chooser.pick("process", 2) === 1
  const spare = Math.max(0, rest.length - majority)
  const size = isMinimal ? 0 : rest.length - chooser.pick("process", spare + 1)
  const first = chooser.pick("process", 2) === 1
    ? rest.filter((node) => faulty.includes(node))
    : []
  const others = rest.filter((node) => !first.includes(node))
  const healthy: Array<number> = []
  while (healthy.length < size || !isMajority(healthy)) {
    const from = first.length > 0 ? first : others
    healthy.push(...from.splice(chooser.pick("process", from.length), 1))
  }
  return healthy.sort((one, other) => one - other)
}

/**
 * Returns the links to cut between the healthy majority and the other nodes. Afterwards, a node
 * outside the majority cannot send to it, cannot receive from it, or can do neither. If such a node
 * kept some links in both directions, it might remain the leader forever.
 */
export const permanentCuts = (
  { chooser, scenario }: World,
  healthy: ReadonlyArray<number>
): ReadonlyArray<Link> => {
  const links: Array<Link> = []
  for (const node of range(scenario.nodes)) {
    if (healthy.includes(node)) continue
    const how = chooser.pick("process", 3)
    for (const member of healthy) {
      if (how !== 1) links.push([node, member])
      if (how !== 0) links.push([member, node])
    }
  }
  return links
}

export const range = (nodes: number): Array<number> =>
  Array.from({ length: nodes }, (_, node) => node)

/** Whether the scenario damages this node's disk permanently, at any time. */
export const hasDamagedDisk = (scenario: Scenario, node: number): boolean =>
  Damage.nodesOf(scenario).has(node)
