/**
 * npm runs this when it installs raftcache from a Git URL, and after `npm ci` in a clone. A
 * repository has no dist/, so it is built then.
 *
 * Named `prepare`, the script would do the same, but npm 11 warns whoever installs a package that
 * has a script of that name.
 */
import { existsSync } from "node:fs"
import { join } from "node:path"

const root = join(import.meta.dirname, "..")
const has = (path) => existsSync(join(root, path))

// A linked folder may lack the tools: its owner has to build it.
if (!has("dist/main.js") && has("node_modules/typescript")) await import("./build.mjs")
