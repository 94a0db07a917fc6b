/**
 * Bundles the browser code of the simulator's trace page, src/sim/report/page, so that the page can
 * contain it.
 */
import { buildSync } from "esbuild"
import { createHash } from "node:crypto"
import { join } from "node:path"

const root = join(import.meta.dirname, "..")
const folder = "src/sim/report/page"

/**
 * Returns the JavaScript of the module that src/sim/report/PageBundle.ts declares. `onInput` gets
 * each bundled file, relative to the project.
 */
export const pageBundle = (onInput = () => {}) => {
  const { metafile, outputFiles: [script, style] } = buildSync({
    absWorkingDir: root,
    entryPoints: [`${folder}/Main.ts`, `${folder}/page.css`],
    outdir: folder,
    write: false,
    metafile: true,
    bundle: true,
    minifySyntax: true,
    minifyWhitespace: true,
    platform: "browser",
    format: "iife",
    target: "es2022",
    charset: "utf8",
    logLevel: "warning"
  })
  for (const input of Object.keys(metafile.inputs)) onInput(input)
  const values = {
    script: script.text,
    style: style.text,
    scriptSha256: createHash("sha256").update(script.text).digest("base64")
  }
  return Object.entries(values)
    .map(([name, value]) => `export const ${name} = ${JSON.stringify(value)}\n`)
    .join("")
}
