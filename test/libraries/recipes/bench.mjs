/**
 * `npm run bench -- clients`: measures the seconds until clients with the manual's recipes work
 * again after a fault, with the default timeouts. It prints the worst of all rounds and versions.
 *
 *   npm run bench -- clients [--rounds N]
 */
import { parseArgs } from "node:util"
import { temporaryFolder } from "../../bench/Processes.mjs"
import * as Languages from "./Languages.mjs"
import { run } from "./Run.mjs"

const FAULTS = ["kill", "shutdown", "power loss", "partition", "hung disk"]

const { rounds } = parseArgs({ options: { rounds: { type: "string", default: "3" } } }).values
const programs = await Languages.build(temporaryFolder())

const worst = {}
for (let round = 1; round <= Number(rounds); round++) {
  for (const fault of FAULTS) {
    console.error(`  round ${round}: ${fault}`)
    for (const { name, seconds } of await run({ fault, hasAllLanguages: true, programs })) {
      const row = worst[name.replace(/ \d| \(.*\)/g, "")] ??= {}
      row[fault] = Math.max(row[fault] ?? 0, Math.ceil(seconds))
    }
  }
}
console.table(worst)
