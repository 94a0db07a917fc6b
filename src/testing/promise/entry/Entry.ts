/**
 * Makes a program of the entry file of an application. The file and its packages become one
 * function, once. Each call of that has fresh modules, and its own `process` and `globalThis`.
 */
import { readFileSync, realpathSync, statSync } from "node:fs"
import { createRequire } from "node:module"
import { dirname, resolve } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"
import { parseEnv, types } from "node:util"
import * as Spelling from "../../../live/options/Spelling.js"
import type { EntryOptions, Program } from "../Api.js"
import type { SimProcess } from "../SimProcess.js"
import * as Turns from "../Turns.js"
import * as Bundle from "./Bundle.js"
import * as OwnGlobals from "./OwnGlobals.js"
import * as Stacks from "./Stacks.js"

const NAMES: ReadonlyArray<string> = ["env", "shared"] satisfies Array<keyof EntryOptions>

const NO_PROCESS = "an entry runs only in a simulated process. Pass it to cluster.launch"

const pathOf = (given: unknown): string =>
  String(given).startsWith("file:") ? fileURLToPath(String(given)) : String(given)

/** Its other methods are those of builtins/Signals.ts. */
const processOf = ({ name, pid }: SimProcess, path: string, env: EntryOptions["env"]) => {
  const variables = Object.entries({ ...process.env, HOSTNAME: name, ...env })
    .flatMap(([key, value]) => value === undefined ? [] : [[key, String(value)]])
  // `send` would reach the test runner.
  const own = {
    env: Object.fromEntries(variables),
    loadEnvFile: (file = ".env"): void => {
      Object.assign(own.env, parseEnv(readFileSync(file, "utf8")), { ...own.env })
    },
    pid,
    argv: [process.execPath, path],
    send: undefined
  }
  return new Proxy(process, {
    get: (real, key) => Reflect.get(Object.hasOwn(own, key) ? own : real, key),
    set: (real, key, value) => Reflect.set(key === "exitCode" ? real : own, key, value)
  })
}

/** `import.meta` of a file, and a `require` of what is not bundled. */
const fileOf = (filename: string, main: boolean, own: NodeJS.Process) => {
  const [real, url] = [createRequire(filename), pathToFileURL(filename).href]
  // Only the first run loads such a module, so that must leave no trace in it.
  const load = (id: string): unknown =>
    /^(node:)?process$/.test(id) ? own : Turns.inRealWorld(() => real(id))
  return {
    url,
    filename,
    dirname: dirname(filename),
    main,
    require: Object.assign(load, real),
    resolve: (id: string) =>
      (id.startsWith(".") ? new URL(id, url) : pathToFileURL(real.resolve(id))).href
  }
}

const programOf = async (
  path: string,
  { env, shared = [] }: EntryOptions
): Promise<Program<void>> => {
  const { code, isModule, map } = await Bundle.make(path, shared)
  const stacks = Stacks.register(map, dirname(path))
  // Unlike node:vm, this stays within the sandbox of Jest.
  const main = new Function(
    "process, globalThis, global, require, $fileAt, $isModule",
    `return async () => {${isModule ? `"use strict";` : ""}${code}\n}\n` +
      `//# sourceURL=${stacks.filename}\n`
  )
  const program: Program<void> = ({ stopping }) =>
    new Promise((done, fail) => {
      const simulated = Turns.current()
      if (simulated === undefined) throw new Error(NO_PROCESS)
      const own = processOf(simulated, path, env)
      const globals = OwnGlobals.of(simulated, own)
      const fileAt = (file = path) => fileOf(file, file === path, own)
      const computed = new Proxy(fileAt().require, {
        apply: (_, __, [id]) => fileAt(Stacks.callingFile()).require(pathOf(id))
      })
      // SIGTERM does not wait for a module that is still being evaluated.
      stopping.addEventListener("abort", () => fail(stopping.reason))
      main(own, globals, globals, computed, fileAt, types.isModuleNamespaceObject)().then(
        done,
        (error: unknown) =>
          stopping.aborted ? simulated.escaped("uncaughtException", error) : fail(error)
      )
    })
  return Object.assign(program, { stacks })
}

/**
 * Makes a program of the entry file of an application, in JavaScript or TypeScript. Each process
 * that runs it has fresh modules and its own environment. It needs the package esbuild.
 *
 * ```ts
 * const web = await entry("src/server.js", { env: { PORT: "3000" } })
 * await simulate({ seeds: 20 }, async (cluster) => {
 *   cluster.launch("web", web)
 *   assert.equal((await fetch(await cluster.listening("web"))).status, 200)
 * })
 * ```
 */
export const entry = async (
  file: string | { readonly href: string },
  options: EntryOptions = {}
): Promise<Program<void>> => {
  const wrong = Object.keys(options).find((name) => !NAMES.includes(name))
  if (wrong) throw new RangeError(`entry has no option ${wrong}${Spelling.hint(wrong, NAMES)}`)
  const path = resolve(pathOf(file))
  // Not existsSync: while the last stat was of a socket or pipe, `require` follows no links.
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) {
    throw new Error(`there is no file ${path}. Pass its path from the working folder, or its URL`)
  }
  const make = () => programOf(realpathSync(path), options)
  return await (Turns.current()?.real(make) ?? make())
}
