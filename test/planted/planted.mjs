/**
 * Installs the packed package beside Effect 4 and some Redis libraries, and lets seeds find the
 * bugs of Bugs.cjs and Payments.mjs: `npm run test:planted`. Under vitest the mended programs run
 * with all seeds, and under the other runners with two. It also runs real services, and finds the
 * bugs of libraries.
 */
import { execFileSync, spawnSync } from "node:child_process"
import { cpSync, mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

const root = join(import.meta.dirname, "../..")

const NEWEST = "newest/node_modules/node/bin/node"

const npm = (cwd, ...words) => execFileSync("npm", words, { cwd, encoding: "utf8" })

const folder = mkdtempSync(join(tmpdir(), "raftcache-planted-"))
try {
  const packed = npm(root, "pack", "--json", "--pack-destination", folder)
  const [{ filename }] = JSON.parse(packed.slice(packed.indexOf("[")))
  cpSync(import.meta.dirname, folder, { recursive: true })
  npm(folder, "install", "--ignore-scripts", "--legacy-peer-deps", `./${filename}`)
  // From its source, with the headers beside this Node.js. Optimising it would take minutes.
  const nodedir = `--nodedir=${join(process.execPath, "../..")}`
  npm(
    folder,
    "explore",
    "better-sqlite3",
    "--",
    `CFLAGS=-O0 CXXFLAGS=-O0 node-gyp rebuild ${nodedir}`
  )
  // Apart from the others, whose programs it would run. Its install script selects the program.
  npm(folder, "install", "--prefix", "newest", "node@latest")
  npm(folder, "install", "--prefix", "older", "jest@29.7.0")
  const runs = {
    "node:test": [process.execPath, "--test", "node.test.mjs"],
    "services": [process.execPath, "--test", "services.test.mjs"],
    "libraries": [process.execPath, "--test", "libraries.test.cjs"],
    "the newest Node.js": [
      "env",
      "NATIVE=no",
      NEWEST,
      "--test",
      "node.test.mjs",
      "services.test.mjs"
    ],
    "Jest": ["npx", "--no", "--", "jest", "--transform={}", "--testRegex=(jest|entry).test.cjs$"],
    "Jest 29": ["older/node_modules/.bin/jest", "--transform={}", "--testRegex=entry.test.cjs$"],
    "vitest": ["npx", "--no", "vitest", "run", "vitest.test.mjs"]
  }
  for (const [name, [command, ...words]] of Object.entries(runs)) {
    const began = performance.now()
    const { status, stderr, stdout } = spawnSync(command, words, {
      cwd: folder,
      encoding: "utf8",
      maxBuffer: Infinity
    })
    const seconds = Math.round((performance.now() - began) / 1000)
    console.log(`${name}: ${status === 0 ? "passed" : "failed"} in ${seconds} s`)
    if (status === 0) continue
    console.log(stdout + stderr)
    process.exitCode = 1
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
