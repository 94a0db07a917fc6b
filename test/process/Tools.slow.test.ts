/** `raftcache/promise` as it is built, under the tools with which applications are run. */
import { buildSync } from "esbuild"
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterEach, assert, describe, it } from "vitest"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.ts"
import { Program } from "./Program.ts"

const root = join(import.meta.dirname, "../..")

/** Writes an application beside the package. Its `options` are those of a single node. */
const application = async (code: string) => {
  const workingFolder = temporaryFolder()
  mkdirSync(join(workingFolder, "node_modules"))
  symlinkSync(root, join(workingFolder, "node_modules/raftcache"))
  const [port] = await freePorts(1)
  const options = { id: "n1", peers: `n1=127.0.0.1:${port}`, data: "data" }
  const script = join(workingFolder, "app.mjs")
  writeFileSync(script, `const options = ${JSON.stringify(options)}\n${code}`)
  return { script, workingFolder }
}

/** Runs an application until it ends by itself. Returns what it has printed after `result: `. */
const resultOf = async (options: { script: string; workingFolder: string }): Promise<string> => {
  const program = new Program([], options)
  const [, result] = await program.said(/result: (.*)\n/)
  assert.deepStrictEqual(await program.ended, { code: 0, signal: null })
  return result!
}

const COUNT = `
  const count = async (open) => {
    const cache = await open(options)
    const count = await cache.increment("starts")
    await cache.close()
    return count
  }`

describe("an application with raftcache/promise", () => {
  afterEach(cleanUp)

  it.each(["esm", "cjs"] as const)("runs as a bundle in the format %s", async (format) => {
    const { script, workingFolder } = await application(`
      import { open } from "raftcache/promise"
      ${COUNT}
      count(open).then((count) => console.log("result:", count))`)
    const outfile = join(temporaryFolder(), format === "esm" ? "out.mjs" : "out.cjs")
    buildSync({ entryPoints: [script], bundle: true, platform: "node", format, outfile })
    assert.strictEqual(await resultOf({ script: outfile, workingFolder }), "1")
  })

  it("opens its folder again in a sandbox with classes of its own, as under Jest", async () => {
    const sandboxed = await application(`
      import { readFileSync } from "node:fs"
      import { createRequire } from "node:module"
      import vm from "node:vm"
      const parsingContext = vm.createContext({})
      const own = vm.runInContext("Object.getOwnPropertyNames(globalThis)", parsingContext)
      for (const name of Object.getOwnPropertyNames(globalThis)) {
        if (!own.includes(name)) parsingContext[name] = globalThis[name]
      }
      const load = (file) => {
        const [module, outer] = [{ exports: {} }, createRequire(file)]
        const require = (name) => name.startsWith(".") ? load(outer.resolve(name)) : outer(name)
        const code = readFileSync(file, "utf8")
        vm.compileFunction(code, ["module", "require"], { parsingContext })(module, require)
        return module.exports
      }
      const { open } = load(createRequire(import.meta.url).resolve("raftcache/promise"))
      ${COUNT}
      console.log("result:", await count(open), await count(open), await count(open))`)
    assert.strictEqual(await resultOf(sandboxed), "1 2 3")
  })

  it.each([
    ["before", "mock.timers.enable()", ""],
    ["after", "", "mock.timers.enable()"]
  ])("answers although all timers were faked %s the import", async (_, before, after) => {
    const faked = await application(`
      import { mock } from "node:test"
      ${before}
      const { open, openMemory } = await import("raftcache/promise")
      const early = await openMemory()
      ${after}
      const found = []
      for (const cache of [early, await openMemory(), await open(options)]) {
        await cache.getOrSet("session", () => "ann", { ttl: "1 minute" })
        await cache.lease.hold("desk", () => {})
        mock.timers.setTime(Date.now() + 4e12)
        found.push(await cache.get("session"))
        await cache.close()
      }
      console.log("result:", JSON.stringify(found))`)
    assert.strictEqual(await resultOf(faked), `[null,null,"ann"]`)
  })

  it("writes while the application keeps all threads of the pool busy", async () => {
    // Opening a named pipe takes a thread until the other end is opened.
    const busy = await application(`
      import { execFileSync } from "node:child_process"
      import fs from "node:fs"
      import { open } from "raftcache/promise"
      const cache = await open(options)
      await cache.lease.hold("the newest feature level", () => {})
      execFileSync("mkfifo", ["pipe"])
      for (let thread = 0; thread < 4; thread++) fs.open("pipe", "r", () => {})
      let hasPoolAnswered = false
      fs.stat(".", () => (hasPoolAnswered = true))
      await cache.set("short", "1")
      await cache.set("long", "1".repeat(1_000_000))
      console.log("result:", hasPoolAnswered)
      fs.openSync("pipe", "w")
      await cache.close()`)
    assert.strictEqual(await resultOf(busy), "false")
  })

  it("keeps its folder when it changes its working directory", async () => {
    const moving = await application(`
      import fs from "node:fs"
      import { open } from "raftcache/promise"
      const cache = await open(options)
      fs.mkdirSync("elsewhere")
      process.chdir("elsewhere")
      await cache.increment("starts")
      await cache.close()
      const files = fs.readdirSync(".")
      process.chdir("..")
      ${COUNT}
      console.log("result:", files.length, await count(open))`)
    assert.strictEqual(await resultOf(moving), "0 2")
  })

  it("needs no cluster during `next build`, with the documented cache.js", async () => {
    const page = readFileSync(join(root, "docs/embedding.md"), "utf8")
    const [, recipe] = /```js\n(\/\/ cache\.js[^]*?)```/.exec(page) ?? assert.fail("no cache.js")
    const building = await application(`
      process.env.NEXT_PHASE = "phase-production-build"
      ${recipe}
      console.log("result:", await cache.getOrSet("page", () => "built", { ttl: "1 minute" }))
      await cache.close()`)
    assert.strictEqual(await resultOf(building), "built")
  })

  it("is not reported as listening by node:cluster because of its node", async () => {
    const clustered = await application(`
      import cluster from "node:cluster"
      import { open } from "raftcache/promise"
      ${COUNT}
      if (cluster.isPrimary) {
        const listening = []
        cluster.fork().on("listening", (address) => listening.push(address)).on("message", (count) => {
          console.log("result:", count, JSON.stringify(listening))
          cluster.disconnect()
        })
      } else process.send(await count(open))`)
    assert.strictEqual(await resultOf(clustered), "1 []")
  })
})
