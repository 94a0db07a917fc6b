/** The worker thread of Simulator.ts. */
import { Either } from "effect"
import { parentPort } from "node:worker_threads"
import * as Applications from "../../src/sim/Applications.js"
import * as Swarm from "../../src/sim/faults/Swarm.js"
import * as Replay from "../../src/sim/report/Replay.js"
import type { Report } from "../../src/sim/report/Report.js"
import * as Shrink from "../../src/sim/report/Shrink.js"
import * as Simulation from "../../src/sim/Simulation.js"
import type { Finding, Run, Task } from "./Simulator.js"

/** Events to simulate while shrinking a run. Takes about a minute. */
const SHRINK_EVENTS = 400_000

const reportOf = (run: Run): Report => {
  if (run._tag === "Seed") {
    const application = Applications.byName[run.application]
    return Simulation.run(Swarm.draw(run.seed, { application }))
  }
  const { decisions, scenario } = Either.getOrThrowWith(Replay.decode(run.text), Error)
  return run._tag === "Replay"
    ? Simulation.run(scenario, { decisions })
    : Simulation.run({ ...scenario, seed: run.seed, schedule: { _tag: "Random" } })
}

const findingOf = ({ run, shrinks }: Task): Finding | undefined => {
  const whole = reportOf(run)
  const report = shrinks ? Shrink.shrink(whole, { eventsLimit: SHRINK_EVENTS }).report : whole
  const { violation } = report
  return violation &&
    { oracle: violation.oracle, message: violation.message, text: Replay.encode(report) }
}

parentPort!.on("message", (task: Task) => parentPort!.postMessage(findingOf(task)))
