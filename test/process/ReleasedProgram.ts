/** The last release, built from the history of this repository, for tests of upgrades. */
import { createRequire } from "node:module"
import { join } from "node:path"
import type { TestContext } from "vitest"
import * as Commits from "../Commits.mjs"
import { skip } from "./Tool.ts"

const COMMIT = "3d94a0af"
export const VERSION = "0.13.0"

/** The highest feature level of the release. */
export const LEVEL = 11

/**
 * Returns the folder of the release, its command, and a function that loads one of its entry points
 * for promises. A checkout without the commit skips the test, except in CI: there nobody would
 * notice.
 */
export const build = async (context: TestContext) => {
  if (!process.env["CI"] && await Commits.find(COMMIT) === undefined) {
    skip(context, `the release ${COMMIT} cannot be built. Fetch the whole history.`)
  }
  const folder = await Commits.built(COMMIT)
  const load: (name: string) => unknown = createRequire(join(folder, "package.json"))
  return { folder, main: join(folder, "dist/main.js"), load }
}
