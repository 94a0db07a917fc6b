/** Installs the libraries of Python for the tests of one file. */
import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { beforeAll } from "vitest"
import { temporaryFolder } from "../process/Cluster.js"
import { Program } from "../process/Program.js"

const INSTALL_MILLIS = 300_000

/** Returns a function that starts one of the installed programs in this folder. */
export const installed = () => {
  let programs
  beforeAll(() => {
    const folder = temporaryFolder()
    programs = join(folder, "bin")
    execFileSync("python3", ["-m", "venv", folder])
    const requirements = join(import.meta.dirname, "requirements.txt")
    execFileSync(join(programs, "pip"), ["install", "--quiet", "--requirement", requirements])
  }, INSTALL_MILLIS)
  return (program, words, environment) =>
    new Program(words, {
      command: join(programs, program),
      workingFolder: import.meta.dirname,
      environment: { ...environment, PYTHONDONTWRITEBYTECODE: "1" }
    })
}
