/**
 * The types of the last releases and the built ones are assignable in both directions. Programs use
 * a cache, but also mock and wrap it, so even a new required method or a more precise result breaks
 * some.
 */
import { execFileSync } from "node:child_process"
import {
  cpSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync
} from "node:fs"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { checkOut } from "../process/ReleasedProgram.js"
import { compileIn, withApplication } from "./ApplicationFolder.js"

const RELEASES = ["82c4abb7", "434ff92e", "1b1a4129"]

const ofFunction = (type: string) => [type, `Parameters<${type}>`, `Awaited<ReturnType<${type}>>`]

/** `$` stands for the module. The members of these types reach most other types. */
const WITH_EFFECT = [
  "$.RaftCache.Service",
  "$.RaftCache.Collection<Date>",
  "$.RaftCache.Transaction",
  "$.RaftCache.LoadingCache<number, Date, Error>",
  "$.RaftCache.CachedCalls",
  "$.RaftCache.ClientOptions",
  "$.Messages.Channel<Date>",
  "typeof $.RaftCache.command"
]

const COMPARED = {
  "promise/index": [
    "$.RaftCache",
    "$.OpenCache",
    "$.RealCache",
    "$.RaftCacheError",
    ...["connect", "open", "openMemory", "command"].flatMap((it) => ofFunction(`typeof $.${it}`)),
    ...["OpenCache", "RealCache"].flatMap((cache) => ofFunction(`$.${cache}["command"]`))
  ],
  "index": WITH_EFFECT,
  "effect4/index": WITH_EFFECT
}

/** Changes like those of 0.8.0, each with a type that it breaks. */
const PLANTED = [
  ["$.RealCache", /interface RealCache .*\{/, "$& added(): void;"],
  [
    "Awaited<ReturnType<typeof $.connect>>",
    "Mocked): Promise<RaftCache>",
    "Mocked): Promise<RealCache>"
  ],
  [
    "typeof $.command",
    "=> Promise<ShapedReply<Bytes, As>>",
    "=> Promise<ShapedReply<Bytes, As> | Date>"
  ]
] as const

const emitDeclarations = (sources: string, outDir: string): void => {
  const settings = {
    extends: "./scripts/tsconfig.build.json",
    compilerOptions: { noCheck: true, emitDeclarationOnly: true, outDir },
    include: Object.keys(COMPARED).map((module) => `src/${module}.ts`),
    exclude: []
  }
  writeFileSync(join(sources, "types.json"), JSON.stringify(settings))
  execFileSync(join(sources, "node_modules/.bin/tsc"), ["-p", "types.json"], { cwd: sources })
}

const edit = (folder: string, change: (text: string) => string): void => {
  for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const file = join(folder, name)
    if (name.endsWith(".d.ts")) writeFileSync(file, change(readFileSync(file, "utf8")))
  }
}

/** Private members and unique symbols would make two copies of the same declaration differ. */
const structural = (text: string): string =>
  text.replace(/^\s*(#private|private .*);$/gm, "").replace(/(\w+): unique symbol/g, `$1: "@$1"`)

/** Writes a module that assigns each type in both directions. */
const compare = (folder: string, version: string, compared: Partial<typeof COMPARED>) => {
  const rows = Object.entries(compared).flatMap(([module, types]) =>
    types.flatMap((type) => {
      const [a, b] = ["released", version]
        .map((it) => type.replace("$", `import("./${it}/${module}.js")`))
      return [`(it: ${a}): (${b})`, `(it: ${b}): (${a})`]
    })
  )
  writeFileSync(join(folder, `${version}.ts`), rows.map((head) => `${head} => it;\n`).join(""))
}

it.for(RELEASES)(
  "the types of %s and the built ones are mutually assignable",
  (commit, context) => {
    const sources = checkOut(context, commit)
    onTestFinished(() => rmSync(sources, { recursive: true }))
    withApplication(["effect", "@types/node"], (folder) => {
      const at = (path: string) => join(folder, path)
      emitDeclarations(sources, at("released"))
      renameSync(at("node_modules/raftcache/dist/types"), at("built"))
      // One run of the compiler covers both versions of Effect, and the planted changes.
      symlinkSync(join(sources, "node_modules/effect-4"), at("node_modules/effect-4"))
      edit(at("built/effect4"), (text) => text.replace(/"effect(?=["/])/g, `"effect-4`))
      for (const version of ["released", "built"]) edit(at(version), structural)
      compare(folder, "built", COMPARED)
      for (const [nth, [type, old, changed]] of PLANTED.entries()) {
        for (const part of ["api", "promise"]) {
          cpSync(at(`released/${part}`), at(`planted${nth}/${part}`), { recursive: true })
        }
        edit(at(`planted${nth}`), (text) => text.replace(old, changed))
        compare(folder, `planted${nth}`, { "promise/index": [type] })
      }

      const errors = compileIn(folder).split(/^(?=\S)/m)
      expect(errors.filter((error) => !error.startsWith("planted")).join("")).toBe("")
      expect(errors).toEqual(
        PLANTED.map((_, nth) => expect.stringMatching(`^planted${nth}.*TS2(322|741)`))
      )
    })
  }
)
