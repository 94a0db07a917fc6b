/**
 * Installs the packed package beside Effect 4 and some Redis libraries, and lets seeds find the
 * bugs of Bugs.cjs and Payments.mjs: `npm run test:planted`. Under vitest the mended programs run
 * with all seeds, and under the other runners with two.
 */
import { execFileSync, spawnSync } from "node:child_process"
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"

const root = join(import.meta.dirname, "../..")

const { dependencies } = JSON.parse(readFileSync(join(root, "test/libraries/package.json"), "utf8"))

const PACKAGES = [
  ...["bullmq", "effect", "ioredis", "redis", "redlock"].map((it) => `${it}@${dependencies[it]}`),
  "jest@30",
  "vitest@4"
]

const npm = (cwd, ...words) => execFileSync("npm", words, { cwd, encoding: "utf8" })

const folder = mkdtempSync(join(tmpdir(), "raftcache-planted-"))
try {
  const packed = npm(root, "pack", "--json", "--pack-destination", folder)
  const [{ filename }] = JSON.parse(packed.slice(packed.indexOf("[")))
  cpSync(import.meta.dirname, folder, { recursive: true })
  writeFileSync(join(folder, "package.json"), "{}")
  npm(folder, "install", "--ignore-scripts", `./${filename}`, ...PACKAGES)
  // Apart from the others, whose programs it would run. Its install script selects the program.
  npm(folder, "install", "--prefix", "newest", "node@latest")
  const runs = {
    "node:test": [process.execPath, "--test", "node.test.mjs"],
    "the newest Node.js": ["newest/node_modules/node/bin/node", "--test", "node.test.mjs"],
    "Jest": ["npx", "--no", "--", "jest", "--transform={}", "--testRegex=jest.test.cjs$"],
    "vitest": ["npx", "--no", "vitest", "run", "vitest.test.mjs"]
  }
  for (const [name, [command, ...words]] of Object.entries(runs)) {
    const began = performance.now()
    const { status, stderr, stdout } = spawnSync(command, words, { cwd: folder, encoding: "utf8" })
    const seconds = Math.round((performance.now() - began) / 1000)
    console.log(`${name}: ${status === 0 ? "passed" : "failed"} in ${seconds} s`)
    if (status === 0) continue
    console.log(stdout + stderr)
    process.exitCode = 1
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
