/** `raftcache/next` beside packages that stand in for other versions of Next.js. */
import { spawnSync } from "node:child_process"
import { mkdirSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { expect, it } from "vitest"
import { withApplication } from "../applications/ApplicationFolder.ts"

const DISK = "dist/server/lib/incremental-cache/file-system-cache.js"

const FITTING = {
  [DISK]: "exports.default = class { get() {} set() {} }",
  "dist/server/lib/cache-handlers/default.js":
    "exports.createDefaultCacheHandler = () => ({ updateTags() {} })",
  "dist/server/app-render/work-unit-async-storage.external.js":
    "exports.workUnitAsyncStorage = { getStore() {} }",
  "server.js": "exports.after = () => {}"
}

const PROGRAM = `
  import { nextCache } from "raftcache/next"
  import { openMemory } from "raftcache/promise"
  const cache = await openMemory()
  await nextCache(cache).invalidate(["a"])
  await cache.close()`

const runBeside = (version?: string, files: Record<string, string> = {}) =>
  withApplication([], (cwd) => {
    const all = version ? { "package.json": JSON.stringify({ version }), ...files } : {}
    for (const [name, text] of Object.entries<string>(all)) {
      const file = join(cwd, "node_modules/next", name)
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, text)
    }
    writeFileSync(join(cwd, "app.js"), PROGRAM)
    const env = { ...process.env, NODE_PATH: "" }
    const { status, stderr } = spawnSync(process.execPath, ["app.js"], { cwd, env })
    return [status, String(stderr)]
  })

it("is silent with a tested version, and without Next.js", () => {
  expect([runBeside("16.5.9", FITTING), runBeside()]).toEqual([[0, ""], [0, ""]])
})

it("warns of another version", () => {
  expect(runBeside("16.50.0", FITTING)).toEqual([0, expect.stringMatching(/16.50.0 is untested/)])
})

it("fails at the start if the internals differ", () => {
  expect(runBeside("17.0.0", { ...FITTING, [DISK]: "exports.default = class {}" }))
    .toEqual([1, expect.stringMatching(/does not work with Next.js 17.0.0.* Use Next.js 16.5/)])
})
