import { afterEach, expect, it } from "@effect/vitest"
import { buildSync } from "esbuild"
import { execFileSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { cleanUp, temporaryFolder } from "../process/Cluster.js"

afterEach(cleanUp)

it("the line of the program is found if the path of raftcache differs from its URL", () => {
  const folder = join(temporaryFolder(), "My Files")
  buildSync({
    entryPoints: [join(import.meta.dirname, "../../src/testing/RealWaits.ts")],
    outfile: join(folder, "dist/testing/RealWaits.mjs")
  })
  const program = join(folder, "program.mjs")
  writeFileSync(
    program,
    `console.log((await import("./dist/testing/RealWaits.mjs")).currentLine())`
  )
  expect(execFileSync(process.execPath, [program], { encoding: "utf8" })).toContain("program.mjs:1")
})
