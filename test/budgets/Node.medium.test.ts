/**
 * What three nodes may use in ten seconds of a fixed load. The counts are the same in every run,
 * and each budget is about a tenth above its count. Raise a budget only for a cost that you intend.
 */
import { describe, expect, it } from "@effect/vitest"
import { LOADS } from "./Loads.ts"
import { MeteredCluster } from "./MeteredCluster.ts"

const COLUMNS = ["syncs", "diskBytes", "messages", "networkBytes", "timers", "steps"] as const

describe("a cluster stays within its budget", () => {
  it.each(
    [
      ["no requests", [0, 0, 950, 26_000, 270, 1_600]],
      ["small writes", [1_650, 1_200_000, 4_800, 1_060_000, 320, 9_000]],
      ["large writes", [140, 16_500_000, 1_400, 13_700_000, 270, 2_450]],
      ["a burst of writes", [9, 2_700_000, 1_200, 2_300_000, 270, 1_680]],
      ["reads", [0, 0, 5_700, 137_000, 270, 8_800]],
      ["a dead peer", [440, 505_000, 1_330, 405_000, 330, 2_850]]
    ] as const
  )("with %s", (load, budget) => {
    const cluster = new MeteredCluster()
    LOADS[load](cluster)
    const used = cluster.run()
    COLUMNS.forEach((name, at) => expect.soft(used[name], name).toBeLessThanOrEqual(budget[at]!))
  })
})
