/**
 * Runs short random schedules and checks the whole history of each (Oracles.ts).
 * RAFTCACHE_CLUSTER_SCHEDULES is their number, RAFTCACHE_CLUSTER_SEED the first seed.
 */
import { assert, describe, it } from "@effect/vitest"
import { runs } from "../Long.ts"
import { turn } from "../Turn.ts"
import { Exploration } from "./Exploration.ts"

const SCHEDULES = Number(process.env["RAFTCACHE_CLUSTER_SCHEDULES"] ?? runs(300))
const FIRST_SEED = Number(process.env["RAFTCACHE_CLUSTER_SEED"] ?? 1)

describe("a cluster", () => {
  it(
    "violates no invariant under random faults, and becomes idle after they end",
    { timeout: 1e9 },
    async () => {
      const happened: Record<string, number> = { terms: 0, commits: 0 }
      for (let seed = FIRST_SEED; seed < FIRST_SEED + SCHEDULES; seed++) {
        await turn()
        try {
          const { commits, outcomes, terms } = new Exploration(seed).run()
          for (const [what, count] of Object.entries({ terms, commits, ...outcomes })) {
            happened[what] = (happened[what] ?? 0) + count
          }
        } catch (cause) {
          const repeat = `RAFTCACHE_CLUSTER_SEED=${seed} RAFTCACHE_CLUSTER_SCHEDULES=1`
          throw new Error(`${repeat} repeats it: ${cause}`, { cause })
        }
      }
      if (SCHEDULES < runs(300)) return
      // Check that the schedules do real work.
      for (
        const what of ["terms", "commits", "read Readable", "write Committed", "write Unknown"]
      ) {
        assert.isAbove(happened[what] ?? 0, SCHEDULES, `${what}: ${JSON.stringify(happened)}`)
      }
    }
  )
})
