/**
 * A mutant: this program with one bug in it, made by a small edit of its source. The simulator must
 * find the bug, or the test that the mutant names must fail.
 */
import { readFileSync } from "node:fs"
import { join } from "node:path"
import type { ApplicationName } from "../../src/sim/faults/Scenario.ts"

export interface Mutant {
  /** Unique: a letter and a number. */
  readonly id: string
  /** The bug, in one sentence. */
  readonly title: string
  /** Who had the bug, as `owner/repository#number` or a name and a commit, or "analysis". */
  readonly source: string
  /** The application in which the bug shows. Default `cache`. */
  readonly application?: ApplicationName
  /** Path within src/. */
  readonly file: string
  /** Occurs exactly once in the file. */
  readonly find: string
  readonly replace: string
  /** A test that fails with the edit, for a bug that the simulator does not find quickly. */
  readonly test?: NamedTest
}

/** It must import the sources: a test that runs dist/ or a bundle does not see the edit. */
export interface NamedTest {
  /** Path within test/. */
  readonly file: string
  /** The name of one test. If it is not unique, the names of its suites precede it, with spaces. */
  readonly name: string
}

/**
 * Returns the file's text with the bug in it. Throws if `find` does not occur exactly once. Then
 * the source has changed, and the mutant must be updated.
 */
export const edited = (root: string, { file, find, id, replace }: Mutant): string => {
  const text = readFileSync(join(root, "src", file), "utf8")
  const [before, after, ...more] = text.split(find)
  if (before !== undefined && after !== undefined && more.length === 0) {
    return before + replace + after
  }
  throw new Error(
    `mutant ${id} does not apply any more: what it replaces is in src/${file} ` +
      `${
        after === undefined ? "no more" : "more than once"
      }. Change its row so that it makes the ` +
      "same mistake in today's source."
  )
}
