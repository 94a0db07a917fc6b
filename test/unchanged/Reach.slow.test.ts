/** What the generated runs of `npm run unchanged` find, and what it says about the other code. */
import { readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { describe, expect, it } from "vitest"
import { useRepository } from "./Repository.ts"

const TABLE = "src/kv/types/hash/FieldTable.ts"
const MATCHER = "src/kv/lua/library/Matcher.ts"
const KEYS = "src/cache/keys/KeyRequests.ts"
const DELETED = `reply?._tag === "Integer" && reply.value === 1`

describe("npm run unchanged", { timeout: 300_000 }, () => {
  const { cwd, edit, unchanged } = useRepository()
  const write = (file: string, ...lines: Array<string>) =>
    writeFileSync(join(cwd, file), `${lines.join("\n")}\n`)
  const placeOf = (file: string, text: string): string => {
    const lines = readFileSync(join(cwd, file), "utf8").split("\n")
    return `${file}:${lines.findIndex((line) => line.includes(text)) + 1}`
  }

  it.each([
    // Few logs read a large hash. After a change of their generator, another seed may be needed.
    [
      "HGET finds nothing in a large hash",
      "logs 9",
      TABLE,
      "return this.#fields.get(name)",
      "return"
    ],
    [
      "Lua matches no pattern",
      "Lua libraries 1",
      MATCHER,
      "undefined) return true",
      "undefined) return false"
    ],
    ["delete always returns true", "random calls 1", KEYS, DELETED, "true"],
    ["delete always returns true", "calls with Effect", KEYS, DELETED, "true"],
    [
      "HELLO has another reply",
      "conversations 1",
      "src/redis/commands/Authentication.ts",
      `"standalone"`,
      `"STANDALONE"`
    ]
  ])("finds that %s, in %s", async (_, run, file, find, replace) => {
    edit(file, find, replace)
    expect(await unchanged("HEAD", "--only", `^${run}$`))
      .toMatchObject({ status: 1, stdout: expect.stringContaining(`"${run}" differs`) })
  })

  it("has the same hashes in another process, and after a harmless edit", async () => {
    const only = ["--seeds", "1", "--only", "^(?!seed |load )"]
    const first = await unchanged("HEAD", ...only)
    edit(KEYS, DELETED, `reply?._tag === "Integer" && 1 === reply.value`)
    edit("src/cli/Dev.ts", "import", `import "node:os"\n\n// A comment.\ntype A = 1\nimport`)
    expect(first.stdout).toContain("behaves like HEAD. Runs compared: 8.")
    expect(await unchanged("HEAD", ...only))
      .toMatchObject({ status: 0, stdout: first.stdout })
  })

  it("lists the new and the removed lines that no run has executed", async () => {
    const removed = placeOf(MATCHER, "if (isAnchored) break")
    edit(MATCHER, "if (isAnchored) break", "")
    rmSync(join(cwd, "src/main.ts"))
    write("src/cli/Unused.ts", "export const a = () => {", "  // Why.", "", "  return 1", "}")
    write(
      "src/promise/embedded/Used.ts",
      "const LIMIT = 5",
      "export const used = (count: number) => {",
      "  if (count > LIMIT) return 0",
      "  if (count > 0) {",
      "    return 1",
      "  } else {",
      "    return 2",
      "  }",
      "}"
    )
    edit(KEYS, DELETED, `used(1) && ${DELETED}`)
    edit(KEYS, "import", `import { used } from "../../promise/embedded/Used.ts"\nimport`)
    edit("src/promise/embedded/index.ts", "export", "export const LAZY = Date.now()\nexport")
    const { status, stderr, stdout } = await unchanged("HEAD", "--only", "calls with promises")
    expect(stdout.trimEnd().split(/\n */).slice(1)).toEqual([
      "No run has executed these new or changed lines of the working tree:",
      "src/cli/Unused.ts:1-5",
      "src/promise/embedded/Used.ts:1",
      "src/promise/embedded/Used.ts:3",
      "src/promise/embedded/Used.ts:6-8",
      placeOf("src/promise/embedded/index.ts", "LAZY"),
      "No run has executed these removed or changed lines of HEAD:",
      removed,
      expect.stringMatching(/^src\/main\.ts:\d+-\d+$/)
    ])
    expect(stderr).toContain("--accept-unexecuted")
    expect(status).toBe(2)
  })
})
