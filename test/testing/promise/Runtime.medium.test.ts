/** `simulate` under the flags and tools of Node.js. Each case has a real process of its own. */
import { execFileSync } from "node:child_process"
import { readdirSync, readFileSync } from "node:fs"
import { basename, dirname, join } from "node:path"
import { afterAll, expect, it } from "vitest"
import { cleanUp, temporaryFolder } from "../../process/Cluster.js"
import { application } from "./Application.js"

afterAll(cleanUp)

const BUNDLE = join(import.meta.dirname, "../../../dist/bundle/promise-testing.cjs")
const HEAD = `const { entry, simulate } = require(${JSON.stringify(BUNDLE)});`

const printedBy = (file: string, env = {}) =>
  String(execFileSync(process.execPath, ["--expose-gc", file], { cwd: dirname(file), env })).trim()

it("coverage is that of Node.js for unchanged CommonJS, and absent for other files", () => {
  const code = "function a() {\n}\nfunction b(x) {\n  return x ? 1 : 2\n}\nb(1)\n"
  const covered = {
    "plain.cjs": code,
    "marked.cjs": `\uFEFF${code}`,
    "script.cjs": `#!/usr/bin/env node\n${code}`,
    "declares.cjs": `const process = require("process"), global = 1\n${code}`
  }
  const all = {
    ...covered,
    "imports.cjs": `import("os")\n${code}`,
    "a.mjs": code,
    "a.json": "\uFEFF1"
  }
  const test = application({
    "test.cjs": `${HEAD} entry("main.cjs").then((it) => simulate({}, ({ on }) => on("web", it)))`,
    "main.cjs": Object.keys(all).map((name) => `require("./${name}")`).join("\n"),
    ...all
  })
  const coverageOf = (file: string, files: object) => {
    const folder = temporaryFolder()
    printedBy(file, { NODE_V8_COVERAGE: folder })
    return readdirSync(folder)
      .flatMap((name) => JSON.parse(readFileSync(join(folder, name), "utf8")).result)
      .map(({ functions, url }) => [basename(url), functions])
      .filter(([name]) => Object.hasOwn(files, name))
  }
  const real = coverageOf(join(test, "../main.cjs"), covered)
  expect(real).toHaveLength(4)
  expect(coverageOf(test, all)).toEqual(real)
})

it("a program that monitors the event loop can list the handles after a collection", () => {
  const code = `${HEAD} simulate({ nodes: 1 }, async ({ sleep }) => {
    require("perf_hooks").monitorEventLoopDelay().enable()
    await sleep(5)
    gc()
    console.log(Array.isArray(process._getActiveHandles()))
  })`
  expect(printedBy(application({ "test.cjs": code }))).toBe("true")
})
