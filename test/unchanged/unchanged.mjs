/**
 * Says whether the working tree behaves like a commit (docs/contributing.md#prove-a-refactoring).
 * Exits with 1 at the first run whose hash differs, and with 2 if it cannot compare.
 *
 *   npm run unchanged -- COMMIT [--seeds 15] [--only PATTERN]
 */
import { build } from "esbuild"
import { execFileSync } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { Worker } from "node:worker_threads"

const USAGE = "Usage: npm run unchanged -- COMMIT [--seeds 15] [--only PATTERN]"
/** Far longer than a run takes, unless it is endless. */
const RUN_LIMIT_MILLIS = 300_000

const RUNS = "test/unchanged/Runs.ts"

const root = join(import.meta.dirname, "../..")
const folder = mkdtempSync(join(tmpdir(), "raftcache-unchanged-"))
const workers = []
process.on("exit", () => rmSync(folder, { recursive: true, force: true }))
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(2))

const readArguments = () => {
  const options = {
    only: { type: "string", default: "" },
    seeds: { type: "string", default: "15" }
  }
  const { positionals, values: { only, seeds } } = parseArgs({
    allowPositionals: true,
    options: { ...options, help: { type: "boolean" } }
  })
  if (positionals.length !== 1 || !/^\d{1,6}$/.test(seeds)) throw new Error(USAGE)
  return { commit: positionals[0], pattern: new RegExp(only), seeds: Number(seeds) }
}

/** Writes the files of a commit into `folder`. A separate index leaves the checkout untouched. */
const checkOut = (commit) => {
  const env = { ...process.env, GIT_INDEX_FILE: join(folder, "index") }
  const git = (...words) => execFileSync("git", words, { cwd: root, env, stdio: "pipe" })
  git("read-tree", "--end-of-options", commit)
  git("checkout-index", "--all", `--prefix=${join(folder, "tree")}/`)
  if (existsSync(join(folder, "tree", RUNS))) return join(folder, "tree")
  throw new Error(`${commit} has no ${RUNS}, and its hashes omit replies. Choose a later commit`)
}

/** Both trees use the installed packages of the working tree. */
const start = async (name, tree, seeds) => {
  const outfile = join(folder, `${workers.length}.mjs`)
  await build({
    entryPoints: [join(tree, RUNS)],
    nodePaths: [join(root, "node_modules")],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node20",
    logLevel: "silent"
  })
  const worker = new Worker(outfile, { workerData: { seeds } })
  workers.push(worker)
  const answer = (what) =>
    once(worker, "message", { signal: AbortSignal.timeout(RUN_LIMIT_MILLIS) })
      .then(([message]) => message, (cause) => {
        const why = cause.name === "AbortError" ? "it does not end" : cause.stack
        throw new Error(`${what} fails in ${name}: ${why}`)
      })
  const hashOf = (run) => (worker.postMessage(run), answer(`"${run}"`))
  return { name, runs: await answer(RUNS), hashOf }
}

const compare = async ({ commit, pattern, seeds }) => {
  const before = await start(commit, checkOut(commit), seeds)
  const after = await start("the working tree", root, seeds)
  const runs = [...new Set([...before.runs, ...after.runs])].filter((run) => pattern.test(run))
  let compared = 0
  for (const run of runs) {
    const lacking = [before, after].find((tree) => !tree.runs.includes(run))
    if (lacking !== undefined) {
      console.log(`${run}: not compared, because ${lacking.name} does not have it`)
      continue
    }
    const [old, current] = await Promise.all([before.hashOf(run), after.hashOf(run)])
    if (old !== current) {
      console.log(`"${run}" differs: ${old} in ${commit}, but ${current} in the working tree.`)
      return 1
    }
    console.log(`${run}: ${current}`)
    compared++
  }
  if (compared === 0) throw new Error(`no run of both trees matches ${pattern}`)
  if (compared < runs.length) {
    throw new Error(`${compared} runs are equal, but ${runs.length - compared} were not compared`)
  }
  console.log(`The working tree behaves like ${commit}. Runs compared: ${compared}.`)
  return 0
}

try {
  process.exitCode = await compare(readArguments())
} catch (error) {
  console.error(`unchanged: ${error.stderr?.toString().trim() || error.message}`)
  process.exitCode = 2
} finally {
  await Promise.all(workers.map((worker) => worker.terminate()))
}
