/** The faults that destroy data which a node has synced. */
import type { Scenario } from "./Scenario.js"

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
