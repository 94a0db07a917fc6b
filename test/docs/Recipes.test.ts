/**
 * The tests of test/guest and test/kubernetes read their commands from the manual, by heading. They
 * run rarely, so this test notices at once if a heading or one of its blocks of code is gone.
 */
import { assert, describe, it } from "vitest"
import { recipesOf } from "../process/deploy/Recipes.ts"
import { filesIn, read } from "./Markdown.ts"

/** A call with a heading, and the blocks that it takes: by `const [a, b] =`, or by an index. */
const CALL =
  /(?:\[([^\]\n]+)\] = )?\b(?:recipesOf|blocksOf|scheduleBackups)\(\s*"(.+?)"\s*\)(?:\[(\d+)\])?/g

describe.each(["test/guest", "test/kubernetes"])("%s", (folder) => {
  const calls = filesIn(folder, ".ts").flatMap((file) => [...read(file).matchAll(CALL)])

  it("finds its recipes in the manual", () => {
    assert.isNotEmpty(calls)
    for (const [, names, heading, index = "0"] of calls) {
      const needed = names?.split(",").length ?? Number(index) + 1
      assert.isAtLeast(recipesOf(heading!).length, needed, `the blocks of code in "${heading}"`)
    }
  })
})
