/**
 * Prints the coverage marks that at least one run in 20 reaches. .ci/run requires those in
 * common-marks.txt. After a change of the swarm, build, and write that file again:
 *
 *   node test/sim/common-marks.mjs > test/sim/common-marks.txt
 */
import { Simulation } from "../../dist/bundle/sim.js"
import { required } from "../../src/sim/engine/Marks.ts"

const RUNS = 500
const COMMON_RUNS = RUNS / 20

const runs = new Map()
for (let seed = 1; seed <= RUNS; seed++) {
  const { marks, violation } = Simulation.simulate({ seed })
  if (violation !== undefined) throw new Error(`seed ${seed} fails: ${violation.message}`)
  for (const mark of Object.keys(marks)) runs.set(mark, (runs.get(mark) ?? 0) + 1)
}
for (const mark of required) if (runs.get(mark) >= COMMON_RUNS) console.log(mark)
