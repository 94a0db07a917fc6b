/**
 * The runs that unchanged.mjs compares, in a worker thread. Each commit has its own copy of this
 * file, so its messages must stay as they are: first the names of the runs, then a hash for each
 * name that it gets.
 */
import { parentPort, workerData } from "node:worker_threads"
import * as Applications from "../../src/sim/Applications.ts"
import * as Swarm from "../../src/sim/faults/Swarm.ts"
import * as Simulation from "../../src/sim/Simulation.ts"
import * as Loads from "../loads/Loads.ts"
import * as GeneratedRuns from "./GeneratedRuns.ts"

const runs = new Map<string, () => string | Promise<string>>(GeneratedRuns.all(workerData.seeds))
for (let seed = 1; seed <= workerData.seeds; seed++) {
  for (const [name, application] of Object.entries(Applications.byName)) {
    runs.set(`seed ${seed} of ${name}`, () => {
      const { traceHash, violation } = Simulation.run(Swarm.draw(seed, { application }))
      return violation === undefined ? traceHash : `${traceHash}, violates ${violation.oracle}`
    })
  }
}
for (const name of Object.keys(Loads.LOADS) as Array<keyof typeof Loads.LOADS>) {
  runs.set(`load ${name}`, () => Loads.run(name, 1).traceHash)
}

parentPort!.on("message", async (name: string) => parentPort!.postMessage(await runs.get(name)!()))
parentPort!.postMessage([...runs.keys()])
