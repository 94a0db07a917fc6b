/** Puts the packed package beside the libraries, where their applications find it by its name. */
import { execFileSync } from "node:child_process"
import { mkdirSync, rmSync } from "node:fs"
import { join } from "node:path"

const folder = join(import.meta.dirname, "node_modules/raftcache")
const run = (program, words, cwd) => execFileSync(program, words, { cwd, encoding: "utf8" }).trim()

rmSync(folder, { recursive: true, force: true })
mkdirSync(folder)
const packed = run(
  "npm",
  ["pack", "--silent", "--pack-destination", folder],
  join(import.meta.dirname, "../..")
)
const archive = packed.split("\n").at(-1)
run("tar", ["-xzf", archive, "--strip-components", "1"], folder)
rmSync(join(folder, archive))
