/**
 * The transcripts specify how nodes work together. After an intended change of behaviour, `npx
 * vitest run -u test/raft/Transcript.test.ts` writes them again. Then review the difference line by
 * line.
 */
import { describe, expect, it } from "@effect/vitest"
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import * as Transcript from "./Transcript.ts"

const folder = join(import.meta.dirname, "transcripts/")

describe("the transcript", () => {
  it.each(readdirSync(folder).sort())("%s", async (file) => {
    const path = `${folder}${file}`
    await expect(Transcript.render(readFileSync(path, "utf8"))).toMatchFileSnapshot(path)
  })
})
