/** The adapters fit the types of their frameworks, in strict TypeScript. */
import { spawnSync } from "node:child_process"
import { join } from "node:path"
import { expect, it } from "vitest"

it("types/Stores.mts compiles", () => {
  const tsc = join(import.meta.dirname, "../../node_modules/.bin/tsc")
  const { status, stdout } = spawnSync(tsc, ["-p", join(import.meta.dirname, "types")])
  expect([status, String(stdout)]).toEqual([0, ""])
})
