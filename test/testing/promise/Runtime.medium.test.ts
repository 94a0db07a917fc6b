/** `simulate` under the flags and tools of Node.js. Each case has a real process of its own. */
import { execFileSync } from "node:child_process"
import { readdirSync, readFileSync } from "node:fs"
import { basename, dirname, join } from "node:path"
import { afterAll, expect, it } from "vitest"
import { cleanUp, temporaryFolder } from "../../process/Cluster.ts"
import { application } from "./Application.ts"

afterAll(cleanUp)

const BUNDLE = join(import.meta.dirname, "../../../dist/bundle/promise-testing.cjs")
const HEAD = `const { entry, simulate } = require(${JSON.stringify(BUNDLE)});`

/** Ends a program that would wait forever. */
const HANG_MILLIS = 40_000

const printedBy = (file: string, env = {}) =>
  String(execFileSync(process.execPath, ["--expose-gc", file], { cwd: dirname(file), env })).trim()

it("coverage is that of Node.js for unchanged CommonJS, and absent for other files", () => {
  const code = "function a() {\n}\nfunction b(x) {\n  return x ? 1 : 2\n}\nb(1)\n"
  const covered = {
    "plain.cjs": code,
    "imports.cjs": `import("os")\n${code}`,
    "marked.cjs": `\uFEFF${code}`,
    "script.cjs": `#!/usr/bin/env node\n${code}`,
    "declares.cjs": `const process = require("process"), global = 1\n${code}`
  }
  const all = {
    ...covered,
    "a.mjs": code,
    "a.json": "\uFEFF1"
  }
  const test = application({
    "test.cjs": `${HEAD} entry("main.cjs").then((it) => simulate({}, ({ on }) => on("web", it)))`,
    "main.cjs": Object.keys(all).map((name) => `require("./${name}")`).join("\n"),
    ...all
  })
  const coverageOf = (file: string, files: object, env = {}) => {
    const folder = temporaryFolder()
    printedBy(file, { ...env, NODE_V8_COVERAGE: folder })
    return readdirSync(folder)
      .flatMap((name) => JSON.parse(readFileSync(join(folder, name), "utf8")).result)
      .map(({ functions, url }) => [basename(url), functions])
      .filter(([name]) => Object.hasOwn(files, name))
  }
  const real = coverageOf(join(test, "../main.cjs"), covered)
  expect(real).toHaveLength(5)
  expect(coverageOf(test, all)).toEqual(real)
  expect(coverageOf(test, all, { VITEST: "true" })).toEqual([])
})

it.each(["Request", "Response", "Headers", "FormData"])(
  "the real fetch works after a run that was the first to use %s",
  (use) => {
    const file = application({
      "test.cjs": `${HEAD} const http = require("http")
    const server = http.createServer((_, response) => response.end("served"))
    server.listen(0, "127.0.0.1", async () => {
      setTimeout(process.exit, ${HANG_MILLIS})
      await simulate({ nodes: 1 }, () => void ${use})
      console.log(await (await fetch("http://127.0.0.1:" + server.address().port)).text())
      process.exit()
    })`
    })
    expect(printedBy(file)).toBe("served")
  }
)

it("a program that monitors the event loop can list the handles after a collection", () => {
  const code = `${HEAD} simulate({ nodes: 1 }, async ({ sleep }) => {
    require("perf_hooks").monitorEventLoopDelay().enable()
    await sleep(5)
    gc()
    console.log(Array.isArray(process._getActiveHandles()))
  })`
  expect(printedBy(application({ "test.cjs": code }))).toBe("true")
})

/** Code that changes each new resource of a type, before `simulate` sees it. */
const changing = (type: string, change: string) =>
  `require("async_hooks").createHook({ init(_, type, __, it) { if (${type}.test(type)) ${change} } }).enable()`

/** For each assumption: code that breaks it, and a program that depends on it. */
const CHANGES = {
  "timeouts": [changing("/Timeout/", "it._repeat = undefined"), "early.setTimeout(Date)"],
  "immediates": [changing("/Immediate/", "delete it._argv"), "early.setImmediate(Date)"],
  "clearTimeout": ["setTimeout(Date).__proto__[Symbol.dispose] = Date", "setTimeout(Date)"],
  "clearImmediate": ["setImmediate(Date).__proto__[Symbol.dispose] = Date", "setImmediate(Date)"],
  "servers": ["net.Server.prototype.address = Date", `new net.Server().listen(0, "127.0.0.1")`],
  "socket handles": [
    changing("/PIPESERVER/", `Object.defineProperty(it, "bind", { value: it.bind })`),
    `on("web", web)`
  ],
  "closed sockets": [
    "net.Socket.prototype._undestroy = Date",
    "new net.Socket().destroy().connect(6379)"
  ],
  "HTTP agents": [
    "http.globalAgent.addRequest = http.Agent.prototype.addRequest; delete http.Agent.prototype.addRequest",
    "http.globalAgent.getName()"
  ],
  "process.exit": ["delete process.reallyExit", "early.exit(0)"],
  "crypto jobs": [
    changing(
      "/REQUEST$/",
      `Object.defineProperty(it, "ondone", { configurable: true, set(value) { Object.defineProperty(it, "ondone", { value }) } })`
    ),
    `require("crypto").scrypt("a", "b", 1, Date)`
  ],
  "zlib": [changing("/ZLIB/", "delete it.__proto__.writeSync"), `require("zlib").gzip("a", Date)`],
  "files": ["delete process.binding", `require("fs").promises.stat(".")`],
  "channels": [
    `dc.subscribe("a", Date); Object.freeze(dc.channel("a").__proto__)`,
    `dc.subscribe("b", Date)`
  ],
  "modules": [
    `const { _resolveFilename: real } = module.constructor
    module.constructor._resolveFilename = (id, ...rest) => id === "fs" ? "node:fs" : real(id, ...rest)`,
    `on("web", web)`
  ]
}

it.each(Object.entries(CHANGES))(
  "a change of %s fails only the runs that depend on it",
  (name, [change, program]) => {
    const code =
      `${HEAD} const [dc, http, net] = ["diagnostics_channel", "http", "net"].map(require)
    const early = { setTimeout, setImmediate, exit: process.exit }
    entry("web.cjs", { shared: ["./shared.cjs"] }).then(async (web) => {
      ${change}
      const failed = await simulate({ nodes: 1 }, ({ on }) => ${program}).catch(String)
      console.log(await simulate({ nodes: 1 }, ({ leader }) => leader()), failed)
    })`
    const file = application({
      "test.cjs": code,
      "web.cjs": `require("./shared.cjs")`,
      "shared.cjs": ""
    })
    expect(printedBy(file)).toContain(
      `n1 Error: simulate does not support Node.js ${process.version}, whose implementation of ${name}`
    )
  }
)
