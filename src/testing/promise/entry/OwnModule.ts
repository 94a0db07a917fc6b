/**
 * The `node:module` of one process. Packages such as module-alias replace its undocumented
 * functions, and that must affect neither the other processes nor the test.
 */
import { delimiter, dirname, resolve } from "node:path"
import * as Assumptions from "../builtins/Assumptions.ts"
import { realProcess } from "../Turns.ts"
import type { Compiler } from "./Compiler.ts"
import type { Found } from "./Resolver.ts"
import { isBuiltin, pathOf } from "./Resolver.ts"

type Module = NodeJS.Module

type Options = NodeJS.RequireResolveOptions

interface ModuleClass {
  new(id: string, parent?: Module): Module
  _cache: Record<string, Module>
  _extensions: NodeJS.RequireExtensions
  _load: (id: string, parent?: Module | null) => unknown
  _nodeModulePaths: (folder: string) => Array<string>
  _resolveFilename: (
    id: string,
    parent?: Module | null,
    isMain?: boolean,
    options?: Options
  ) => string
}

const NodeModule = realProcess.getBuiltinModule("node:module") as unknown as ModuleClass

export interface Dependencies {
  readonly compiler: Compiler
  readonly process: NodeJS.Process
  readonly load: (found: Found, parent: Module) => unknown
  readonly run: (module: Module, code: string) => unknown
}

export class OwnModule {
  readonly Module: ModuleClass
  readonly #deps: Dependencies
  /** By the path, which is all that passes through a hook. */
  readonly #found = new Map<string, Found>()

  constructor(deps: Dependencies) {
    Assumptions.relyOn("modules")
    this.#deps = deps
    const Module: ModuleClass = class extends NodeModule {
      override require(id: string): unknown {
        return Module._load(id, this)
      }

      _compile(code: string, filename: string): unknown {
        return deps.run(Object.assign(this, { filename }), code)
      }
    }
    const orMain = (parent?: Module | null): Module =>
      parent?.filename ? parent : this.moduleOf(deps.compiler.entry)
    const own: Pick<ModuleClass, "_cache" | "_extensions" | "_load" | "_resolveFilename"> = {
      _cache: Object.create(null),
      _extensions: { ...NodeModule._extensions },
      _resolveFilename: (id, parent, _, options) => this.#resolve(id, orMain(parent), options),
      _load: (id, parent) => {
        const [from, path] = [orMain(parent), Module._resolveFilename(id, parent, false)]
        return deps.load(this.#found.get(path) ?? this.#find(path, from), from)
      }
    }
    const createRequire = (from: unknown): NodeJS.Require =>
      this.requireOf(this.moduleOf(pathOf(from).replace(/[/\\]$/, "$&_")))
    this.Module = Object.assign(Module, NodeModule, own, { Module, createRequire })
  }

  moduleOf(filename: string, parent?: Module): Module {
    const paths = this.Module._nodeModulePaths(dirname(filename))
    return Object.assign(new this.Module(filename, parent), { filename, paths })
  }

  requireOf(module: Module): NodeJS.Require {
    const { Module } = this
    const find = (id: string, options?: Options) =>
      Module._resolveFilename(id, module, false, options)
    const paths = (id: string) => this.#deps.compiler.requireAt(module.filename).resolve.paths(id)
    return Object.assign((id: string) => module.require(id), {
      resolve: Object.assign(find, { paths }),
      main: this.#deps.process.mainModule,
      cache: Module._cache,
      extensions: Module._extensions
    })
  }

  #resolve(id: string, parent: Module, options: Options | undefined): string {
    if (isBuiltin(id)) return id
    if (options?.paths) return NodeModule._resolveFilename(id, parent, false, options)
    const found = this.#find(id, parent)
    const path = "path" in found
      ? found.path
      : this.#deps.compiler.requireAt(parent.filename).resolve(found.id)
    this.#found.set(path, found)
    return path
  }

  /** Falls back on the folders and file types that this process has added. */
  #find(id: string, { filename, paths = [] }: Module): Found {
    const { compiler, process: { env } } = this.#deps
    const usual = (folder: string): boolean =>
      NodeModule._nodeModulePaths(dirname(filename)).includes(folder)
    try {
      return compiler.find("require", id, filename)
    } catch (error) {
      const folders = id.startsWith(".")
        ? []
        : [...paths, ...env["NODE_PATH"]?.split(delimiter) ?? []]
      const others = [
        ...folders.filter((each) => !usual(each)).map((each) => resolve(each, id)),
        ...Object.keys(this.Module._extensions).flatMap((it) =>
          it in NodeModule._extensions ? [] : id + it
        )
      ]
      for (const other of others) {
        try {
          return compiler.find("require", other, filename)
        } catch {
          // The first error names what the program has asked for.
        }
      }
      throw error
    }
  }
}
