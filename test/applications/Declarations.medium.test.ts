/**
 * The built declarations still have all that a release had. `RAFTCACHE_RELEASE=COMMIT` makes this
 * file write the list of a new release, from the build of the checkout.
 */
import { assert, describe, it } from "@effect/vitest"
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { effectOf, listOf, missingOf, withDeclarations } from "./Declarations.js"

const VERSIONS = [3, 4] as const

/**
 * Members of what the internal functions `guardOf` and `watchWrites` take. No export gives a
 * program a value of these types.
 */
const INTERNAL = [
  "raftcache Lease guardOf (1) outages",
  "raftcache Lease guardOf (1) pace",
  "raftcache Lease guardOf (1) local node write (3) ",
  "raftcache RaftCache validate () <1> watchWrites (0) "
]

const fileOf = (commit: string): string => join(import.meta.dirname, commit, "declarations.txt")

const linesOf = (commit: string, effect: 3 | 4): ReadonlyArray<string> =>
  readFileSync(fileOf(commit), "utf8").trim().split("\n").filter((line) =>
    effectOf(line) === effect
  )

const release = process.env["RAFTCACHE_RELEASE"]
if (release !== undefined) {
  const lines = VERSIONS.flatMap((effect) => withDeclarations(effect, listOf))
  mkdirSync(join(import.meta.dirname, release), { recursive: true })
  writeFileSync(fileOf(release), `${lines.join("\n")}\n`, { flag: "wx" })
}

const releases = readdirSync(import.meta.dirname).filter((name) => existsSync(fileOf(name)))

describe("the built declarations", () => {
  it.each(VERSIONS)("have every export and member of the releases, beside Effect %d", (effect) => {
    const lines = releases.flatMap((commit) => linesOf(commit, effect))
    assert.isNotEmpty(lines)
    const missing = withDeclarations(effect, (built) => missingOf(lines, built))
    const isPublic = (path: string) => !INTERNAL.some((prefix) => path.startsWith(prefix))
    assert.deepStrictEqual(missing.filter(isPublic), [])
  })

  it("are found to lack an export, a member, an option or a value that is renamed", () => {
    const rename = (installed: string) => {
      const folder = join(installed, "dist/types")
      for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
        if (!name.endsWith(".d.ts")) continue
        const text = readFileSync(join(folder, name), "utf8")
        const names = /\b(layerClient|invalidate|retryAfter|volatile-lrfu)\b/g
        writeFileSync(join(folder, name), text.replace(names, "$1Renamed"))
      }
    }
    const missing = withDeclarations(4, (built) => missingOf(linesOf("0b98ee61", 4), built), rename)
    assert.includeMembers([...missing], [
      "raftcache/effect4 RaftCache layerClient",
      "raftcache/effect4 RaftCache type:Cached invalidate",
      "raftcache/effect4 RaftCache cached (0) retryAfter",
      `raftcache/effect4 RaftCache type:Options maxMemoryPolicy "volatile-lrfu"`
    ])
  })
})
