/**
 * Converts the ES modules into which esbuild has split a bundle to CommonJS.
 *
 * A chunk that is loaded late must not `require` the earlier ones. After `jest.resetModules` it
 * would get second copies of them, with a second class `RaftCacheError`. So each chunk is a
 * function, which gets the other chunks from the registry that its entry point has loaded.
 */
import * as esbuild from "esbuild"
import { writeFileSync } from "node:fs"
import { basename, join } from "node:path"

const REGISTRY = "promise-shared.cjs"

/** Each `require` names its file, so that bundlers and the file tracing of Next.js find it. */
const registryOf = (chunks) => `"use strict";
const files = {
${chunks.map((name) => `  "${name}": () => require("./${name}.cjs")`).join(",\n")}
};
const loaded = {};
const loadChunk = (name) => loaded[name] ??= files[name]()(loadChunk);
module.exports = loadChunk;
`

/** Makes the imports from a chunk plain variables. As properties, each use would call a getter. */
const fromRegistry = (exportsByName) => ({
  name: "from-registry",
  setup: ({ onLoad, onResolve }) => {
    const namespace = "chunk"
    onResolve(
      { filter: /^\.\/[\w-]+\.js$/ },
      ({ path }) => ({ path: basename(path, ".js"), namespace })
    )
    onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: [
        `const chunk = loadChunk("${path}"), take = (name) => chunk[name]`,
        ...exportsByName[path].map((name, at) =>
          `const $${at} = /* @__PURE__ */ take("${name}"); export { $${at} as ${name} }`
        )
      ].join("\n")
    }))
  }
})

/** An application that is bundled as an ES module has no `__filename`. */
const OWN_URL = `var ownUrl=require("node:url").pathToFileURL(` +
  `typeof __filename=="string"?__filename:process.argv[1]??"").href;`

const nameOf = (file) => basename(file, ".js")

const asEntryPoint = (file) => ({
  entryPoints: [file],
  define: { "import.meta.url": "ownUrl" },
  banner: {
    js: `"use strict";var loadChunk=require("./${REGISTRY}");` +
      (nameOf(file).endsWith("testing") ? OWN_URL : "")
  }
})

const asChunk = (file, names, resolveDir) => ({
  stdin: {
    contents: `import * as own from "./${file}"
      chunkExports = { ${names.map((name) => `${name}: own.${name}`)} }`,
    resolveDir
  },
  // The parentheses make V8 compile the function at once, instead of parsing it twice.
  banner: { js: `"use strict";module.exports=(function(loadChunk){var chunkExports;` },
  footer: { js: "return chunkExports})" }
})

/** `outputs` are those of esbuild's metafile. `options` are for esbuild. */
export const toCommonJs = async (outputs, entryPoints, { outdir, ...options }) => {
  const files = Object.keys(outputs).filter((file) => file.endsWith(".js"))
  const exportsByName = Object.fromEntries(
    files.map((file) => [nameOf(file), outputs[file].exports])
  )
  for (const file of files) {
    await esbuild.build({
      ...options,
      ...entryPoints.includes(nameOf(file))
        ? asEntryPoint(file)
        : asChunk(file, outputs[file].exports, options.absWorkingDir),
      outfile: join(outdir, `${nameOf(file)}.cjs`),
      format: "cjs",
      plugins: [...options.plugins, fromRegistry(exportsByName)]
    })
  }
  const chunks = files.map(nameOf).filter((name) => !entryPoints.includes(name))
  writeFileSync(join(outdir, REGISTRY), registryOf(chunks))
}
