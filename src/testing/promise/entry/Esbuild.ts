/**
 * The application's esbuild, for what Node.js cannot load: TypeScript, JSX, newer syntax, and names
 * that only a bundler finds. The calls block, because `require` cannot wait.
 */
import type * as Api from "esbuild"
import { existsSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { dirname, join, parse, resolve } from "node:path"

/** The oldest esbuild that has been tried is 0.19. */
const LEAST_MINOR = 19

const INSTALL = "Run: npm install --save-dev esbuild@latest"

const DECORATOR = /(^\s*|[(,]\s*|export\s+)@[\w$]/m

const TYPED = [".tsx", ".ts", ".jsx", ".cts", ".mts"]

const UNTYPED = [".js", ".cjs", ".mjs", ".json", ".node", ".css", ".txt"]

const COMMON = { platform: "node", write: false, logLevel: "silent" } as const

export type Kind = "import" | "require"

export const isTyped = (path: string): boolean => TYPED.some((ending) => path.endsWith(ending))

const load = (from: string): typeof Api => {
  let found: typeof Api
  try {
    found = createRequire(from)("esbuild")
  } catch (cause) {
    const message = `entry needs esbuild, which cannot be loaded from ${from}. ${INSTALL}`
    throw new Error(message, { cause })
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

/** Options that make esbuild resolve imports, except those within files with these endings. */
const resolving = (unread: ReadonlyArray<string>, first = ".ts"): Api.BuildOptions => ({
  bundle: true,
  format: "esm",
  metafile: true,
  conditions: ["module-sync", "node-addons"],
  // Without an ending whose loader is "js", esbuild tries no endings at all within packages.
  loader: { ...Object.fromEntries(unread.map((each) => [each, "empty"])), ".none": "js" },
  resolveExtensions: [...new Set([first, ".ts", ".tsx", ".jsx", ".js", ".json", ".none"])]
})

const textOf = ({ contents }: Api.OutputFile): string => Buffer.from(contents).toString()

const keyOf = (kind: Kind, id: string, folder: string): string => `${kind}\0${id}\0${folder}`

export class Esbuild {
  readonly #entry: string
  readonly #resolved = new Map<string, string>()
  /** The code of the files that were compiled before their first use. */
  readonly #ahead = new Map<string, string>()
  #api: typeof Api | undefined

  constructor(entry: string) {
    this.#entry = entry
    try {
      if (isTyped(entry)) this.#workAhead()
    } catch {
      // The file with the error may never be loaded. If it is, `lower` reports the error.
    }
  }

  resolve(kind: Kind, id: string, folder: string): string | undefined {
    const known = this.#resolved.get(keyOf(kind, id, folder))
    if (known !== undefined) return known
    try {
      const { metafile } = this.#build(folder, {
        ...resolving([...TYPED, ...UNTYPED], id.startsWith(".") ? ".ts" : ".js"),
        stdin: { contents: `${kind}(${JSON.stringify(id)})`, resolveDir: folder }
      })
      const { external, path } = metafile!.inputs["<stdin>"]!.imports[0]!
      return external ? undefined : resolve(folder, path)
    } catch {
      return undefined
    }
  }

  /** Returns JavaScript for this version of Node.js, with a source map. */
  lower(path: string, text: string): string {
    if (/\.[cm]?tsx?$/.test(path) && DECORATOR.test(text) && needsMetadata(dirname(path))) {
      throw new Error(
        `${path} needs decorator metadata, which esbuild does not emit. Compile the application, ` +
          "and pass the compiled file, such as dist/main.js"
      )
    }
    const code = this.#ahead.get(path) ?? this.#lowerAll([path])[0]!
    this.#ahead.delete(path)
    return code
  }

  /** Returns CommonJS that exports a text, or the classes of a style sheet. */
  asset(path: string): string {
    const folder = dirname(path)
    const contents = `module.exports = require(${JSON.stringify(path)})`
    const options = { stdin: { contents, resolveDir: folder }, bundle: true, outdir: folder }
    return textOf(this.#build(folder, options).outputFiles![0]!)
  }

  #build(absWorkingDir: string, options: Api.BuildOptions): Api.BuildResult {
    return (this.#api ??= load(this.#entry)).buildSync({ ...COMMON, absWorkingDir, ...options })
  }

  /** Unlike a transform, a build reads tsconfig.json. Each output would lie beside its input. */
  #lowerAll(paths: ReadonlyArray<string>): ReadonlyArray<string> {
    const folder = dirname(this.#entry)
    return this.#build(folder, {
      entryPoints: paths.map((path) => ({ in: path, out: path })),
      outdir: parse(paths[0]!).root,
      target: `node${process.versions.node}`,
      supported: { "import-assertions": false },
      keepNames: true,
      sourcemap: "inline",
      sourcesContent: false
    }).outputFiles!.map(textOf)
  }

  /** Resolves and compiles all TypeScript that the entry names in two calls, and not one by one. */
  #workAhead(): void {
    const folder = dirname(this.#entry)
    const options = { ...resolving(UNTYPED), entryPoints: [this.#entry] }
    const { inputs } = this.#build(folder, options).metafile!
    const names = Object.keys(inputs).filter(isTyped)
    for (const name of names) {
      for (const { external, kind, original, path, with: attributes } of inputs[name]!.imports) {
        if (external || attributes || original === undefined) continue
        const from = dirname(resolve(folder, name))
        const key = keyOf(kind === "require-call" ? "require" : "import", original, from)
        this.#resolved.set(key, resolve(folder, path))
      }
    }
    const paths = names.map((name) => resolve(folder, name))
    this.#lowerAll(paths).forEach((code, at) => this.#ahead.set(paths[at]!, code))
  }
}
