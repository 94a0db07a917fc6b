/**
 * Formats the code with dprint and the settings of Effect's own repository, and wraps the prose of
 * Markdown. The plugins are WebAssembly out of npm packages: no binary, no download, no install
 * script.
 *
 *   node scripts/format.mjs [path...]           rewrites the files that need it
 *   node scripts/format.mjs --check [path...]   lists them instead, and exits with 1 if there are
 *                                              any
 */
import { createFromBuffer } from "@dprint/formatter"
import * as markdown from "@dprint/markdown"
import * as typescript from "@dprint/typescript"
import { readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join, relative } from "node:path"
import { parseArgs } from "node:util"

const root = join(import.meta.dirname, "..")
const { positionals: paths, values: { check } } = parseArgs({
  allowPositionals: true,
  options: { check: { type: "boolean" } }
})

const formatterOf = (plugin, settings) => {
  const formatter = createFromBuffer(readFileSync(plugin.getPath()))
  formatter.setConfig({ indentWidth: 2, lineWidth: 100, newLineKind: "lf" }, settings)
  for (const { message, propertyName } of formatter.getConfigDiagnostics()) {
    throw new Error(`${propertyName}: ${message}`)
  }
  return formatter
}

const code = formatterOf(typescript, {
  semicolons: "asi",
  quoteStyle: "alwaysDouble",
  trailingCommas: "never",
  operatorPosition: "maintain",
  "arrowFunction.useParentheses": "force"
})
const prose = formatterOf(markdown, {
  textWrap: "always",
  wrapCodeSpans: false,
  emphasisKind: "asterisks",
  "table.skipFormat": true,
  "codeBlock.skipFormat": true
})

/** The pages of test/reference, whose signatures must not be wrapped. */
const GENERATED = /^docs.reference.(?!adapters|caching|client|metrics|simulate)/

const filesIn = (folder, recursive) =>
  readdirSync(join(root, folder), { recursive, withFileTypes: true })
    .filter((entry) => entry.isFile() && /\.(ts|[cm]js|md)$/.test(entry.name))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .filter((file) => !/node_modules|\.next-/.test(file) && !GENERATED.test(file))

const isChosen = (file) =>
  paths.length === 0 || paths.some((path) => file === path || file.startsWith(`${path}/`))

const isMisformatted = (file) => {
  const before = readFileSync(join(root, file), "utf8")
  const formatter = file.endsWith(".md") ? prose : code
  const after = formatter.formatText({ filePath: file, fileText: before })
  if (after === before) return false
  if (!check) writeFileSync(join(root, file), after)
  console.log(file)
  return true
}

const files = [
  filesIn(".", false),
  filesIn("scripts", true),
  filesIn("docs", true),
  filesIn("src", true),
  filesIn("test", true)
]
const misformatted = files.flat().filter(isChosen).sort().filter(isMisformatted)
if (check && misformatted.length > 0) {
  console.error(`Not formatted: ${misformatted.length} files. Run: npm run format`)
  process.exitCode = 1
}
