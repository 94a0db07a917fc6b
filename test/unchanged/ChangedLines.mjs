/**
 * Finds the lines of `src` whose code differs between two trees. It compares compiled tokens, so
 * comments, types and blank lines are no changes. Imports are left out, too.
 */
import { parse } from "acorn"
import { transformSync } from "esbuild"
import { spawnSync } from "node:child_process"
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs"
import { SourceMap } from "node:module"
import { join } from "node:path"

const filesOf = (tree) =>
  readdirSync(join(tree, "src"), { recursive: true }).map((name) => join("src", name))
    .filter((file) => statSync(join(tree, file)).isFile())

const read = (path) => existsSync(path) ? readFileSync(path, "utf8") : ""

/** Pairs of a line number and its code. A template of several lines belongs to its first line. */
const codeOf = (file, text) => {
  if (!file.endsWith(".ts")) {
    return text.split("\n").map((line, at) => [at + 1, line]).filter(([, line]) => line !== "")
  }
  const { code, map } = transformSync(text, { loader: "ts", sourcefile: file, sourcemap: true })
  const sourceMap = new SourceMap(JSON.parse(map))
  const tokens = []
  const options = { ecmaVersion: "latest", sourceType: "module", locations: true, onToken: tokens }
  const imports = parse(code, options).body.filter(({ type }) => type === "ImportDeclaration")
  const lines = new Map()
  for (const { end, loc, start } of tokens) {
    if (start === end || imports.some((each) => each.start <= start && end <= each.end)) continue
    const line = (sourceMap.findEntry(loc.start.line - 1, loc.start.column).originalLine ?? 0) + 1
    lines.set(line, `${lines.get(line) ?? ""} ${JSON.stringify(code.slice(start, end))}`)
  }
  return [...lines].sort(([a], [b]) => a - b)
}

/** The lines that only the first list of `codeOf` has, and those that only the second has. */
const differenceOf = (lists, folder) => {
  const paths = lists.map((list, side) => {
    const path = join(folder, `code-${side}`)
    writeFileSync(path, list.map(([, code]) => `${code}\n`).join(""))
    return path
  })
  const flags = ["--no-index", "--no-ext-diff", "--no-color", "--text", "--inter-hunk-context=0"]
  const { status, stderr, stdout } = spawnSync("git", ["diff", ...flags, "-U0", ...paths], {
    encoding: "utf8",
    maxBuffer: Infinity
  })
  if (status !== 0 && status !== 1) throw new Error(`git diff has failed: ${stderr}`)
  const hunks = [...stdout.matchAll(/^@@ -(\S+) \+(\S+) @@/gm)]
  return lists.map((list, side) =>
    hunks.flatMap((hunk) => {
      const [first, length = 1] = hunk[side + 1].split(",").map(Number)
      return Array.from({ length }, (_, at) => first - 1 + at)
    }).map((position) => ({ line: list[position][0], position }))
  )
}

/**
 * Returns the `removed` lines of the tree `before`, and the `added` lines of `after`, by file. The
 * `position` of a line counts only lines with code. `folder` is for temporary files.
 */
export const changedLines = (before, after, folder) => {
  const [removed, added] = [new Map(), new Map()]
  for (const file of new Set([...filesOf(before), ...filesOf(after)].sort())) {
    const texts = [before, after].map((tree) => read(join(tree, file)))
    if (texts[0] === texts[1]) continue
    const [old, current] = differenceOf(texts.map((text) => codeOf(file, text)), folder)
    if (old.length > 0) removed.set(file, old)
    if (current.length > 0) added.set(file, current)
  }
  return { added, removed }
}
