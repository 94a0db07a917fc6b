/** Installs the libraries of Python for the tests of one file. */
import { execFile } from "node:child_process"
import { join } from "node:path"
import { promisify } from "node:util"
import { beforeAll } from "vitest"
import { temporaryFolder } from "../process/Cluster.js"
import { Program } from "../process/Program.js"

const INSTALL_MILLIS = 300_000

/** A synchronous call would block the worker, and vitest fails after a minute of that. */
const run = promisify(execFile)

/** Returns a function that starts one of the installed programs in this folder. */
export const installed = (file = "requirements.txt") => {
  let programs
  beforeAll(async () => {
    const folder = temporaryFolder()
    programs = join(folder, "bin")
    await run("python3", ["-m", "venv", folder])
    const requirements = join(import.meta.dirname, file)
    await run(join(programs, "pip"), ["install", "--quiet", "--requirement", requirements])
  }, INSTALL_MILLIS)
  return (program, words, environment) =>
    new Program(words, {
      command: join(programs, program),
      workingFolder: import.meta.dirname,
      environment: { ...environment, PYTHONDONTWRITEBYTECODE: "1" }
    })
}
