/** The faults that destroy data which a node has synced. */
import type { Scenario } from "./Scenario.ts"

/** The nodes whose disks the scenario damages permanently, at any time. */
export const nodesOf = ({ faults }: Scenario): ReadonlySet<number> => {
  const damaged = new Set<number>()
  for (const { trouble } of faults) {
    switch (trouble._tag) {
      case "Rot":
      case "Misdirect":
      case "Wipe":
      case "Restore":
        damaged.add(trouble.node)
    }
  }
  return damaged
}

/**
 * Whether the cluster must stay safe. It must if fewer than half of the members have disks that
 * lose synced data. More may lose their whole folders, if one member keeps its folder.
 */
export const isSurvivable = (scenario: Scenario): boolean => {
  const members = scenario.nodes - scenario.spares
  const faults = scenario.faults.filter(({ trouble }) => trouble._tag !== "Wipe")
  const isOnlyWiped = nodesOf({ ...scenario, faults }).size === 0
  return (isOnlyWiped ? 1 : 2) * nodesOf(scenario).size < members
}
