/**
 * Runs a short form of the tests on each version of Node.js that the package supports: on the
 * oldest, on the later ones with long-term support, and on the newest. `npm run test:versions`, or
 * `npm run test:versions -- 22` for one of them.
 *
 * The npm package `node` brings them. Tests that depend on Node.js itself are chosen: sockets and
 * their private fields, files, the embedded API, and the built program.
 */
import { execFileSync, spawnSync } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

const VERSIONS = process.argv.length > 2 ? process.argv.slice(2) : ["20.19", "22", "24", "latest"]

const TESTS = [
  "test/live/Transport.test.ts",
  "test/live/tcp/TcpNetwork.medium.test.ts",
  "test/live/tcp/ClusterSecret.test.ts",
  "test/live/NodeDisk.medium.test.ts",
  "test/live/DiskThread.test.ts",
  "test/promise",
  "test/process/Tools.slow.test.ts",
  "test/process/Dev.medium.test.ts"
]

const root = join(import.meta.dirname, "../..")
const vitest = join(root, "node_modules/vitest/vitest.mjs")

const install = (folder, version) => {
  writeFileSync(join(folder, "package.json"), "{}")
  // Its install script selects the program for this machine.
  execFileSync("npm", ["install", `node@${version}`], { cwd: folder, stdio: "ignore" })
  return join(folder, "node_modules/node/bin/node")
}

const failed = VERSIONS.filter((wanted) => {
  const folder = mkdtempSync(join(tmpdir(), "raftcache-node-"))
  try {
    const node = install(folder, wanted)
    const version = execFileSync(node, ["--version"], { encoding: "utf8" }).trim()
    const began = performance.now()
    const { status, stderr, stdout } = spawnSync(node, [vitest, "run", ...TESTS], {
      cwd: root,
      encoding: "utf8"
    })
    const seconds = ((performance.now() - began) / 1000).toFixed(1)
    console.log(`Node.js ${version}: ${status === 0 ? "passed" : "failed"} in ${seconds} s`)
    if (status !== 0) console.log(stdout + stderr)
    return status !== 0
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})
process.exitCode = failed.length === 0 ? 0 : 1
