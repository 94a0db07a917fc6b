/** Loads modules of the tests into a benchmark. Node.js does not resolve their `.js` imports. */
import { buildSync } from "esbuild"
import { fileURLToPath } from "node:url"

/** Returns the exports of these modules of a folder in `test`. */
export const importSources = (folder, names) => {
  const url = new URL(`../${folder}/`, import.meta.url)
  const { outputFiles: [bundle] } = buildSync({
    stdin: {
      contents: names.map((name) => `export * from "./${name}.js"`).join("\n"),
      resolveDir: fileURLToPath(url)
    },
    define: { "import.meta.url": JSON.stringify(url) },
    // Stack traces show this name instead of the whole text.
    footer: { js: `//# sourceURL=test/${folder}` },
    bundle: true,
    platform: "node",
    format: "esm",
    write: false
  })
  return import(`data:text/javascript,${encodeURIComponent(bundle.text)}`)
}
