/**
 * Bundles an application and its packages with its own esbuild. Entry.ts gives the code `$fileAt`
 * and `$isModule`.
 */
import type * as Esbuild from "esbuild"
import { existsSync, readFileSync } from "node:fs"
import { createRequire, isBuiltin } from "node:module"
import { dirname, isAbsolute, join } from "node:path"

/** The oldest esbuild that has been tried is 0.19. */
const LEAST_MINOR = 19

const INSTALL = "Run: npm install --save-dev esbuild@latest"

/** The simulator must know this copy of raftcache, and the other one changes `Reflect` for good. */
const ALWAYS_SHARED = /^(raftcache\/promise|reflect-metadata)(\/|$)/

/** What differs from file to file, by what stands for it. */
const OF_FILE = {
  "__dirname": "$file.dirname",
  "__filename": "$file.filename",
  "import.meta": "$file",
  "require.main": "$main",
  "require.resolve": "$file.require.resolve"
}

/** What must stay at the beginning of a file. */
const PROLOGUE = /^(#!.*\n)?((\s|\/\/.*\n|\/\*([^*]|\*(?!\/))*\*\/)*["']use strict["'];?)?/

/** esbuild takes all that is required for CommonJS, and would make a whole module its `default`. */
const TO_MODULE = /var __toESM = \((\w+), \w+, \w+\) => /
const UNLESS_MODULE = "$&$$isModule($1) ? $1 : "

/** How a file of CommonJS asks whether it is the entry. */
const ASKS_FOR_MAIN = /require\.main|module\.parent/

const DECORATOR = /(^\s*|[(,]\s*|export\s+)@[\w$]/m

const OUTSIDE = "outside"

export interface Bundle {
  readonly code: string
  /** Its paths are relative to the folder of the entry. */
  readonly map: string
  readonly isModule: boolean
}

const esbuildFor = (path: string): typeof Esbuild => {
  let found: typeof Esbuild
  try {
    found = createRequire(path)("esbuild")
  } catch (cause) {
    throw new Error(`entry needs esbuild, which cannot be loaded from ${path}. ${INSTALL}`, {
      cause
    })
  }
  const [major, minor] = String(found.version).split(".").map(Number)
  if (major! > 0 || minor! >= LEAST_MINOR) return found
  throw new Error(`entry needs esbuild 0.${LEAST_MINOR} or later, not ${found.version}. ${INSTALL}`)
}

/** By this tsconfig.json, or those that it extends. */
const emitsMetadata = (config: string): boolean => {
  const text = readFileSync(config, "utf8").replaceAll(/^\s*\/[/*].*/gm, "")
  const own = /"emitDecoratorMetadata"\s*:\s*(\w+)/.exec(text)
  if (own !== null) return own[1] === "true"
  const bases = /"extends"\s*:\s*("[^"]*"|\[[^\]]*)/.exec(text)?.[1]!.match(/[^"\s,[]+/g) ?? []
  return bases.some((base) => emitsMetadata(createRequire(config).resolve(base)))
}

const needsMetadata = (folder: string): boolean =>
  existsSync(join(folder, "tsconfig.json"))
    ? emitsMetadata(join(folder, "tsconfig.json"))
    : dirname(folder) !== folder && needsMetadata(dirname(folder))

/** Adds no line, so that stacks stay right. */
const load = (path: string, entry: string): Esbuild.OnLoadResult | undefined => {
  const text = readFileSync(path, "utf8")
  if (/\.[cm]?tsx?$/.test(path) && DECORATOR.test(text) && needsMetadata(dirname(path))) {
    throw new Error(
      `${path} needs decorator metadata, which esbuild does not emit. Compile the application, ` +
        "and pass the compiled file, such as dist/main.js"
    )
  }
  const asks = ASKS_FOR_MAIN.test(text)
  if (!asks && !Object.keys(OF_FILE).some((name) => text.includes(name))) return undefined
  const told = path === entry
    ? "$main = Object.assign(module, { filename: $file.filename })"
    : "module.parent = $main"
  const own = `;var $file = $fileAt(${JSON.stringify(path)}), $main = $fileAt();` +
    (asks ? `if (typeof module === "object") ${told};` : "")
  return { loader: "default", contents: text.replace(PROLOGUE, (prologue) => prologue + own) }
}

const pluginOf = (entry: string, shared: ReadonlyArray<string>): Esbuild.Plugin => ({
  name: "raftcache",
  setup: ({ onLoad, onResolve, resolve }) => {
    const outside = (id: string, from = entry): Esbuild.OnResolveResult => ({
      namespace: OUTSIDE,
      path: `$fileAt(${JSON.stringify(from)}).require(${JSON.stringify(id)})`
    })
    onResolve(
      { filter: /^[^./]|\.node$|^\.\/promise\.cjs$/ },
      async ({ importer, path, ...from }) => {
        if (isBuiltin(path)) return outside(path)
        if (/^[./].*\.node$/.test(path)) return outside(path, importer)
        // raftcache/effect4 imports raftcache/promise so.
        if (path.startsWith(".")) {
          return /dist.bundle$/.test(from.resolveDir) ? outside(path, importer) : undefined
        }
        if (from.pluginData === OUTSIDE || isAbsolute(path)) return undefined
        const [name] = /^(@[^/]+\/)?[^/]+/.exec(path)!
        const folder = packageOf(name, from.resolveDir)
        const isNative = folder !== undefined && existsSync(join(folder, "binding.gyp"))
        if (isNative || ALWAYS_SHARED.test(path) || shared.includes(name)) {
          return outside(path, importer)
        }
        if (folder !== undefined) return undefined
        const { errors } = await resolve(path, { ...from, importer, pluginData: OUTSIDE })
        // An optional package that is missing fails only if it is used.
        return errors.length === 0 ? undefined : outside(path, importer)
      }
    )
    onLoad(
      { filter: /./, namespace: OUTSIDE },
      ({ path }) => ({ contents: `module.exports = ${path}` })
    )
    onLoad(
      { filter: /\.node$/, namespace: "file" },
      ({ path }) => ({ contents: `module.exports = ${outside(path).path}` })
    )
    onLoad({ filter: /\.[cm]?[jt]sx?$/, namespace: "file" }, ({ path }) => load(path, entry))
  }
})

const packageOf = (name: string, from: string): string | undefined => {
  const folder = join(from, "node_modules", name)
  if (existsSync(folder)) return folder
  return dirname(from) === from ? undefined : packageOf(name, dirname(from))
}

export const make = async (entry: string, shared: ReadonlyArray<string>): Promise<Bundle> => {
  const { metafile, outputFiles } = await esbuildFor(entry).build({
    // So that the bundle has no exports.
    stdin: { contents: `import ${JSON.stringify(entry)}`, resolveDir: dirname(entry) },
    absWorkingDir: dirname(entry),
    outfile: "never-written.js",
    write: false,
    bundle: true,
    platform: "node",
    target: `node${process.versions.node}`,
    format: "esm",
    supported: { "dynamic-import": false },
    // As Node.js resolves and runs packages, which knows neither `module` nor `sideEffects`.
    conditions: [],
    ignoreAnnotations: true,
    keepNames: true,
    define: OF_FILE,
    sourcemap: "external",
    sourcesContent: false,
    metafile: true,
    logLevel: "silent",
    plugins: [pluginOf(entry, shared)]
  })
  const textOf = (ending: string) => outputFiles.find(({ path }) => path.endsWith(ending))!.text
  const { format } = metafile.inputs[metafile.inputs["<stdin>"]!.imports[0]!.path]!
  return {
    code: textOf(".js").replace(TO_MODULE, UNLESS_MODULE),
    map: textOf(".map"),
    isModule: format === "esm"
  }
}
