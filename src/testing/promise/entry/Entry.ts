/**
 * Makes a program of the entry file of an application. The user's esbuild bundles the file and its
 * packages into one function, once. Each call of that function has fresh modules, and a `process`
 * with its own variables, signals and `exit`.
 */
import { EventEmitter } from "node:events"
import { readFileSync } from "node:fs"
import { createRequire, isBuiltin } from "node:module"
import { dirname, resolve } from "node:path"
import { pathToFileURL } from "node:url"
import type { Program } from "../Api.js"
import * as Turns from "../Turns.js"

export interface EntryOptions {
  readonly env?: Readonly<Record<string, string>>
  /** Packages that are loaded once for all processes, as native ones must be. */
  readonly shared?: ReadonlyArray<string>
}

const bundle = async (path: string, shared: ReadonlyArray<string>): Promise<string> => {
  const { build } = createRequire(path)("esbuild") as typeof import("esbuild")
  const namespace = "shared"
  const setup = (it: import("esbuild").PluginBuild): void => {
    it.onResolve({ filter: /^[^./]|\/promise\.cjs$/ }, async ({ kind, path, ...from }) => {
      if (from.pluginData === true) return undefined
      const isOwn = /^raftcache\/promise$|\/promise\.cjs$/.test(path)
      if (!isOwn && !isBuiltin(path) && !shared.includes(path)) {
        const found = await it.resolve(path, {
          kind,
          resolveDir: from.resolveDir,
          pluginData: true
        })
        // An optional package that is missing fails only if it is used.
        if (found.errors.length === 0) return found
      }
      return { path: isOwn ? "raftcache/promise" : path, namespace }
    })
    it.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `module.exports = $require(${JSON.stringify(path)})`
    }))
    it.onLoad({ filter: /\.[cm]?[jt]s$/ }, ({ path }) => {
      const text = readFileSync(path, "utf8")
      const contents = text.replaceAll("import.meta.url", JSON.stringify(pathToFileURL(path)))
      return {
        loader: "default",
        contents: /__dirname\s*=/.test(text)
          ? contents
          : contents.replaceAll(/(?<![.'"])\b__dirname\b/g, JSON.stringify(dirname(path)))
      }
    })
  }
  const { outputFiles } = await build({
    stdin: { contents: `import ${JSON.stringify(path)}`, resolveDir: dirname(path) },
    bundle: true,
    write: false,
    keepNames: true,
    platform: "node",
    format: "esm",
    supported: { "import-meta": false },
    logLevel: "silent",
    plugins: [{ name: "shared", setup }]
  })
  return outputFiles[0]!.text
}

const OWN_EVENTS = ["on", "once", "off", "addListener", "removeListener"] as const

/** Call it before `simulate`, and give the result to `cluster.launch`. */
export const entry = async (file: string, options: EntryOptions = {}): Promise<Program<void>> => {
  const path = resolve(file)
  const real = createRequire(path)
  const { env, shared = [] } = options
  for (const name of shared) real(name)
  const code = await bundle(path, shared)
  const main = new Function(
    "process",
    "require",
    "$require",
    `return (async()=>{${code}\n})()\n//# sourceURL=${path}.bundle\n`
  )
  return ({ name, stopping }) =>
    new Promise((_, reject) => {
      const simulated = Turns.current()!
      const signals = new EventEmitter()
      const exit = (code = 0): void => simulated.parts.exit(simulated, code)
      const own: Record<string | symbol, unknown> = {
        env: { ...process.env, HOSTNAME: name, ...env },
        pid: 1,
        exit,
        kill: () => exit(143)
      }
      for (const method of OWN_EVENTS) {
        own[method] = (event: string, work: () => void) => (signals[method](event, work), view)
      }
      const view: NodeJS.Process = new Proxy(process, {
        get: (target, key) => Object.hasOwn(own, key) ? own[key] : Reflect.get(target, key),
        set: (_, key, value) => Reflect.set(own, key, value)
      })
      const load = (id: string): unknown => /^(node:)?process$/.test(id) ? view : real(id)
      stopping.addEventListener("abort", () => signals.emit("SIGTERM", "SIGTERM") || exit(143))
      main(view, Object.assign(load, real), load).catch(reject)
    })
}
