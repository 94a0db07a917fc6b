/**
 * The program of an earlier commit, built from the history of this repository, for upgrade tests.
 */
import { buildSync } from "esbuild"
import { spawnSync } from "node:child_process"
import { symlinkSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import type { TestContext } from "vitest"
import { temporaryFolder } from "./Cluster.js"
import { skip } from "./Tool.js"

const ROOT = fileURLToPath(new URL("../..", import.meta.url))

const run = (command: string, words: ReadonlyArray<string>, cwd: string): string | undefined => {
  const { error, status, stderr } = spawnSync(command, words, { cwd, encoding: "utf8" })
  return status === 0 ? undefined : `${command} ${words.join(" ")}: ${error?.message ?? stderr}`
}

/**
 * Returns a temporary folder with the files of the commit. A checkout without the commit skips the
 * test, except in CI: there nobody would notice.
 */
const checkOut = (context: TestContext, commit: string): string => {
  const folder = temporaryFolder()
  const archive = join(folder, "source.tar")
  const why = run("git", ["archive", "--output", archive, commit], ROOT) ??
    run("tar", ["-xf", archive], folder)
  if (why !== undefined) {
    const problem = `the release ${commit} cannot be built. Fetch the whole history. ${why}`
    if (process.env["CI"]) throw new Error(problem)
    return skip(context, problem)
  }
  return folder
}

/** Returns the path of the `main.js` that it makes of the sources in `folder`. */
export const bundle = (folder: string, ...more: ReadonlyArray<string>): string => {
  // These may not be the versions in its own lock file, but both programs of a test use them.
  symlinkSync(join(ROOT, "node_modules"), join(folder, "node_modules"))
  // Its own build also checks the types of all modules, which takes much longer.
  buildSync({
    absWorkingDir: folder,
    entryPoints: ["src/main.ts", ...more],
    outdir: "dist",
    bundle: true,
    splitting: true,
    platform: "node",
    format: "esm",
    target: "node26",
    // For the CommonJS modules behind --http.
    banner: {
      js: `var require = process.getBuiltinModule("module").createRequire(import.meta.url);`
    },
    // The bundle lacks the trace page of the simulator, which only its own build makes.
    logLevel: "error"
  })
  return join(folder, "dist/main.js")
}

/** Returns the path of its `main.js`, in a temporary folder. `more` are further entry points. */
export const build = (
  context: TestContext,
  commit: string,
  ...more: ReadonlyArray<string>
): string => bundle(checkOut(context, commit), ...more)
