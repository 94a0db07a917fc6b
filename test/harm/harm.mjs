/**
 * Shows what ordinary programs suffer in faults, and whether the working tree makes that worse than
 * a commit (docs/contributing/README.md#see-what-a-change-costs). Exits with 1 if a figure is
 * worse, and with 2 if it cannot compare.
 */
import { availableParallelism } from "node:os"
import { parseArgs } from "node:util"
import * as Commits from "../Commits.mjs"
import { FAULTS, USUAL } from "./Faults.mjs"
import { PRICES } from "./Prices.mjs"
import { PROGRAMS } from "./Programs.mjs"
import { FIGURES } from "./Tally.mjs"
import * as Trees from "./Trees.mjs"
import { judge, meanOf, SEEDS, seemsToDiffer } from "./Verdict.mjs"

const USAGE = "Usage: npm run harm -- [COMMIT | --noise] [--all | --only PATTERN]"

/** With `--noise`, the seeds of one side begin here. */
const OTHER_SEED = 1_001

/** Each lane has a process for each tree, which takes hundreds of megabytes. */
const LANES_LIMIT = 8

const PROGRESS_MILLIS = 60_000

const readArguments = () => {
  const flag = { type: "boolean" }
  const { positionals: [commit, ...rest], values: { all, help, noise, only } } = parseArgs({
    allowPositionals: true,
    options: { all: flag, help: flag, noise: flag, only: { type: "string" } }
  })
  if (help || rest.length > 0 || (noise && commit !== undefined)) throw new Error(USAGE)
  const pattern = new RegExp(only)
  const rows = (all || only !== undefined ? Object.keys(FAULTS) : USUAL)
    .flatMap((fault) =>
      Object.keys(PROGRAMS).map((program) => ({ fault, program, name: `${fault} | ${program}` }))
    )
    .filter(({ name }) => pattern.test(name))
  if (rows.length > 0) return { commit, noise, rows }
  throw new Error(
    `no row matches ${pattern}. A row has a name such as "${USUAL[1]} | connect: lock". ` +
      "Faults.mjs and Programs.mjs in test/harm list the others"
  )
}

/** The trees to run: the one to compare with, if any, and then the working tree. */
const sidesOf = async ({ commit, noise }) => {
  const other = commit === undefined ? [] : [{ name: commit, tree: await Commits.built(commit) }]
  const own = { name: "the working tree", tree: Trees.ofWorkingTree() }
  return [...noise ? [{ ...own, firstSeed: OTHER_SEED }] : other, own]
}

/** Returns a line for each figure of the row, with its sample in each tree. */
const measure = async ({ fault, name, program }, runners) => {
  const runs = runners.map(() => [])
  for (const count of SEEDS) {
    for (const [side, { firstSeed = 1, run }] of runners.entries()) {
      const own = runs[side]
      while (own.length < count) own.push(await run(fault, program, firstSeed + own.length))
    }
    const lines = Object.keys(FIGURES).map((figure) => {
      const [after, before] = runs.map((each) => each.map((figures) => figures[figure]))
        .toReversed()
      return { row: name, figure, before, after }
    })
    const isOpen = runners.length > 1 &&
      lines.some(({ after, before, figure }) => seemsToDiffer(figure, before, after))
    if (!isOpen || count === SEEDS.at(-1)) return lines
  }
}

const measureAll = async (rows, sides) => {
  const measured = []
  let [next, done] = [0, 0]
  setInterval(() => console.error(`harm: ${done} of ${rows.length} rows`), PROGRESS_MILLIS)
  const lane = async () => {
    const runners = sides.map((side) => ({ ...side, run: Trees.runnerOf(side.name, side.tree) }))
    for (let at = next++; at < rows.length; at = next++, done++) {
      measured[at] = await measure(rows[at], runners)
    }
  }
  const length = Math.min(availableParallelism(), LANES_LIMIT, rows.length)
  await Promise.all(Array.from({ length }, lane))
  return measured
}

const shown = (sample) => String(Number(meanOf(sample).toFixed(2)))

const printTable = (measured) => {
  const names = Object.keys(FIGURES)
  console.log(`| fault | program | ${names.join(" | ")} |\n|---|---|${"--:|".repeat(names.length)}`)
  for (const lines of measured) {
    console.log(`| ${lines[0].row} | ${lines.map(({ after }) => shown(after)).join(" | ")} |`)
  }
  return 0
}

const printDifferences = (measured) => {
  const counts = { worse: 0, accepted: 0, better: 0 }
  const judged = Object.keys(FIGURES)
    .flatMap((_, at) => measured.map((lines) => ({ ...lines[at], ...judge(lines[at], PRICES) })))
  for (const word of Object.keys(counts)) {
    for (const { after, before, figure, reason, row } of judged.filter((it) => it.word === word)) {
      const change = `${figure}: ${shown(before)} -> ${shown(after)}`
      console.log(`${word.padEnd(8)} ${row} | ${change}${reason ? ` (${reason})` : ""}`)
      counts[word]++
    }
  }
  console.log(
    `Of ${judged.length} figures in ${measured.length} rows, ${counts.worse} are worse, ` +
      `${counts.accepted} are accepted prices, and ${counts.better} are better.`
  )
  return counts.worse > 0 ? 1 : 0
}

const main = async () => {
  const { rows, ...given } = readArguments()
  if (rows.some(({ program }) => PROGRAMS[program].prepare)) Trees.installPackages()
  const sides = await sidesOf(given)
  return (sides.length > 1 ? printDifferences : printTable)(await measureAll(rows, sides))
}

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(2))
const code = await main().catch((error) => {
  console.error(`harm: ${error.stderr?.toString().trim() || error.message}`)
  return 2
})
// A pipe may not have taken the whole table yet.
process.stdout.write("", () => process.exit(code))
