/**
 * Runs the loads of test/loads in virtual time, and prints the means over some seeds
 * (docs/contributing/README.md#change-admission).
 *
 *   npm run bench -- loads [PATTERN] [--seeds 3]
 */
import { parseArgs } from "node:util"
import { LOADS, measure } from "../loads/Loads.ts"

const { positionals: [pattern = ""], values: flags } = parseArgs({
  allowPositionals: true,
  options: { seeds: { type: "string", default: "3" } }
})

const names = Object.keys(LOADS).filter((name) => new RegExp(pattern).test(name))

if (names.length === 0 || !/^[1-9]\d*$/.test(flags.seeds)) {
  console.error("--seeds must be a count, and the pattern must match one of these loads:")
  console.error(Object.keys(LOADS).join("\n"))
  process.exit(1)
}

const width = Math.max(...names.map(({ length }) => length))
for (const name of names) {
  const runs = Array.from({ length: Number(flags.seeds) }, (_, at) => measure(name, at + 1))
  const cells = Object.keys(runs[0]).map((key) => {
    const mean = runs.reduce((sum, run) => sum + run[key], 0) / runs.length
    return `${key} ${mean.toFixed(key.endsWith("%") ? 0 : 1)}`
  })
  console.log(`${name.padEnd(width)}  ${cells.join(", ")}`)
}
