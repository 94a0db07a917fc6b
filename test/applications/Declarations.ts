/**
 * What an application can name in the built declarations, as a tree of steps from an entry point:
 *
 *   name        a value of a module, or a member     (0), (1)   a parameter
 *   type:Name   a type of a module                   ()         the result of a call
 *   "text"      a string that a type allows          <0>, <1>   an argument of a foreign type
 *
 * A list has a line for each path, with the steps that go on from there. Paths name no file and no
 * type that is not exported, so such types may move, split and change their names.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { API, SignatureKind, SymbolFlags } from "typescript/unstable/sync"
import type { Checker, Symbol, Type } from "typescript/unstable/sync"
import { withApplication } from "./ApplicationFolder.js"

/** A module, or the types that a path may have. */
type Place = { readonly module: Symbol } | { readonly types: ReadonlyArray<Type> }

type Steps = ReadonlyMap<string, Place>

export interface Declarations {
  /** By the names under which they are imported. */
  readonly entryPoints: Steps
  readonly stepsFrom: (place: Place) => Steps
}

const WITH_EFFECT_3 = ["effect", "@effect/cluster", "@effect/experimental", "@effect/platform"]

const isOwn = ({ declarations }: Symbol): boolean =>
  declarations.some(({ path }) => path.includes("/node_modules/raftcache/"))

const exportsOf = (checker: Checker, module: Symbol): Steps => {
  const steps = new Map<string, Place>()
  for (const exported of checker.getExportsOfModule(module)) {
    const { name } = exported
    const symbol = exported.flags & SymbolFlags.Alias
      ? checker.getAliasedSymbol(exported)
      : exported
    if (symbol.flags & SymbolFlags.Type) {
      steps.set(`type:${name}`, { types: [checker.getDeclaredTypeOfSymbol(symbol)] })
    }
    if (symbol.flags & SymbolFlags.Module) steps.set(name, { module: symbol })
    else if (symbol.flags & SymbolFlags.Value) {
      steps.set(name, { types: [checker.getTypeOfSymbol(symbol)!] })
    }
  }
  return steps
}

function* partsOf(checker: Checker, type: Type): Generator<readonly [string, Type?]> {
  if (type.isUnionType()) {
    for (const each of type.getTypes()) yield* partsOf(checker, each)
    return
  }
  if (type.isStringLiteralType()) yield [JSON.stringify(type.value).replaceAll(" ", "\\u0020")]
  if (!type.isObjectType() && !type.isIntersectionType()) return
  for (const member of checker.getPropertiesOfType(type)) {
    // Private members, and those whose key is a symbol, have no stable name.
    if (!/^(#|__[#@])/.test(member.name) && isOwn(member)) {
      yield [member.name, checker.getTypeOfSymbol(member)!]
    }
  }
  const symbol = type.getSymbol()
  if (type.isTypeReference() && (symbol === undefined || !isOwn(symbol))) {
    for (const [at, each] of checker.getTypeArguments(type).entries()) yield [`<${at}>`, each]
    return
  }
  for (const kind of [SignatureKind.Call, SignatureKind.Construct]) {
    for (const signature of checker.getSignaturesOfType(type, kind)) {
      for (const [at, each] of signature.getParameters().entries()) {
        yield [`(${at})`, checker.getTypeOfSymbol(each)!]
      }
      yield ["()", checker.getReturnTypeOfSignature(signature)!]
    }
  }
}

const stepsOf = (checker: Checker, place: Place): Steps => {
  if ("module" in place) return exportsOf(checker, place.module)
  const steps = new Map<string, { types: Array<Type> }>()
  for (const [step, type] of place.types.flatMap((each) => [...partsOf(checker, each)])) {
    const { types } = steps.get(step) ?? { types: [] }
    steps.set(step, {
      types: type === undefined || types.includes(type) ? types : [...types, type]
    })
  }
  return steps
}

/**
 * Calls `use` with the entry points for one major version of Effect. `edit` may first change the
 * folder of the installed package.
 */
export const withDeclarations = <A>(
  effect: 3 | 4,
  use: (declarations: Declarations) => A,
  edit: (installed: string) => void = () => {}
): A =>
  withApplication(["@types/node", ...effect === 3 ? WITH_EFFECT_3 : ["effect-4"]], (folder) => {
    const installed = join(folder, "node_modules/raftcache")
    edit(installed)
    const { exports } = JSON.parse(readFileSync(join(installed, "package.json"), "utf8"))
    const names = Object.keys(exports)
      .filter((name) => exports[name].types !== undefined)
      .map((name) => `raftcache${name.slice(1)}`)
      .filter((name) => effectOf(name) === effect)
    const file = join(folder, "main.ts")
    const text = names.map((name, at) => `export * as e${at} from "${name}"\n`).join("")
    writeFileSync(file, text)
    const api = new API({ cwd: folder })
    try {
      const project = join(folder, "tsconfig.json")
      const { checker } = api.updateSnapshot({ openProjects: [project] }).getProject(project)!
      const moduleOf = (name: string) =>
        checker.getSymbolAtPosition(file, text.indexOf(`${name}"`))!
      const known = new Map<string, Steps>()
      return use({
        entryPoints: new Map(names.map((name) => [name, { module: moduleOf(name) }])),
        stepsFrom: (place) => {
          const key = keyOf(place)
          if (!known.has(key)) known.set(key, stepsOf(checker, place))
          return known.get(key)!
        }
      })
    } finally {
      api.close()
    }
  })

/** The major version of Effect for an entry point, or for a line of a list. */
export const effectOf = (path: string): 3 | 4 => path.startsWith("raftcache/effect4") ? 4 : 3

const keyOf = (place: Place): string =>
  "module" in place ? `module ${place.module.id}` : place.types.map(({ id }) => id).sort().join()

/** Lists everything. A type that has several paths is listed under the shortest. */
export const listOf = ({ entryPoints, stepsFrom }: Declarations): ReadonlyArray<string> => {
  const lines: Array<string> = []
  const seen = new Set<string>()
  const waiting = [...entryPoints]
  for (const [path, place] of waiting) {
    if (seen.has(keyOf(place))) continue
    seen.add(keyOf(place))
    const steps = stepsFrom(place)
    const names = [...steps.keys()].filter((step) => !/^(\(\)|<\d+>)$/.test(step))
    if (names.length > 0) lines.push(`${path} -> ${names.sort().join(" ")}`)
    for (const [step, next] of steps) waiting.push([`${path} ${step}`, next])
  }
  return lines.sort()
}

/** The lines that a release adds to the list of all releases. `lines` are from `listOf`. */
export const additionsOf = (
  list: ReadonlyArray<string>,
  release: string,
  lines: ReadonlyArray<string>
): ReadonlyArray<string> => {
  if (!/^[0-9a-f]{7,40}$/.test(release)) {
    throw new Error(`"${release}" is not the hash of a commit. Correct RAFTCACHE_RELEASE`)
  }
  if (list.some((line) => line.startsWith(`${release} `))) {
    throw new Error(`the list already has ${release}. Run the test without RAFTCACHE_RELEASE`)
  }
  const known = new Set(list.flatMap((line) => {
    const [path, names] = line.slice(line.indexOf(" ") + 1).split(" -> ") as [string, string]
    return names.split(" ").map((name) => `${path} ${name}`)
  }))
  return lines.flatMap((line) => {
    const [path, names] = line.split(" -> ") as [string, string]
    const added = names.split(" ").filter((name) => !known.has(`${path} ${name}`))
    return added.length === 0 ? [] : [`${release} ${path} -> ${added.join(" ")}`]
  })
}

/**
 * The paths of a list that lead nowhere in these declarations, each up to the step that is gone.
 */
export const missingOf = (
  lines: ReadonlyArray<string>,
  { entryPoints, stepsFrom }: Declarations
): ReadonlyArray<string> => {
  const missing = new Set<string>()
  const follow = (path: ReadonlyArray<string>): void => {
    let place: Place | undefined
    for (const [at, step] of path.entries()) {
      place = (place === undefined ? entryPoints : stepsFrom(place)).get(step)
      if (place === undefined) return void missing.add(path.slice(0, at + 1).join(" "))
    }
  }
  for (const line of lines) {
    const [path, names] = line.split(" -> ") as [string, string]
    for (const name of names.split(" ")) follow([...path.split(" "), name])
  }
  return [...missing]
}
