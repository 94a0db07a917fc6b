/** The README's programs with promises. test/process/Embedding.slow.test.ts runs the others. */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { afterEach, assert, it } from "vitest"
import { installIn } from "../applications/ApplicationFolder.ts"
import { cleanUp, Cluster, temporaryFolder } from "../process/Cluster.ts"
import { Program } from "../process/Program.ts"
import { read, root } from "./Markdown.ts"

afterEach(cleanUp)

/** Returns the folder of an application with the program whose first line names this file. */
const folderWith = (
  file: string,
  packages: ReadonlyArray<string>,
  edit: (code: string) => string = String
) => {
  const [, code] = new RegExp(`\\n(// ${file}[^]*?)\`\`\``).exec(read("README.md")) ??
    assert.fail(`README.md has no example that begins with // ${file}`)
  const folder = temporaryFolder()
  installIn(folder, packages)
  writeFileSync(join(folder, file), edit(code!))
  return folder
}

it("client.mjs prints the price after the invalidation", async () => {
  const { redisPort } = await (await Cluster.start()).agreed()
  const folder = folderWith("client.mjs", [], (code) => code.replace(/:63\d\d/g, `:${redisPort}`))
  const program = new Program([], { script: join(folder, "client.mjs") })
  assert.strictEqual((await program.ended).code, 0, program.output)
  assert.strictEqual(program.standardOutput, "tea costs 6\n")
})

it("crash.test.mjs passes in vitest", async () => {
  const workingFolder = folderWith("crash.test.mjs", ["vitest"])
  const script = join(root, "node_modules/vitest/vitest.mjs")
  const program = new Program(["run"], { script, workingFolder })
  assert.strictEqual((await program.ended).code, 0, program.output)
})
