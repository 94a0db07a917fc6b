import { expect, it } from "vitest"
// @ts-expect-error: the scripts have no declarations.
import { problemsOf } from "./Verdict.mjs"

const OLDER = "## [0.1.0]\n\n**Required actions:**\n\n- Replace the unit.\n"
const CHANGELOG = `# Changelog

## [0.2.0] - unreleased

**Required actions:**

- Rename \`get\`
  to \`read\`.

### Fixed

- A leak.

${OLDER}`

const ACTION = "Rename `get` to `read`."

it.each([
  ["nothing fails", [], [], []],
  ["a listed program fails", ["a"], [ACTION], []],
  ["another program fails, too", ["a", "b"], [ACTION], [/"b" fails/]],
  ["a listed program passes", [], [ACTION], [/"a" does not fail/]],
  ["the quotation is empty", ["a"], [" "], [/quotes no/]],
  ["the quotation is of a fix", ["a"], ["A leak."], [/quotes no/]],
  ["the quotation is of an older version", ["a"], ["Replace the unit."], [/quotes no/]]
])("judges a run in which %s", (_, failed, actions, problems) => {
  const broken = actions.map((action) => ({ program: "a", action }))
  expect(problemsOf(failed, broken, CHANGELOG))
    .toEqual(problems.map((problem) => expect.stringMatching(problem)))
})

it("accepts no break in a version without required actions", () => {
  const broken = [{ program: "a", action: "Replace the unit." }]
  expect(problemsOf(["a"], broken, `## [0.2.0] - unreleased\n\n${OLDER}`)).toHaveLength(1)
})
