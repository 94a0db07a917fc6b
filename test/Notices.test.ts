import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdirSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { noticesOf } from "../scripts/notices.mjs"
import { temporaryFolder } from "./live/TemporaryFolder.ts"

const PACKAGE = "node_modules/outer/node_modules/@scope/inner"

/** The notices of a bundle with a file of the project, and a package that has these files. */
const noticesWith = (files: Readonly<Record<string, string>>) =>
  Effect.map(temporaryFolder, (base) => () => {
    const manifest = JSON.stringify({ name: "@scope/inner", version: "1.2.3" })
    const all = { "package.json": manifest, "lib/a.js": "", ...files }
    for (const [name, text] of Object.entries(all)) {
      const file = join(base, PACKAGE, name)
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, text)
    }
    return noticesOf(base, ["main.js", `${PACKAGE}/lib/a.js`])
  })

describe("the notices of the bundles", () => {
  it.effect("have the licence of a package, its notice, and its legal comments", () =>
    Effect.gen(function*() {
      const code = "/** Adds. */\nadd()\n// From a book.\n// Copyright Ann\n"
      const notices = yield* noticesWith({ "licence.md": "Terms", NOTICE: "Bob", "lib/a.js": code })
      expect(notices().split(/\n\n-+\n\n/).slice(1)).toEqual([
        "@scope/inner 1.2.3\n\nTerms\n\nBob\n\n// From a book.\n// Copyright Ann\n"
      ])
    }))

  it.effect("have the Apache License if a comment refers to it", () =>
    Effect.gen(function*() {
      const notices = yield* noticesWith({ LICENSE: "", "lib/a.js": "/* Apache License 2.0 */" })
      expect(notices()).toContain("END OF TERMS AND CONDITIONS")
    }))

  it.effect("stop the build if a package has no licence", () =>
    Effect.gen(function*() {
      expect(yield* noticesWith({})).toThrow(/cannot bundle @scope\/inner: .* no licence file/)
    }))
})
