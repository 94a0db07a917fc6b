/**
 * `npm run bench -- clients`: measures the seconds until clients with the manual's recipes work
 * again after a fault, with the default timeouts. It prints the worst of all rounds and versions.
 * With `--proxy`, the clients have only the URL of deploy/haproxy.cfg.
 *
 *   npm run bench -- clients [--rounds N] [--proxy]
 */
import { parseArgs } from "node:util"
import { temporaryFolder } from "../../bench/Processes.mjs"
import { SHIPPED } from "./Haproxy.mjs"
import * as Languages from "./Languages.mjs"
import { run } from "./Run.mjs"

const FAULTS = ["kill", "shutdown", "power loss", "partition", "hung disk"]

const { proxy, rounds } = parseArgs({
  options: { proxy: { type: "boolean" }, rounds: { type: "string", default: "3" } }
}).values
const programs = await Languages.build(temporaryFolder())

const worst = {}
for (let round = 1; round <= Number(rounds); round++) {
  for (const fault of FAULTS) {
    console.error(`  round ${round}: ${fault}`)
    // Behind the proxy, the clients stay at their node when it becomes a follower.
    const through = proxy && { proxy: SHIPPED, isAtFollower: round % 2 === 0 }
    const clients = await run({ fault, hasAllLanguages: true, programs, ...through })
    for (const { name, seconds } of clients) {
      const row = worst[name.replace(/ \d| \(.*\)/g, "")] ??= {}
      row[fault] = Math.max(row[fault] ?? 0, Math.ceil(seconds))
    }
  }
}
console.table(worst)
