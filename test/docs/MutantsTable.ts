/** The table of docs/mutants.md: how many mutants are found in which way. */
import { existsSync } from "node:fs"
import { join } from "node:path"
import { replayFileOf, REPLAYS } from "../mutants/Mutant.js"
import { mutants } from "../mutants/Mutants.js"

const replays = join(import.meta.dirname, "../..", REPLAYS)

export const counts = (): string => {
  const byTest = mutants.filter(({ test }) => test).length
  const byFile = mutants.filter((mutant) => existsSync(replayFileOf(mutant, replays))).length
  return [
    "| found by | mutants |",
    "|---|--:|",
    `| the simulator, from seeds | ${mutants.length - byTest - byFile} |`,
    `| the simulator, from a [replay file](#replay-files) | ${byFile} |`,
    `| only a [named test](#named-tests): seeds find them late or never | ${byTest} |`
  ].join("\n")
}
