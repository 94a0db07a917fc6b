/**
 * Applications that were written for released versions (test/applications). They must compile and
 * run with this version, unchanged.
 */
import { assert, it } from "@effect/vitest"
import { spawnSync } from "node:child_process"
import { cpSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { compileIn, withApplication } from "../applications/ApplicationFolder.js"
import { freePorts } from "./Cluster.js"

it.each([
  ["fcb4abf", ["effect"]],
  ["6a32a0df/effect3", ["effect", "@effect/cluster", "@effect/experimental", "@effect/platform"]],
  ["6a32a0df/effect4", ["effect-4"]],
  ["0b98ee61/effect3", ["effect"]],
  ["0b98ee61/effect4", ["effect-4"]],
  ["96e9922a", ["effect-4"]],
  ["a33fc930", ["effect-4", "esbuild"]],
  ["c4e1350b", ["effect"]],
  ["82c4abb7/effect3", ["effect"]],
  ["82c4abb7/effect4", ["effect-4"]],
  ["434ff92e/effect3", ["effect"]],
  ["434ff92e/effect4", ["effect-4"]],
  ["1b1a4129", ["effect"]]
])("the application %s compiles and runs", async (name, packages) => {
  const ports = await freePorts(2)
  withApplication(["@types/node", ...packages], (folder) => {
    cpSync(fileURLToPath(new URL(`../applications/${name}`, import.meta.url)), folder, {
      recursive: true
    })
    assert.strictEqual(compileIn(folder), "")
    const options = { cwd: folder, encoding: "utf8" } as const
    const words = ["dist/main.js", "data", ...ports.map(String)]
    const { stderr, stdout } = spawnSync(process.execPath, words, options)
    // On a busy machine, a script can take long enough to cause this warning.
    const warnings = stderr.replace(/^raftcache: requests wait, because a script .*\n/gm, "")
    assert.deepStrictEqual([stdout, warnings], ["passed\n", ""])
  })
})
