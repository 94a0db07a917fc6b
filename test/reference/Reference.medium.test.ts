/** `npm run test:medium` and `npm run docs` install TypeDoc for this test. */
import { join } from "node:path"
import { assert, it } from "vitest"
import { Program } from "../process/Program.js"

it("docs/reference has the current declarations of every entry point", async () => {
  const program = new Program(["--check"], { script: join(import.meta.dirname, "reference.mjs") })
  const { code } = await program.ended
  assert.deepStrictEqual({ code, output: program.output }, { code: 0, output: "" })
})
