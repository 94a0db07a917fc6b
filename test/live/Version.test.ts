import { expect, it } from "@effect/vitest"
import { readFileSync } from "node:fs"
import { VERSION } from "../../src/live/Version.ts"

it("the servers report the version of the package", () => {
  const manifest = readFileSync(new URL("../../package.json", import.meta.url), "utf8")
  expect(JSON.parse(manifest)).toHaveProperty("version", VERSION)
})
