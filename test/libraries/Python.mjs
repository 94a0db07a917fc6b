/** Installs the libraries of Python for the tests of one file. */
import { join } from "node:path"
import { beforeAll } from "vitest"
import { temporaryFolder } from "../process/Cluster.ts"
import { Program } from "../process/Program.ts"
import { install } from "./Venv.mjs"

const INSTALL_MILLIS = 300_000

/** Returns a function that starts one of the installed programs in this folder. */
export const installed = (file) => {
  let programs
  beforeAll(async () => {
    programs = await install(temporaryFolder(), file)
  }, INSTALL_MILLIS)
  return (program, words, environment) =>
    new Program(words, {
      command: join(programs, program),
      workingFolder: import.meta.dirname,
      environment: { ...environment, PYTHONDONTWRITEBYTECODE: "1" }
    })
}
