/**
 * Runs `npm test` and some longer tests on the oldest version of Node.js that the package supports,
 * and on the newest. The npm package `node` brings them.
 *
 *   npm run test:versions -- [VERSION...]
 */
import { execFileSync, spawnSync } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { delimiter, dirname, join } from "node:path"
import { parseArgs } from "node:util"

const { positionals } = parseArgs({ allowPositionals: true })

const VERSIONS = positionals.length > 0 ? positionals : ["26.0", "latest"]

/** The longer tests that depend on Node.js itself: sockets, files, modules and the built program. */
const TESTS = [
  "test/live/tcp/TcpNetwork.medium.test.ts",
  "test/live/NodeDisk.medium.test.ts",
  "test/promise",
  "test/testing/promise",
  "test/process/Tools.slow.test.ts",
  "test/process/Dev.medium.test.ts"
]

const root = join(import.meta.dirname, "../..")
const vitest = join(root, "node_modules/vitest/vitest.mjs")

const LONGER = [
  "node",
  vitest,
  "run",
  "--project=medium",
  "--project=slow",
  "--project=client",
  ...TESTS
]
const COMMANDS = [["npm", "test"], LONGER]

const install = (folder, version) => {
  writeFileSync(join(folder, "package.json"), "{}")
  // The package's install script selects the program for this machine.
  execFileSync("npm", ["install", `node@${version}`], { cwd: folder, stdio: "pipe" })
  return join(folder, "node_modules/node/bin/node")
}

const failed = VERSIONS.filter((wanted) => {
  const folder = mkdtempSync(join(tmpdir(), "raftcache-node-"))
  try {
    const node = install(folder, wanted)
    const version = execFileSync(node, ["--version"], { encoding: "utf8" }).trim()
    const began = performance.now()
    const env = { ...process.env, PATH: dirname(node) + delimiter + process.env.PATH }
    const hasFailed = COMMANDS
      .map(([command, ...words]) => spawnSync(command, words, { cwd: root, env, stdio: "inherit" }))
      .some(({ status }) => status !== 0)
    const seconds = ((performance.now() - began) / 1000).toFixed(1)
    console.log(`Node.js ${version}: ${hasFailed ? "failed" : "passed"} in ${seconds} s`)
    return hasFailed
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})
if (failed.length > 0) console.error(`Tests failed on Node.js ${failed.join(", ")}`)
process.exitCode = failed.length === 0 ? 0 : 1
