/** The table of docs/contributing/mutants.md: how many mutants are checked in which way. */
import { mutants } from "../mutants/Mutants.ts"

export const counts = (): string => {
  const byTest = mutants.filter(({ test }) => test).length
  return [
    "| mutants that | number | checked by |",
    "|---|--:|---|",
    `| [name a test](#named-tests) | ${byTest} | \`.ci/long named\`, which checks all of them |`,
    `| name no test | ${mutants.length - byTest} | \`.ci/long mutants\`, which hunts a sample |`
  ].join("\n")
}
