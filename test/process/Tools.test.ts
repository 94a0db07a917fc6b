/** `raftcache/promise` as it is built, under the tools with which applications are run. */
import { buildSync } from "esbuild"
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { afterEach, assert, describe, it } from "vitest"
import { cleanUp, freePorts, temporaryFolder } from "./Cluster.js"
import { Program } from "./Program.js"

const root = fileURLToPath(new URL("../..", import.meta.url))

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
      const code = readFileSync(createRequire(import.meta.url).resolve("raftcache/promise"), "utf8")
      const module = { exports: {} }
      vm.compileFunction(code, ["module"], { parsingContext })(module)
      const { open } = module.exports
      ${COUNT}
      console.log("result:", await count(open), await count(open), await count(open))`)
    assert.strictEqual(await resultOf(sandboxed), "1 2 3")
  })
})
