import { mkdtempDisposableSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it } from "vitest"
import { runScript } from "./Script.ts"

const root = join(import.meta.dirname, "..")

const CODE = `import * as fc from "fast-check"
import other, { assert as holds } from "fast-check"
const property = fc.property(fc.nat(), () => false)
await fc.assert(property)
await holds(property)
fc.assert(property) // wrong
void fc.check(property) // wrong
other.sample(property) // wrong
holds(property) // wrong
await [property].forEach(fc.assert) // wrong
`

it("the linter finds each runner of fast-check that is not awaited", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "raftcache-lint-"))
  const file = join(folder.path, "example.mjs")
  writeFileSync(file, CODE)
  const words = ["--config", ".oxlintrc.json", "--format", "unix", file]
  const { status, stdout } = await runScript(root, "node_modules/oxlint/bin/oxlint", words)
  const found = [...stdout.matchAll(/:(\d+):\d+: .*await-fast-check/g)].map(([, line]) => +line!)
  const wrong = CODE.split("\n").flatMap((line, at) => line.endsWith("wrong") ? [at + 1] : [])
  expect([status, new Set(found)]).toEqual([1, new Set(wrong)])
})
