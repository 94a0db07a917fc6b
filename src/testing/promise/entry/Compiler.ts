/**
 * What the processes of an entry have in common: where each name leads, and the function that is
 * made of each file. This work is synchronous and happens in the real world, so the first run is
 * like all later ones.
 */
import { readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { dirname } from "node:path"
import { unescape } from "node:querystring"
import * as Turns from "../Turns.ts"
import type { Kind } from "./Esbuild.ts"
import { Esbuild, isTyped } from "./Esbuild.ts"
import type { Exports, Import } from "./ModuleSyntax.ts"
import { ModuleSyntax } from "./ModuleSyntax.ts"
import * as Resolver from "./Resolver.ts"
import * as Source from "./Source.ts"
import * as Stacks from "./Stacks.ts"
import * as Syntax from "./Syntax.ts"

const { FUNCTION, IMPORT, LINK, META } = Syntax

/**
 * A module of Node.js lacks the first three, but bundlers and runners of TypeScript provide them.
 */
const SCOPE = ["require", "__filename", "__dirname", "process", "globalThis", "global"]
  .concat(IMPORT, META, FUNCTION, LINK)

/** Parsing is skipped if `import(` stands only in the tags of JSDoc. */
const MAY_IMPORT = /^(?![ \t]*(\/\*)?\* @).*\bimport\s*\(/m

const NO_CODE = /"use strict";|\/\*[^]*?\*\/|\/\/.*|\s+/g

const DATA_URL = /^data:[^,]*?(;base64)?,(.*)/s

export interface Compiled {
  /** Takes the variables that the file sees, and returns the function of the file. */
  readonly make: Stacks.Made
  /** Only an ES module has them. */
  readonly imports?: ReadonlyArray<Import>
  readonly exports?: Exports | undefined
  readonly awaits?: boolean
  /** Whether its name or its package declares it an ES module. */
  readonly isDeclared?: boolean
}

const once = <A>(known: Map<string, A>, key: string, make: () => A): A => {
  if (!known.has(key)) known.set(key, Turns.inRealWorld(make))
  return known.get(key)!
}

const textOf = (path: string): string => {
  const [, base64, data] = DATA_URL.exec(path) ?? []
  if (data === undefined) return readFileSync(path, "utf8")
  return base64 ? Buffer.from(data, "base64").toString() : unescape(data)
}

export const asCommonJs = (source: Source.Source): Compiled => {
  const { code } = source
  const edits = code.includes("import") && MAY_IMPORT.test(code) ? Syntax.ofCommonJs(code) : []
  return { make: Stacks.commonJsOf(SCOPE, Source.edited(source, edits)) }
}

const generated = (path: string, code: string): Compiled =>
  asCommonJs({ ...Source.plain(path, code), isMoved: true })

const asModule = (source: Source.Source, isDeclared: boolean): Compiled => {
  const { awaits, edits, exports, head, imports } = new ModuleSyntax(
    source.code,
    isTyped(source.path)
  )
  const scope = isDeclared ? SCOPE : [...SCOPE, "module", "exports"]
  const make = Stacks.functionOf(scope, head, Source.edited(source, edits))
  return { make, imports, exports, awaits, isDeclared }
}

/** Returns the result of the first way that finds no error in the syntax. */
const firstOf = (first: () => Compiled, second: (error: Error) => Compiled): Compiled => {
  try {
    return first()
  } catch (error) {
    if (Object(error).name !== "SyntaxError") throw error
    return second(error as Error)
  }
}

export class Compiler {
  readonly entry: string
  readonly #esbuild: Esbuild
  readonly #resolve: ReturnType<typeof Resolver.make>
  readonly #found = new Map<string, Resolver.Found>()
  readonly #compiled = new Map<string, Compiled & { readonly text: string }>()
  readonly #types = new Map<string, unknown>()
  readonly #requires = new Map<string, NodeJS.Require>()

  /** Compiles the static imports, so that their errors come before any run. */
  constructor(entry: string, shared: ReadonlyArray<string>) {
    this.entry = entry
    this.#esbuild = new Esbuild(entry)
    this.#resolve = Resolver.make(this.#esbuild, shared)
    const paths = new Set([entry])
    for (const path of paths) {
      const { imports = [], isDeclared } = this.compile(path)
      for (const { id, type } of imports) {
        const found = this.findImport(id, path, !isDeclared)
        if (found !== undefined && "path" in found && type === undefined) paths.add(found.path)
      }
    }
  }

  find(kind: Kind, id: string, importer: string): Resolver.Found {
    const from = this.#fileFor(importer)
    const key = `${kind}\0${id}\0${dirname(from)}\0${isTyped(from)}`
    return once(this.#found, key, () => this.#resolve(kind, id, from))
  }

  /** Code that is meant for CommonJS may import a name that only a hook of its process finds. */
  findImport(id: string, importer: string, mayBeHooked: boolean): Resolver.Found | undefined {
    try {
      return this.find("import", id, importer)
    } catch (error) {
      if (!mayBeHooked || id.startsWith(".")) throw error
      return undefined
    }
  }

  /** The `require` of the test runner. */
  requireAt(path: string): NodeJS.Require {
    return once(this.#requires, path, () => createRequire(this.#fileFor(path)))
  }

  compile(path: string): Compiled {
    const known = this.#compiled.get(path)
    // A test may rewrite a file of the application, such as its settings, before a restart.
    if (known !== undefined && path.includes("node_modules")) return known
    const text = textOf(path)
    if (text !== known?.text) this.#compiled.delete(path)
    return once(this.#compiled, path, () => ({ ...this.#compile(path, text), text }))
  }

  #fileFor(path: string): string {
    return path.startsWith("data:") ? this.entry : path
  }

  #isDeclared(path: string): boolean {
    if (/^data:|\.m[jt]s$/.test(path)) return true
    const folder = dirname(path)
    return !/\.c[jt]s$/.test(path) &&
      once(this.#types, folder, () => Resolver.packageType(folder)) === "module"
  }

  #compile(path: string, text: string): Compiled {
    if (/^data:application\/json|\.json$/.test(path)) {
      const json = JSON.stringify(text.replace(/^\uFEFF/, ""))
      const code = `try { module.exports = JSON.parse(${json}) } catch (error) {` +
        `throw new SyntaxError(__filename + ": " + error.message) }`
      return generated(path, code)
    }
    if (/\.(txt|css)$/.test(path)) return generated(path, this.#esbuild.asset(path))
    const compile = (code: string): Compiled => {
      const source = Source.mapped(path, code)
      if (this.#isDeclared(path)) return asModule(source, true)
      // Nothing is left of an ES module that exports only types.
      const isEmpty = isTyped(path) && source.code.replaceAll(NO_CODE, "") === ""
      if (isEmpty && /^\s*export\s/m.test(text)) return asModule(source, false)
      // As in Node.js, a file that is not valid as CommonJS may be an ES module.
      return firstOf(
        () => asCommonJs(source),
        () =>
          firstOf(() => asModule(source, false), (error) => {
            // Only CommonJS may be sloppy, so its real error lies elsewhere.
            if (error.message.includes("strict mode")) Syntax.ofCommonJs(source.code)
            throw error
          })
      )
    }
    const lowered = (): Compiled => compile(this.#esbuild.lower(path, text))
    return isTyped(path) ? lowered() : firstOf(() => compile(text), ({ message }) => {
      try {
        return lowered()
      } catch (cause) {
        throw new SyntaxError(`${path}: ${message}`, { cause })
      }
    })
  }
}
