/** Writes the files of a service into a temporary folder. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { temporaryFolder } from "../../process/Cluster.ts"

export const ESBUILD = "node_modules/esbuild"

/** Returns the path of the first file. */
export const application = (files: Record<string, string>) => {
  const folder = temporaryFolder()
  for (const [name, text] of Object.entries({ ...files, "node_modules/.keep": "" })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  if (!(`${ESBUILD}/index.js` in files)) {
    symlinkSync(join(import.meta.dirname, "../../..", ESBUILD), join(folder, ESBUILD), "junction")
  }
  return join(folder, Object.keys(files)[0]!)
}
