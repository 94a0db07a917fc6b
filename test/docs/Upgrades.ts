import { mkdirSync, mkdtempDisposableSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { read, root } from "./Markdown.ts"

/** Imports the first program in a section of docs/upgrades.md. It uses the sources. */
export const recipeOf = async <Exports>(section: string): Promise<Exports> => {
  const [, text = ""] = read("docs/upgrades.md").split(`\n### ${section}\n`)
  const [, code = ""] = /^```js\n([^]*?)^```/m.exec(text) ?? []
  // Within the project, so that the program gets the Effect of the test.
  mkdirSync(join(root, "coverage"), { recursive: true })
  using folder = mkdtempDisposableSync(join(root, "coverage/recipe-"))
  const file = join(folder.path, "recipe.mjs")
  writeFileSync(file, code.replace(`from "raftcache"`, `from "../../src/index.ts"`))
  return await import(file)
}
