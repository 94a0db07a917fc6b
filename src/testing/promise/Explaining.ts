/** Reduces the faults of a failed run, and shows a run on the simulator's trace page. */
import { writeFileSync } from "node:fs"
import type { Report } from "../../sim/report/Report.js"
import * as TracePage from "../../sim/report/TracePage.js"
import type { Run } from "./Run.js"

/** `fails` runs the seed with these faults only, and returns the run if it fails as before. */
export const shrink = async (
  first: Run,
  runs: number,
  fails: (only: ReadonlyArray<string>) => Promise<Run | undefined>
): Promise<Run> => {
  let best = first
  for (let size = best.struck.length; size > 0; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (
      let to = best.struck.length;
      to > 0 && runs-- > 0;
      to = Math.min(to - size, best.struck.length)
    ) {
      best = await fails(best.struck.filter((_, at) => at < to - size || at >= to)) ?? best
    }
  }
  return best
}

export const writePage = (file: string, { core: { world } }: Run, message: string): void => {
  const { nowMicros, recorder, scenario } = world
  const report = {
    ackedReads: 0,
    ackedWrites: 0,
    marks: {},
    scenario,
    simulatedMicros: nowMicros,
    trace: recorder.trace,
    traceHash: recorder.hash,
    violation: { oracle: "the test", message, atMicros: nowMicros, event: recorder.events }
  } as unknown as Report
  const command = `RAFTCACHE_SEED=${scenario.seed}`
  writeFileSync(file, TracePage.render(report, { title: `seed ${scenario.seed}`, command }))
}
