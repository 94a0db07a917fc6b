/** Runs the trials of the judges, one after the other. */
import { join } from "node:path"
import { parseArgs } from "node:util"
import { Namespaces } from "../Namespaces.ts"
import { judges } from "./Judges.ts"
import * as Trial from "./Trial.ts"

/** The number of faults in a trial. */
const FAULTS = { full: 27, short: 3, control: 1 }

const [main = "", folder = "", ...args] = process.argv.slice(2)
const flag = { type: "boolean", default: false } as const
const { values } = parseArgs({
  args,
  options: {
    judges: flag,
    judge: { type: "string" },
    seed: { type: "string", default: "1" },
    connect: flag,
    short: flag,
    controls: flag,
    json: flag,
    proxies: flag
  }
})

const files = {
  main,
  program: join(import.meta.dirname, "Member.ts"),
  redirect: join(main, "../../test/chaos/Redirect.mjs")
}

try {
  const names = Object.keys(judges).filter((name) => name === (values.judge ?? name))
  if (names.length === 0) throw new Error(`--judge takes one of ${Object.keys(judges).join(", ")}`)
  if (!values.proxies) Namespaces.prepare()
  const faults = values.controls ? FAULTS.control : values.short ? FAULTS.short : FAULTS.full
  const connects = values.connect
  const outcomes: Array<Trial.Outcome> = []
  for (const judge of names) {
    const seed = Number(values.seed) + Object.keys(judges).indexOf(judge)
    const trial = { judge, seed, connects, hasDefect: values.controls, folder: join(folder, judge) }
    const outcome = await Trial.run(trial, faults, files)
    outcomes.push(outcome)
    if (values.json) continue
    console.log(`${judge}${values.controls ? ", with a defect" : ""}: ${outcome.verdict}`)
    console.log(`  ${outcome.progress} times "${judges[judge]!.progress}"`)
    console.log(`  faults: ${[...new Set(outcome.faults)].join(", ")}`)
    for (const problem of outcome.problems) console.log(`  ${problem}`)
  }
  if (values.json) console.log(JSON.stringify({ seed: Number(values.seed), outcomes }))
  const expected = values.controls ? "Violation" : "Right"
  process.exit(outcomes.every(({ verdict }) => verdict === expected) ? 0 : 1)
} catch (error) {
  console.error("chaos:", error)
  process.exit(1)
}
