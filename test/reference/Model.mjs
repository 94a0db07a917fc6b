/** Reads the declarations of all entry points with TypeDoc, and decides where each one stands. */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import {
  Application,
  Converter,
  makeRecursiveVisitor,
  normalizePath,
  ReflectionKind
} from "typedoc"
import { load as missingExports } from "typedoc-plugin-missing-exports"

const root = normalizePath(join(import.meta.dirname, "../.."))

/** What several entry points share stands on the page of the first. The others follow these. */
const FIRST = ["./promise", ".", "./promise/testing", "./testing"]

/** The most used exports, which begin a page or a namespace in this order. */
const MOST_USED = [
  "connect",
  "open",
  "openMemory",
  "RaftCache",
  "simulate",
  "run",
  "layer",
  "layerClient"
]

/** The namespaces and types that come before the others. */
const MAIN = /^(RaftCache|Service|Cluster|Raft|Check)$/

/** Exports that no application needs. */
const INTERNAL = [
  /^Internals$/,
  /^State\.(?!(State|Config|Limits|Recovered|boot|defaultLimits|nothing)$)/,
  /^Message\.(?!(Message|SnapshotChunk)$)/
]

/** Members that a symbol or a "~" hides, and the bookkeeping of the core and the simulator. */
const INTERNAL_MEMBER =
  /\.[~[]|\.markOf$|^raft\.State\.State\.(?!(term|role|leader|log|configuration|commit|applied)$)/

/** Members that are inherited from Effect, or that only Next.js calls. */
const INTERNAL_FILE = /\/node_modules\/|\/Internals\.ts$/

/** The types that an export names are described, too, if they are declared in these files. */
const NAMED_TYPES =
  /\/src\/(api\/|promise\/|cache\/|effect\/|machine\/|testing\/|live\/NodeOptions|adapters\/Opening)/

const entryPoints = () => {
  const { exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"))
  return [...new Set([...FIRST, ...Object.keys(exports)])]
    .filter((path) => exports[path].types !== undefined)
    .map((path) => ({
      name: `raftcache${path.slice(1)}`,
      page: `${path.slice(2).replace("/", "-") || "raftcache"}.md`,
      source: exports[path].types.replace("./dist/types", `${root}/src`).replace(".d.ts", ".ts")
    }))
}

/** Names an argument that is destructured after its type. */
const nameOf = ({ name = "Options" }) =>
  name.endsWith("Options") ? "options" : /[A-Z][a-z]*$/.exec(name)[0].toLowerCase()

/** Keeps types as they are written: TypeDoc would spell out all of `Config.Wrap<Options>`. */
const keepParameters = (context, signature, node) =>
  signature.parameters?.forEach((parameter, at) => {
    const written = node?.parameters[at]?.type
    if (written !== undefined && signature.parent.kindOf(ReflectionKind.FunctionOrMethod)) {
      const scope = context.withScope(signature).withScope(parameter)
      parameter.type = context.converter.convertType(scope, written)
    }
    if (parameter.name === "__namedParameters") parameter.name = nameOf(parameter.type)
  })

const convert = async (sources) => {
  const application = await Application.bootstrapWithPlugins({
    entryPoints: sources,
    tsconfig: join(import.meta.dirname, "tsconfig.json"),
    plugin: [missingExports],
    // `npm run check` does that, with the project's own TypeScript.
    skipErrorChecking: true,
    excludeExternals: true,
    excludeInternal: true,
    disableGit: true,
    sourceLinkTemplate: "{path}",
    sort: ["source-order"],
    logLevel: "Warn",
    readme: "none"
  })
  application.converter.on(Converter.EVENT_CREATE_SIGNATURE, keepParameters)
  const project = await application.convert()
  if (project === undefined) throw new Error("TypeDoc cannot read the sources: see its errors")
  return project
}

/** Follows exports of exports, and aliases such as `type Options = Node.Options`. */
const targetOf = (reflection) => {
  if (reflection.isReference()) return targetOf(reflection.getTargetReflectionDeep())
  const { name, type } = reflection
  const isAlias = reflection.kindOf(ReflectionKind.TypeAlias) && type?.reflection?.name === name
  if (!isAlias || type.typeArguments?.length > 0) return reflection
  type.reflection.comment ??= reflection.comment
  return targetOf(type.reflection)
}

/**
 * Whether a type is made of other options by `Omit` and `Pick`, which say less than its comment.
 */
export const isDerived = (reflection) =>
  reflection.name === "Options" && reflection.type?.type === "intersection" &&
  fileOf(reflection).includes("/src/effect/")

const fileOf = ({ sources }) => sources?.[0].fullFileName ?? ""

/** Is the same for a member and for its copies in the interfaces that inherit it. */
export const placeOf = (reflection) => `${fileOf(reflection)}:${reflection.sources?.[0].line}`

export const membersOf = ({ children = [] }) =>
  children.filter((child) =>
    !INTERNAL_MEMBER.test(child.getFullName()) && !INTERNAL_FILE.test(fileOf(child))
  )

/** The declarations that the types of a declaration name, without those of its members. */
export const namedBy = (reflection) => {
  if (isDerived(reflection)) return []
  const named = []
  const visitor = makeRecursiveVisitor({
    reference: ({ reflection: target }) => {
      if (target?.isDeclaration()) named.push(targetOf(target))
    },
    reflection: ({ declaration }) =>
      named.push(...[declaration, ...membersOf(declaration)].flatMap(namedBy))
  })
  reflection.type?.visit(visitor)
  const parts = reflection.signatures ?? reflection.parameters ?? []
  return [...named, ...parts.flatMap(namedBy)]
}

export const isValue = ({ reflection }) =>
  reflection.kindOf([ReflectionKind.Function, ReflectionKind.Variable])

const rankOf = ({ reflection }) => {
  const at = MOST_USED.indexOf(reflection.name)
  if (at >= 0) return at - MOST_USED.length
  if (isValue({ reflection })) return 0
  return MAIN.test(reflection.name) ? 1 : 2
}

/** The exports as `{ group, name, reflection }`: in each namespace, values come before types. */
const exportsOf = (module, group) => {
  const namespaces = module.getChildrenByKind(ReflectionKind.Namespace)
    .sort((a, b) => Number(MAIN.test(b.name)) - Number(MAIN.test(a.name)))
  const own = module.children.filter((child) => !child.kindOf(ReflectionKind.SomeModule))
    .map((child) => ({
      group: group ?? "Exports",
      name: group === undefined ? child.name : `${group}.${child.name}`,
      reflection: targetOf(child)
    }))
    .sort((a, b) => rankOf(a) - rankOf(b) || a.name.localeCompare(b.name, "en"))
  return [...namespaces.flatMap((namespace) => exportsOf(namespace, namespace.name)), ...own]
}

const isInternal = ({ name }) => INTERNAL.some((pattern) => pattern.test(name))

/** Appends the types that the items name, directly or not, and that are not `known` yet. */
const addNamedTypes = (items, known) => {
  for (const { reflection: user } of items) {
    for (const reflection of [user, ...membersOf(user)].flatMap(namedBy)) {
      if (known.has(placeOf(reflection)) || !NAMED_TYPES.test(fileOf(reflection))) continue
      known.add(placeOf(reflection))
      // It is `Options.Transaction` in the source, and not the `Transaction` beside it.
      if (reflection.name === "Transaction") reflection.name = "TransactionOptions"
      items.push({ group: "Types that are not exported", name: reflection.name, reflection })
    }
  }
}

/** Returns each entry point with the `items` of its page. */
export const read = async () => {
  const entries = entryPoints()
  const { children } = await convert(entries.map(({ source }) => source))
  const exported = entries.map(({ source }) =>
    exportsOf(children.find((module) => fileOf(module) === source))
  )
  const known = new Set(exported.flat().map(({ reflection }) => placeOf(reflection)))
  return entries.map(({ name, page }, at) => {
    const items = exported[at].filter((item) => !isInternal(item))
    addNamedTypes(items, known)
    return { name, page, items }
  })
}
