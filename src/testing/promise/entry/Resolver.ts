/** Finds the file of a name as Node.js does, and says whether all processes share it. */
import { moduleResolve } from "import-meta-resolve"
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs"
import { dirname, isAbsolute, join, resolve, sep } from "node:path"
import { fileURLToPath, pathToFileURL } from "node:url"
import { realProcess } from "../Turns.ts"
import type { Esbuild, Kind } from "./Esbuild.ts"
import { isTyped } from "./Esbuild.ts"

/** Not those of Jest, which resolves by its own rules. */
export const { createRequire: nodeRequire, isBuiltin } = realProcess.getBuiltinModule("node:module")

const CONDITIONS = new Set(["node", "import", "module-sync", "node-addons"])

/** The simulator must know this copy of raftcache. reflect-metadata changes `Reflect` for good. */
const ALWAYS_SHARED = /^(raftcache\/promise|reflect-metadata)(\/|$)/

const PACKAGE_NAME = /^(@[^/]+\/)?[^/]*/

const PACKAGE_FOLDER = /^.*node_modules[/\\]((@[^/\\]+[/\\])?[^/\\]+)/

export type Found =
  /** Each `query` makes another instance of an ES module. `path` may be a `data:` URL. */
  | { readonly path: string; readonly query: string }
  /** The test's own `require` loads `id`. Only code of the application has an `owner`. */
  | { readonly id: string; readonly owner?: string }

export const pathOf = (given: unknown): string =>
  String(given).startsWith("file:") ? fileURLToPath(String(given)) : String(given)

/** Not existsSync: while the last stat was of a socket or pipe, `require` follows no links. */
export const isFile = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isFile() === true

const isPath = (id: string): boolean => /^(\.\.?([/\\]|$)|file:)/.test(id) || isAbsolute(id)

const nearest = (name: string, from: string): string | undefined => {
  if (existsSync(join(from, name))) return join(from, name)
  return dirname(from) === from ? undefined : nearest(name, dirname(from))
}

/** The `type` of the package that a folder belongs to. */
export const packageType = (folder: string): unknown => {
  const file = join(folder, "package.json")
  if (existsSync(file)) return JSON.parse(readFileSync(file, "utf8").trim()).type
  const isLast = folder.endsWith("node_modules") || dirname(folder) === folder
  return isLast ? undefined : packageType(dirname(folder))
}

const byNode = (kind: Kind, id: string, from: string): string =>
  kind === "require"
    ? nodeRequire(from).resolve(pathOf(id))
    : fileURLToPath(moduleResolve(id, pathToFileURL(from), CONDITIONS))

/** If neither finds the file, the error is that of Node.js, because programs test its `code`. */
const fileOf = (esbuild: Esbuild, kind: Kind, id: string, from: string): string => {
  const byEsbuild = (): string | undefined => esbuild.resolve(kind, pathOf(id), dirname(from))
  // The paths of tsconfig.json come before the packages.
  if (isTyped(from)) return byEsbuild() ?? byNode(kind, id, from)
  try {
    return byNode(kind, id, from)
  } catch (error) {
    // Many packages try to require an optional one, which is not worth a call of esbuild.
    const path = kind === "require" && PACKAGE_FOLDER.test(from) ? undefined : byEsbuild()
    if (path === undefined) throw error
    return path
  }
}

/** The files and folders in the option `shared`. A plain name means a package, and not a folder. */
const pathsIn = (shared: ReadonlyArray<string>): ReadonlyArray<string> =>
  shared.flatMap((each) => {
    const path = resolve(pathOf(each))
    if (!isPath(each) && PACKAGE_NAME.exec(each)![0] === each && !isFile(path)) return []
    if (existsSync(path)) return [realpathSync(path)]
    console.warn(
      `raftcache: the option shared names ${path}, which does not exist. Pass the name of a ` +
        "package, or a path from the working folder"
    )
    return []
  })

export const make = (esbuild: Esbuild, shared: ReadonlyArray<string>) => {
  const paths = pathsIn(shared)
  const isShared = (name: string, folder: string | undefined): boolean =>
    shared.includes(name) || (folder !== undefined && existsSync(join(folder, "binding.gyp")))

  return (kind: Kind, id: string, from: string): Found => {
    if (isBuiltin(id) || ALWAYS_SHARED.test(id)) return { id }
    if (id.startsWith("data:")) return { path: id, query: "" }
    const [name] = PACKAGE_NAME.exec(id)!
    if (!isPath(id) && isShared(name, nearest(join("node_modules", name), dirname(from)))) {
      return { id, owner: name }
    }
    const query = kind === "import" ? /(?!^)[?#][^/\\]*$/.exec(id)?.[0] ?? "" : ""
    const path = fileOf(esbuild, kind, id.slice(0, id.length - query.length), from)

    const [folder, inPackage] = PACKAGE_FOLDER.exec(path) ?? []
    const owner = inPackage?.replace(sep, "/") ?? path
    const isListed = paths.some((each) => (path + sep).startsWith(each + sep))
    return isListed || path.endsWith(".node") || isShared(owner, folder)
      ? { id: path, owner }
      : { path, query }
  }
}
