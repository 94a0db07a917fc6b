/**
 * Writes the pages of the entry points into docs/reference. With `--check`, it only names those that
 * are outdated, and then exits with 1. Needs `npm ci --prefix test/reference`.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { read } from "./Model.mjs"
import { pagesOf } from "./Pages.mjs"

const { check } = parseArgs({ options: { check: { type: "boolean" } } }).values

for (const [page, text] of pagesOf(await read())) {
  const path = join(import.meta.dirname, "../../docs/reference", page)
  if (!check) writeFileSync(path, text)
  else if (!existsSync(path) || readFileSync(path, "utf8") !== text) {
    console.error(`docs/reference/${page} differs from the declarations: run npm run docs`)
    process.exitCode = 1
  }
}
