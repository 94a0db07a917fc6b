/** An entry loads as it does under Node.js, and nothing that it loads reaches the real network. */
import { execFileSync } from "node:child_process"
import { once } from "node:events"
import { createRequire } from "node:module"
import type { AddressInfo } from "node:net"
import { connect, createServer } from "node:net"
import { dirname, join, relative } from "node:path"
import { pathToFileURL } from "node:url"
import { format } from "node:util"
import { afterAll, afterEach, describe, expect, it, onTestFinished, vi } from "vitest"
import { entry, simulate } from "../../../src/testing/promise/index.ts"
import { cleanUp } from "../../process/Cluster.ts"
import { application } from "./Application.ts"
import { failureOf } from "./Helpers.ts"
import { AS_NODE, BEYOND_NODE } from "./LoadingCases.ts"

afterAll(cleanUp)
afterEach(() => void vi.restoreAllMocks())

const env = { STORE: "redis" }

/** What each of two processes prints. */
const printedBy = async (file: string, shared: Array<string> = [], port = 6379) => {
  const program = await entry(file, { env, shared })
  const lines: Array<string> = []
  vi.spyOn(console, "log").mockImplementation((...given) => void lines.push(format(...given)))
  return await simulate({ nodes: 1, port }, async ({ on, sleep }) => {
    const run = (name: string) =>
      on(name, program).then(() => sleep(50)).then(() => lines.splice(0).join("\n"))
    return [await run("a"), await run("b")]
  })
}

describe("an entry", () => {
  it.each(Object.entries(AS_NODE))("prints what Node.js prints: %s", async (_, files) => {
    const file = application(files)
    const real = String(execFileSync(process.execPath, ["--no-warnings", file], { env })).trim()
    expect(real).not.toBe("")
    expect(await printedBy(file)).toEqual([real, real])
  })

  it.each(Object.entries(BEYOND_NODE))("also loads: %s", async (_, [printed, files]) => {
    expect(await printedBy(application(files))).toEqual([printed, printed])
  })

  it("calls esbuild twice for all its TypeScript, and never for JavaScript", async () => {
    const real = JSON.stringify(createRequire(import.meta.url).resolve("esbuild"))
    const callsFor = async (ending: string) => {
      const file = application({
        ...Object.fromEntries([0, 1, 2].map((n) => [`${n}.${ending}`, `import "./${n + 1}.js"`])),
        "3.js": "",
        "node_modules/esbuild/index.js": `const { buildSync, version } = require(${real})
          const calls = []
          module.exports = { calls, version, buildSync: (it) => (calls.push(it), buildSync(it)) }`
      })
      await printedBy(file)
      return createRequire(file)("esbuild").calls.length
    }
    expect([await callsFor("ts"), await callsFor("js")]).toEqual([2, 0])
  })

  it("names the file that has an error in its syntax", async () => {
    const file = application({
      "main.mjs": `import "./bad.js"`,
      "bad.js": "with ({}) {}\nlet = = 1"
    })
    await expect(entry(file)).rejects.toThrow(/bad.js: .*\(2:/)
  })

  describe.each(["module", "commonjs"])("in a package of the type %s", (type) => {
    it.each([
      ["m.ts", "OLD", "export const NEW = 1"],
      ["m.mjs", "OLD", "export const NEW = 1"],
      ["m.ts", "default", "export const NEW = 1"],
      ["m.ts", "OLD", "export type OLD = 1"],
      ["m.ts", "OLD", `export { OLD } from "./b.js"`],
      ["m.ts", "OLD", `export { OLD } from "./a.js"`],
      ["m.ts", "OLD", `import { OLD } from "./b.js"; export { OLD }`],
      ["m.ts", "default", `import { OLD } from "./b.js"; export default OLD`],
      ["m.ts", "OLD", `export * from "./types.js"; export * from "./stale.js"`]
    ])("fails if %s uses %s of: %s", async (main, name, code) => {
      const file = application({
        [main]: `import { ${name} as value } from "./a.ts"; console.log(value)`,
        "a.ts": code,
        "b.js": "export const NEW = 1",
        "types.ts": "/*! licence */\nexport type T = 1",
        "stale.ts": `export { OLD } from "./b.js"`,
        "tsconfig.json": `{"compilerOptions":{"strict":true}}`,
        "package.json": JSON.stringify({ type })
      })
      expect(await failureOf(printedBy(file))).toContain(`not provide an export named ${name},`)
    })
  })

  it("shares a file or a folder that the option names", async () => {
    const file = application({
      "main.js": `console.log(++require("./lib/a").n)`,
      "lib/a.js": "exports.n = 0"
    })
    const folder = join(dirname(file), "lib")
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
    expect(await printedBy(file, [relative(".", folder)])).toEqual(["1", "2"])
    expect(await printedBy(file, [pathToFileURL(join(folder, "a.js")).href])).toEqual(["3", "4"])
    expect(await printedBy(file, [`${folder}s`])).toEqual(["1", "1"])
    expect(warn.mock.calls).toEqual([[expect.stringContaining("libs, which does not exist")]])
  })
})

/** `visitors` counts the connections that came before one of its own. */
const realServer = async () => {
  let count = 0
  const server = createServer((socket) => socket.end(String(count++))).listen(0, "127.0.0.1")
  onTestFinished(() => void server.close())
  await once(server, "listening")
  const { port } = server.address() as AddressInfo
  return { port, visitors: async () => Number(await once(connect(port, "127.0.0.1"), "data")) }
}

describe("the real network", () => {
  const DIAL = `require("net").connect(PORT, "127.0.0.1")`

  const withPackage = (code: string, port: number, more = {}) =>
    application({
      "main.js": `require(require.resolve("eager"))`,
      "node_modules/eager/index.js": code.replace("PORT", String(port)),
      ...more
    })

  it("is not reached by a file with a computed name", async () => {
    const { port, visitors } = await realServer()
    const code = `${DIAL}.on("data", (it) => console.log(String(it).trim())).write("PING\\r\\n")`
    expect(await printedBy(withPackage(code, port), [], port)).toEqual(["+PONG", "+PONG"])
    expect(await visitors()).toBe(0)
  })

  it.each([
    DIAL,
    `Promise.resolve().then(() => ${DIAL})`,
    `setTimeout(() => require("fs").readFile(__filename, () => ${DIAL}), 200)`,
    `require("tls").connect(PORT, "localhost")`,
    `require("http").get("http://127.0.0.1:PORT")`,
    `fetch("http://127.0.0.1:PORT").catch(() => {})`,
    `require("dgram").createSocket("udp4").send("a", PORT, "127.0.0.1")`,
    `require("net").createServer().listen(0, "127.0.0.1")`
  ])("is refused to a shared package, in every run: %s", async (code) => {
    const { port, visitors } = await realServer()
    const file = withPackage(code, port)
    expect(await failureOf(printedBy(file, ["eager"]))).toMatch(/^eager opens a socket/)
    expect(await failureOf(printedBy(file, ["eager"]))).toMatch(/^eager opens a socket/)
    expect(await visitors()).toBe(0)
  })

  it("is not reached by a callback of refused work, after the run", async () => {
    const { port, visitors } = await realServer()
    const code = `require("child_process").exec("exit", () => {
      ${DIAL}
      setImmediate(require("../../done.js").resolve)
    })`
    const file = withPackage(code, port, {
      "done.js": "exports.promise = new Promise((it) => exports.resolve = it)"
    })
    const done = join(dirname(file), "done.js")
    expect(await failureOf(printedBy(file, [done]))).toContain("another process")
    await createRequire(file)(done).promise
    expect(await visitors()).toBe(0)
  })

  it("is refused to a native package, also after the run", async () => {
    const { port, visitors } = await realServer()
    const code = `new Promise((go) => exports.go = go).then(() => ${DIAL})`
    const file = withPackage(code, port, { "node_modules/eager/binding.gyp": "" })
    await printedBy(file)
    onTestFinished(() => process.setUncaughtExceptionCaptureCallback(null))
    const uncaught = new Promise((resolve) => process.setUncaughtExceptionCaptureCallback(resolve))
    createRequire(file)("eager").go()
    expect(String(await uncaught)).toContain("eager opens a socket")
    expect(await visitors()).toBe(0)
  })
})
