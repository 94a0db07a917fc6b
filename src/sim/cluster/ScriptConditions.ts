/**
 * How a simulated process runs long scripts. Each has a speed, a time limit and a shortage of
 * memory of its own, so a verdict finds the replicas before, within and after the script.
 */
import type { Machine } from "../Application.ts"
import * as Rng from "../engine/Rng.ts"
import type { SimScheduler } from "../engine/SimScheduler.ts"
import type { World } from "../engine/World.ts"

/** About the time that a real node takes for a step. */
const USUAL_STEP_MICROS = 300

/** In thousandths of the election timeout. */
const STEP_TIMES = [1, 1, 10, 40] as const
const TIME_LIMITS = [5, 100, 10_000] as const

/** The share of checks at which a script finds too little memory. */
const SHORTAGES_PER_MILLE = [0, 0, 50, 400] as const

/**
 * Sets the conditions of a process that starts, and returns its `rest` (node/NodeProgram.ts). Only
 * the simulator's own applications with scripts get harsh ones.
 */
export const prepare = (
  { scenario, timeline }: World,
  node: number,
  start: number,
  { store }: Machine,
  scheduler: SimScheduler
): (work: () => void) => void => {
  const { application, electionTimeoutMillis, seed } = scenario
  let stepMicros = USUAL_STEP_MICROS
  if (application !== undefined && store !== undefined) {
    const rng = Rng.make(seed, `scripts/${node}/${start}`)
    const shortage = rng.oneOf(SHORTAGES_PER_MILLE)
    stepMicros = rng.oneOf(STEP_TIMES) * electionTimeoutMillis
    store.trials.timeLimitMillis = rng.oneOf(TIME_LIMITS) * electionTimeoutMillis / 1_000
    store.trials.guardMemory = () => () => !rng.chance(shortage)
  }
  return (work) =>
    void timeline.after(stepMicros, node, "step of a script", () => scheduler.scheduleTask(work))
}
