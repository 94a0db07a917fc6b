/**
 * `npm run mutants`: puts each of the bugs of test/mutants into the program, one at a time, and
 * lets the simulator or a named test find it. Exits with 1 if that fails
 * (docs/contributing/mutants.md).
 *
 *   npm run mutants -- [--only ID,ID] [--no-search] [--seeds N] [--minutes N] [--workers N]
 *
 * The rest of it is TypeScript, whose `.js` imports Node.js does not resolve: it is bundled first.
 */
import { build } from "esbuild"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"

const root = join(import.meta.dirname, "../..")
const folder = mkdtempSync(join(tmpdir(), "raftcache-mutants-"))
const outfile = join(folder, "Main.mjs")

/** Not bundled, and not installed beside the bundle. */
const tools = {
  name: "tools",
  setup: ({ onResolve }) =>
    onResolve({ filter: /^(esbuild|vitest\/node)$/ }, ({ path }) => ({
      path: import.meta.resolve(path),
      external: true
    }))
}

try {
  await build({
    entryPoints: [join(root, "test/mutants/Main.ts")],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    plugins: [tools]
  })
  const { main } = await import(pathToFileURL(outfile).href)
  process.exitCode = await main(root, process.argv.slice(2))
} catch (error) {
  console.error(`mutants: ${error.message}`)
  process.exitCode = 2
} finally {
  rmSync(folder, { recursive: true, force: true })
}
