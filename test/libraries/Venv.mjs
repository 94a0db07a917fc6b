/** Installs libraries of Python. A benchmark uses this, too, so nothing here may need vitest. */
import { execFile } from "node:child_process"
import { join } from "node:path"
import { promisify } from "node:util"

/** A synchronous call would block the worker, and vitest fails after a minute of that. */
const run = promisify(execFile)

/** Makes `folder` a virtual environment, and returns the folder of its programs. */
export const install = async (folder, file = "requirements.txt") => {
  const programs = join(folder, "bin")
  await run("python3", ["-m", "venv", folder])
  const requirements = join(import.meta.dirname, file)
  await run(join(programs, "pip"), ["install", "--quiet", "--requirement", requirements])
  return programs
}
