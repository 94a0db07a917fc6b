/**
 * Applications that were written for released versions (test/applications), whose exports they use
 * all. They must compile and run with this version, unchanged.
 */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { spawnSync } from "node:child_process"
import { cpSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { compileIn, withApplication } from "../applications/ApplicationFolder.js"
import { freePort } from "../live/tcp/RawPeer.js"

it.each([
  ["fcb4abf", ["effect"]],
  ["6a32a0df/effect3", ["effect", "@effect/cluster", "@effect/experimental", "@effect/platform"]],
  ["6a32a0df/effect4", ["effect-4"]]
])("the application %s compiles and runs", async (name, packages) => {
  const port = await Effect.runPromise(freePort)
  withApplication(["@types/node", ...packages], (folder) => {
    cpSync(fileURLToPath(new URL(`../applications/${name}`, import.meta.url)), folder, {
      recursive: true
    })
    assert.strictEqual(compileIn(folder), "")
    const options = { cwd: folder, encoding: "utf8" } as const
    const words = ["dist/main.js", "data", String(port)]
    const { stderr, stdout } = spawnSync(process.execPath, words, options)
    assert.deepStrictEqual([stdout, stderr], ["passed\n", ""])
  })
})
