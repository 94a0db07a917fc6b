/**
 * The program of an earlier commit, built from the history of this repository, for upgrade tests.
 */
import { buildSync } from "esbuild"
import { spawnSync } from "node:child_process"
import { mkdirSync, symlinkSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"

const ROOT = fileURLToPath(new URL("../..", import.meta.url))

const run = (command: string, words: ReadonlyArray<string>, cwd: string): string | undefined => {
  const { error, status, stderr } = spawnSync(command, words, { cwd, encoding: "utf8" })
  return status === 0 ? undefined : `${command} ${words.join(" ")}: ${error?.message ?? stderr}`
}

/**
 * Builds it in `folder`. Returns the path of its `main.js`, or the reason why it cannot be built.
 */
export const build = (commit: string, folder: string): { main: string } | { why: string } => {
  mkdirSync(folder, { recursive: true })
  const archive = join(folder, "source.tar")
  const why = run("git", ["archive", "--output", archive, commit], ROOT) ??
    run("tar", ["-xf", archive], folder)
  if (why !== undefined) return { why }
  // These may not be the versions in its own lock file, but both programs of a test use them.
  symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"))
  // Its own build also checks the types of all modules, which takes much longer.
  buildSync({
    absWorkingDir: folder,
    entryPoints: ["src/main.ts"],
    outdir: "dist",
    bundle: true,
    splitting: true,
    platform: "node",
    format: "esm",
    target: "node20",
    // The bundle lacks the trace page of the simulator, which only its own build makes.
    logLevel: "error"
  })
  return { main: join(folder, "dist/main.js") }
}
