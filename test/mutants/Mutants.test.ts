import { assert, describe, it } from "@effect/vitest"
import { transformSync } from "esbuild"
import { existsSync, globSync } from "node:fs"
import { join } from "node:path"
import * as Mutant from "./Mutant.ts"
import { mutants } from "./Mutants.ts"

const root = join(import.meta.dirname, "../..")

describe("the table of mutants", () => {
  it("has the mutants of every list in this folder", async () => {
    const ids = mutants.map(({ id }) => id)
    const lists = globSync("?*Mutants.ts", { cwd: import.meta.dirname })
    assert.isNotEmpty(lists)
    for (const name of lists) {
      const list: { mutants: typeof mutants } = await import(join(import.meta.dirname, name))
      assert.deepStrictEqual(list.mutants.map(({ id }) => id).filter((id) => !ids.includes(id)), [])
    }
  })

  it("names only test files that exist", () => {
    const files = mutants.flatMap(({ test }) => test?.file ?? [])
    assert.isNotEmpty(files)
    assert.deepStrictEqual(files.filter((file) => !existsSync(join(root, "test", file))), [])
  })

  it("has unique ids", () => {
    assert.strictEqual(new Set(mutants.map(({ id }) => id)).size, mutants.length)
  })

  it.each(mutants.map((mutant) => [mutant.id, mutant] as const))(
    "has for %s an edit that applies exactly once, changes the source and compiles",
    (_, mutant) => {
      const text = Mutant.edited(root, mutant)
      assert.include(text, mutant.replace)
      assert.notStrictEqual(mutant.find, mutant.replace)
      assert.doesNotThrow(() => transformSync(text, { loader: "ts", logLevel: "silent" }))
    }
  )

  it("throws if an edit applies nowhere or more than once", () => {
    const row = mutants[0]!
    for (const find of ["not in any file", "const"]) {
      assert.throws(() => Mutant.edited(root, { ...row, find }), `mutant ${row.id} does not apply`)
    }
  })
})
