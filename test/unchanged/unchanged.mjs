/**
 * Says whether the working tree behaves like a commit
 * (docs/contributing/README.md#prove-a-refactoring). Exits with 1 at the first run whose hash
 * differs, and with 2 if it cannot compare, or if no run has executed a changed line.
 *
 *   npm run unchanged -- COMMIT [--seeds 15] [--only PATTERN] [--accept-unexecuted]
 */
import { build } from "esbuild"
import { once } from "node:events"
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { MessageChannel, Worker } from "node:worker_threads"
import * as Commits from "../Commits.mjs"
import { changedLines } from "./ChangedLines.mjs"
import { unexecutedOf } from "./Coverage.mjs"

const USAGE =
  "Usage: npm run unchanged -- COMMIT [--seeds 15] [--only PATTERN] [--accept-unexecuted]"
/** Far longer than a run takes, unless it is endless. */
const RUN_LIMIT_MILLIS = 300_000

const RUNS = "test/unchanged/Runs.ts"
const GENERATED_RUNS = "test/unchanged/GeneratedRuns.ts"

const root = join(import.meta.dirname, "../..")
const folder = realpathSync(mkdtempSync(join(tmpdir(), "raftcache-unchanged-")))
const workers = []
process.on("exit", () => rmSync(folder, { recursive: true, force: true }))
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(2))

const readArguments = () => {
  const options = {
    "accept-unexecuted": { type: "boolean", default: false },
    only: { type: "string", default: "" },
    seeds: { type: "string", default: "15" }
  }
  const { positionals, values: { "accept-unexecuted": accepts, only, seeds } } = parseArgs({
    allowPositionals: true,
    options: { ...options, help: { type: "boolean" } }
  })
  if (positionals.length !== 1 || !/^\d{1,6}$/.test(seeds)) throw new Error(USAGE)
  return { accepts, commit: positionals[0], pattern: new RegExp(only), seeds: Number(seeds) }
}

/** Returns a folder with the files of a commit, and with its packages. */
const checkOut = async (commit) => {
  const tree = await Commits.checkOut(commit)
  if (!existsSync(join(tree, GENERATED_RUNS))) {
    throw new Error(`${commit} has no ${GENERATED_RUNS}. Choose a later commit`)
  }
  const [lock, own] = [tree, root].map((each) => readFileSync(join(each, "package-lock.json")))
  if (!lock.equals(own)) await Commits.linkPackages(tree)
  else symlinkSync(join(root, "node_modules"), join(tree, "node_modules"), "junction")
  return tree
}

/** The generators import Vitest only for checks that no run calls. It cannot be loaded here. */
const withoutVitest = {
  name: "without-vitest",
  setup: ({ onResolve }) =>
    onResolve({ filter: /^@effect\/vitest$/ }, () => ({ external: true, sideEffects: false }))
}

/**
 * Each tree uses its own runs, because a refactoring may change the internals that they call. They
 * are bundled, because the imports of older commits name `.js` files, which do not exist.
 */
const bundle = async (tree, outfile) => {
  await build({
    entryPoints: [join(tree, RUNS)],
    plugins: [withoutVitest],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    sourcemap: "external",
    sourcesContent: false,
    logLevel: "silent"
  })
}

/** `changed` has the lines of this tree that the other tree lacks. */
const start = async (name, tree, changed, seeds) => {
  const file = join(folder, tree === root ? "after.mjs" : "before.mjs")
  await bundle(tree, file).catch(({ message }) => {
    throw new Error(`the runs cannot be built with the sources of ${name}. ${message}`)
  })
  const { port1: coverage, port2: port } = new MessageChannel()
  const worker = new Worker(join(import.meta.dirname, "CoverageWorker.mjs"), {
    workerData: { seeds, file, port, hasCoverage: changed.size > 0 },
    transferList: [port],
    stdout: true,
    stderr: true
  })
  // The logs of the nodes would hide the result.
  for (const output of [worker.stdout, worker.stderr]) output.resume()
  workers.push(worker)
  const answer = (what) =>
    once(worker, "message", { signal: AbortSignal.timeout(RUN_LIMIT_MILLIS) })
      .then(([message]) => message, (cause) => {
        const why = cause.name === "AbortError" ? "it does not end" : cause.stack
        throw new Error(`${what} fails in ${name}: ${why}`)
      })
  const hashOf = (run) => (worker.postMessage(run), answer(`"${run}"`))
  const unexecuted = async () => {
    if (changed.size === 0) return []
    coverage.postMessage("take")
    return unexecutedOf(changed, tree, file, await answer("the coverage"))
  }
  return { name, runs: await answer(RUNS), hashOf, unexecuted }
}

/** Prints the changed lines that no run has executed, and returns whether there are any. */
const listUnexecuted = async (before, after) => {
  const lists = [
    ["these new or changed lines of the working tree", await after.unexecuted()],
    [`these removed or changed lines of ${before.name}`, await before.unexecuted()]
  ].filter(([, ranges]) => ranges.length > 0)
  for (const [title, ranges] of lists) {
    console.log([`No run has executed ${title}:`, ...ranges].join("\n  "))
  }
  return lists.length > 0
}

const compare = async ({ accepts, commit, pattern, seeds }) => {
  const tree = await checkOut(commit)
  const { added, removed } = changedLines(tree, root, folder)
  // Waits for both, so that no worker starts after a failure has ended the others.
  const [before, after] = (await Promise.allSettled([
    start(commit, tree, removed, seeds),
    start("the working tree", root, added, seeds)
  ])).map(({ reason, value }) => {
    if (value === undefined) throw reason
    return value
  })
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
  const hasUnexecuted = await listUnexecuted(before, after)
  if (compared < runs.length) {
    throw new Error(`${compared} runs are equal, but ${runs.length - compared} were not compared`)
  }
  if (hasUnexecuted && !accepts) {
    throw new Error(
      `${compared} runs are equal, but they say nothing about the listed lines. ` +
        "Check those in another way, and then pass --accept-unexecuted"
    )
  }
  const limit = hasUnexecuted ? ", except perhaps in the listed lines" : ""
  console.log(
    `In these runs, the working tree behaves like ${commit}${limit}. Runs compared: ${compared}.`
  )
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
