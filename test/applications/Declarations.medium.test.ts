/**
 * The built declarations still have all that a release had. `RAFTCACHE_RELEASE=COMMIT` makes this
 * file add a new release to the list, from the build of the checkout. Each line of the list begins
 * with the commit of the first release that had its steps.
 */
import { assert, describe, it } from "@effect/vitest"
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { additionsOf, effectOf, listOf, missingOf, withDeclarations } from "./Declarations.js"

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

const LIST = join(import.meta.dirname, "declarations.txt")

const readList = (): ReadonlyArray<string> => readFileSync(LIST, "utf8").trim().split(/\r?\n/)

const linesOf = (effect: 3 | 4): ReadonlyArray<string> =>
  readList().map((line) => line.slice(line.indexOf(" ") + 1))
    .filter((line) => effectOf(line) === effect)

const release = process.env["RAFTCACHE_RELEASE"]
if (release !== undefined) {
  const lines = VERSIONS.flatMap((effect) => withDeclarations(effect, listOf))
  appendFileSync(LIST, additionsOf(readList(), release, lines).map((line) => `${line}\n`).join(""))
}

describe("a new release", () => {
  const list = ["aaaaaaa raftcache -> Keys", "bbbbbbb raftcache -> Lease"]

  it("adds only the steps that no earlier release had at the same path", () => {
    const lines = ["raftcache -> Keys Lease Messages", "raftcache/next -> Keys"]
    assert.deepStrictEqual(additionsOf(list, "ccccccc", lines), [
      "ccccccc raftcache -> Messages",
      "ccccccc raftcache/next -> Keys"
    ])
    assert.isEmpty(additionsOf(list, "ccccccc", ["raftcache -> Keys Lease"]))
  })

  it("is refused if it is listed already, or is not a commit", () => {
    assert.throws(() => additionsOf(list, "bbbbbbb", []), "already has")
    assert.throws(() => additionsOf(list, "", []), "not the hash of a commit")
  })
})

describe("the built declarations", () => {
  it.each(VERSIONS)("have every export and member of the releases, beside Effect %d", (effect) => {
    const lines = linesOf(effect)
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
    const missing = withDeclarations(4, (built) => missingOf(linesOf(4), built), rename)
    assert.includeMembers([...missing], [
      "raftcache/effect4 RaftCache layerClient",
      "raftcache/effect4 RaftCache type:Cached invalidate",
      "raftcache/effect4 RaftCache cached (0) retryAfter",
      `raftcache/effect4 RaftCache type:Options maxMemoryPolicy "volatile-lrfu"`
    ])
  })
})
