/** Builds the trees that harm.mjs compares, and runs rows with them in processes. */
import { execFileSync, fork } from "node:child_process"
import { statSync } from "node:fs"
import { join } from "node:path"

/** Far longer than a run takes, unless it is endless. */
const RUN_LIMIT_MILLIS = 300_000

const here = import.meta.dirname
const root = join(here, "../..")

const run = (cwd, command, words) =>
  execFileSync(command, words, { cwd, stdio: "pipe", maxBuffer: Infinity })

export const ofWorkingTree = () => (run(root, process.execPath, ["scripts/build.mjs"]), root)

export const installPackages = () => {
  const [installed = 0, locked] = ["node_modules/.package-lock.json", "package-lock.json"]
    .map((file) => statSync(join(here, file), { throwIfNoEntry: false })?.mtimeMs)
  if (installed < locked) run(here, "npm", ["ci"])
}

/** Starts a process for a built tree. Returns a function that resolves to the figures of a run. */
export const runnerOf = (name, tree) => {
  const child = fork(join(here, "Run.mjs"), [tree])
  process.on("exit", () => child.kill("SIGKILL"))
  let answer = () => {}
  child.on("message", (message) => answer(message))
  child.on("exit", (code, signal) => answer({ error: `its process has ended (${signal ?? code})` }))
  return async (fault, program, seed) => {
    const timer = setTimeout(() => answer({ error: "it does not end" }), RUN_LIMIT_MILLIS)
    const { error, figures } = await new Promise((resolve) => {
      answer = resolve
      child.send({ fault, program, seed })
    })
    clearTimeout(timer)
    if (error === undefined) return figures
    throw new Error(`seed ${seed} of "${fault} | ${program}" fails in ${name}: ${error}`)
  }
}
