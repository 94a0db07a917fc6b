/** The worker thread of Simulator.ts. */
import { parentPort } from "node:worker_threads"
import * as Applications from "../../src/sim/Applications.js"
import * as Swarm from "../../src/sim/faults/Swarm.js"
import * as Simulation from "../../src/sim/Simulation.js"
import type { Finding, Run } from "./Simulator.js"

const findingOf = (run: Run): Finding | undefined => {
  const application = Applications.byName[run.application]
  const { violation } = Simulation.run(Swarm.draw(run.seed, { application }))
  return violation && { oracle: violation.oracle, message: violation.message }
}

parentPort!.on("message", (run: Run) => parentPort!.postMessage(findingOf(run)))
