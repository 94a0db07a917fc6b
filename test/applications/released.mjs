/**
 * Runs the programs of a release's README, guides and docs/examples with the built package of the
 * working tree (docs/contributing/README.md#what-users-can-rely-on). It uses the release's own
 * tests of these programs, so a program still runs after the working tree has deleted it with its
 * test.
 */
import { spawnSync } from "node:child_process"
import { cpSync, readFileSync, rmSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import * as Commits from "../Commits.mjs"
import { BROKEN } from "./Broken.mjs"
import { problemsOf } from "./Verdict.mjs"

/** The test files, each with a pattern for those of its tests that run a program of the manual. */
const TESTS = {
  "test/docs/FirstSteps.medium.test.ts": "in bash > README.md > waits",
  "test/docs/Readme.slow.test.ts": ".",
  "test/process/Embedding.slow.test.ts": "README",
  "test/docs/Guides.medium.test.ts": ".",
  "test/docs/EmbeddedMembers.medium.test.ts": ".",
  "test/process/Examples.slow.test.ts": "against a cluster",
  "test/libraries/BullMq.test.mjs": "in the example",
  "test/process/Service.slow.test.ts": ".",
  "test/process/StateMachine.slow.test.ts": ".",
  "docs/examples/charges/server.test.mjs": ".",
  "docs/examples/service/Shop.test.mjs": "."
}

const root = join(import.meta.dirname, "../..")

/** Returns a folder with the files of the commit, and the packages of the working tree. */
const checkOut = async (commit) => {
  const tree = await Commits.checkOut(commit)
  for (const path of ["node_modules", "test/libraries/node_modules"]) {
    symlinkSync(join(root, path), join(tree, path))
  }
  // The setup of the tests depends on the versions of Vitest and fast-check.
  for (const path of ["package.json", "dist", "test/setup.ts"]) {
    cpSync(join(root, path), join(tree, path), { recursive: true })
  }
  // A test file that the release lacks comes from the working tree.
  for (const file of Object.keys(TESTS)) {
    cpSync(join(root, file), join(tree, file), { force: false })
  }
  return tree
}

/** Returns the names of the tests that fail, or the file's name if it fails as a whole. */
const failuresOf = (tree, file, pattern) => {
  const report = join(tree, "report.json")
  rmSync(report, { force: true })
  const reporters = ["--reporter=default", "--reporter=json", `--outputFile.json=${report}`]
  const { status } = spawnSync(
    process.execPath,
    ["node_modules/vitest/vitest.mjs", "run", file, `--testNamePattern=${pattern}`, ...reporters],
    { cwd: tree, stdio: "inherit" }
  )
  const { numPassedTests, testResults } = JSON.parse(readFileSync(report, "utf8"))
  const failed = testResults.flatMap(({ assertionResults }) => assertionResults)
    .filter((test) => test.status === "failed").map(({ fullName }) => `${file}: ${fullName}`)
  return failed.length > 0 || (status === 0 && numPassedTests > 0) ? failed : [file]
}

if (process.argv.length !== 3) throw new Error("Usage: node test/applications/released.mjs COMMIT")
const tree = await checkOut(process.argv[2])
const failed = Object.entries(TESTS).flatMap(([file, pattern]) => failuresOf(tree, file, pattern))
const problems = problemsOf(failed, BROKEN, readFileSync(join(root, "CHANGELOG.md"), "utf8"))
for (const problem of problems) console.error(problem)
process.exitCode = problems.length > 0 ? 1 : 0
