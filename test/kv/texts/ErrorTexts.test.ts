/**
 * A script can store an error text, so the released texts are replicated state
 * (docs/contributing/README.md#error-texts). With `RAFTCACHE_RELEASE=COMMIT`, this test writes
 * their list.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { assert, it } from "vitest"
import * as SourceTexts from "./SourceTexts.ts"

/** A text has one line for each place, so that a change of only one place is found. */
const LIST = join(import.meta.dirname, "released.txt")

const lineOf = ({ text }: SourceTexts.Text): string => JSON.stringify(text)

it("the sources have every released error text", async () => {
  const texts = await SourceTexts.all()
  if (process.env["RAFTCACHE_RELEASE"] !== undefined) {
    const lines = texts.filter((text) => !SourceTexts.isDescription(text)).map(lineOf)
    writeFileSync(LIST, `${lines.toSorted().join("\n")}\n`)
  }
  const missing = readFileSync(LIST, "utf8").trimEnd().split(/\r?\n/)
  for (const text of texts) {
    const at = missing.indexOf(lineOf(text))
    if (at >= 0) missing.splice(at, 1)
  }
  const advice = "Replicas of two versions would differ. Restore these texts " +
    "(docs/contributing/README.md#error-texts)"
  assert.deepStrictEqual(missing, [], advice)
})
