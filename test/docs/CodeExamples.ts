/**
 * Compiles the examples in docstrings, as modules of an application that has installed the package.
 */
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { compileIn, withApplication } from "../applications/ApplicationFolder.ts"
import { exportsOf } from "./PublicExports.ts"

const ROOT = join(import.meta.dirname, "../..")

/** The names by the module that exports them. */
type Modules = Readonly<Record<string, ReadonlyArray<string>>>

/** An application whose code the examples are. */
interface Application {
  /** What the examples import. */
  readonly modules: Modules
  /** What it has installed, by the names that this project gives the packages. */
  readonly packages: ReadonlyArray<string>
}

const EFFECT = [
  "Config",
  "DateTime",
  "Effect",
  "Layer",
  "Option",
  "Result",
  "Schedule",
  "Schema",
  "Stream"
]

const APPLICATIONS = {
  effect: {
    modules: {
      effect: EFFECT,
      "effect/persistence": ["PersistedQueue", "RateLimiter"],
      "effect/testing": ["TestClock"],
      raftcache: [
        "Keys",
        "Lease",
        "Messages",
        "RaftCache",
        "RedisServer",
        "StateMachine",
        "layerKeyValueStore",
        "layerRedis"
      ],
      "raftcache/cluster": ["layerMessageStorage", "layerRunnerStorage"],
      "raftcache/testing": ["ClusterTest"],
      "raftcache/raft": exportsOf("raft/index"),
      "raftcache/sim": exportsOf("sim/index"),
      "node:fs": ["readFileSync", "writeFileSync"],
      "node:fs/promises": ["readFile"],
      "@effect/platform-node": ["NodeRuntime"],
      "@effect/vitest": ["assert", "it"]
    },
    packages: ["@effect/platform-node", "@effect/vitest", "@types/node", "effect", "vitest"]
  },
  promise: {
    modules: {
      "raftcache/promise": exportsOf("promise/index"),
      "raftcache/promise/testing": ["checkMachine", "entry", "failing", "ProcessEnded", "simulate"],
      "raftcache/next": ["nextCache"],
      "raftcache/keyv": ["KeyvStore"],
      "raftcache/session": ["SessionStore"]
    },
    packages: ["@types/node"]
  }
} satisfies Record<string, Application>

type ApplicationName = keyof typeof APPLICATIONS

/** What the examples use of their application, by its name. */
const SOURCES = join(ROOT, "test/docs/application")

export interface Example {
  /** The file, and the line of the example in it. */
  readonly at: string
  readonly code: string
}

const DOCSTRING_EXAMPLE = /^ *\* ```ts\n([\s\S]*?)^ *\* ```/gm

/** The examples in the docstrings of a file of `src`. */
export const examplesIn = (file: string): ReadonlyArray<Example> => {
  const text = readFileSync(join(ROOT, "src", file), "utf8")
  return Array.from(text.matchAll(DOCSTRING_EXAMPLE), ({ 1: code, index }) => ({
    at: `${file}:${text.slice(0, index).split("\n").length}`,
    code: code!.replace(/^ *\* ?/gm, "")
  }))
}

const isUsed = (name: string, code: string): boolean =>
  new RegExp(`(?<!\\w|[^.]\\.)${name}\\b(?!:)`).test(code) &&
  !new RegExp(`\\b(?:const|class) ${name}\\b|import .*\\b${name}\\b`).test(code)

const importsOf = (code: string, modules: Modules): ReadonlyArray<string> =>
  Object.entries(modules).flatMap(([module, names]) => {
    const used = names.filter((name) => isUsed(name, code))
    return used.length === 0 ? [] : [`import { ${used.join(", ")} } from "${module}"`]
  })

const applicationOf = ({ at }: Example): ApplicationName => {
  const [folder] = at.split("/")
  if (/^(testing\/promise|adapters\/(?!effect))/.test(at)) return "promise"
  return folder === "promise" ? folder : "effect"
}

/** A module with the example. What yields effects is the body of a generator. */
const moduleOf = (example: Example): string => {
  const application = applicationOf(example)
  const text = readFileSync(join(SOURCES, `${application}.ts`), "utf8")
  const names = Array.from(text.matchAll(/^export (?:declare )?\w+ (\w+)/gm), ([, name]) => name!)
  const { modules } = APPLICATIONS[application]
  const lines = example.code.trimEnd().split("\n")
  const imports = lines.filter((line) => line.startsWith("import "))
  const body = lines.filter((line) => !line.startsWith("import ")).join("\n")
  const yields = /^(?:.* )?yield\* /m.test(body) && !/function\*/.test(body)
  const program = yields ? `export const example = Effect.gen(function*() {\n${body}\n})` : body
  const imported = importsOf(`${imports.join("\n")}\n${program}`, {
    ...modules,
    [`./${application}.js`]: names
  })
  return [...imported, ...imports, program, "export {}"].join("\n")
}

/** Compiles examples of one application. */
const compileFor = (name: ApplicationName, examples: ReadonlyArray<Example>): string =>
  withApplication(APPLICATIONS[name].packages, (folder) => {
    cpSync(join(SOURCES, `${name}.ts`), join(folder, `${name}.ts`))
    for (const example of examples) {
      writeFileSync(join(folder, `${example.at.replaceAll(/\W/g, "-")}.ts`), moduleOf(example))
    }
    return compileIn(folder)
  })

/** Returns the errors of the compiler, one a line. Needs the built package. */
export const compile = (examples: ReadonlyArray<Example>): string =>
  (Object.keys(APPLICATIONS) as Array<ApplicationName>)
    .map((name) => compileFor(name, examples.filter((each) => applicationOf(each) === name)))
    .join("")

/** All files of `src` in these folders. */
export const filesIn = (...folders: ReadonlyArray<string>): ReadonlyArray<string> =>
  folders.flatMap((folder) =>
    readdirSync(join(ROOT, "src", folder), { encoding: "utf8" })
      .filter((name) => name.endsWith(".ts"))
      .map((name) => `${folder}/${name}`)
  )
