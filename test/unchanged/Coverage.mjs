/** Maps V8's coverage of a bundle to the lines of its sources. */
import { readFileSync } from "node:fs"
import { SourceMap } from "node:module"
import { dirname, join, resolve } from "node:path"

/** Has a 1 for each executed character. The count of an inner range overrides the outer ones. */
const executedOf = (ranges, length) => {
  const executed = new Uint8Array(length)
  const outerFirst = (a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset
  for (const { count, endOffset, startOffset } of ranges.toSorted(outerFirst)) {
    executed.fill(Math.min(count, 1), startOffset, endOffset)
  }
  return executed
}

/**
 * The executed lines of `paths`, each as `path:line`. A run must have executed a part of such a
 * line, and the rest may have been executed while its module was loaded, as in `const f = () =>`.
 * Loading alone does not count, because it evaluates a constant even if no run depends on it.
 */
const executedLines = (paths, bundle, coverage) => {
  const code = readFileSync(bundle, "utf8")
  const payload = JSON.parse(readFileSync(`${bundle}.map`, "utf8"))
  const sources = payload.sources.map((source) => resolve(dirname(bundle), source))
  const map = new SourceMap({ ...payload, sources })
  const byLoading = executedOf(coverage.loading, code.length)
  const byRuns = executedOf(coverage.runs, code.length)
  const [executed, missed] = [new Set(), new Set()]
  let offset = 0
  for (const [line, text] of code.split("\n").entries()) {
    const isWanted = paths.has(map.findEntry(line, text.length).originalSource)
    for (const { 0: token, index } of isWanted ? text.matchAll(/\w+|\S/g) : []) {
      const entry = map.findEntry(line, index)
      if (entry.generatedLine !== line || entry.generatedColumn !== index) continue
      const place = `${entry.originalSource}:${entry.originalLine + 1}`
      if (byRuns[offset + index]) executed.add(place)
      // V8 counts the end of a block as not executed if the block always returns before it.
      else if (!byLoading[offset + index] && token !== "}") missed.add(place)
    }
    offset += text.length + 1
  }
  return new Set([...executed].filter((place) => !missed.has(place)))
}

/** The `changed` lines of a tree that no run has executed, as `file:first-last`. */
export const unexecutedOf = (changed, tree, bundle, coverage) => {
  const paths = new Set([...changed.keys()].map((file) => join(tree, file)))
  const executed = executedLines(paths, bundle, coverage)
  return [...changed].flatMap(([file, lines]) => {
    const ranges = []
    for (const { line, position } of lines) {
      if (executed.has(`${join(tree, file)}:${line}`)) continue
      // Lines without code do not end a range.
      const isNext = ranges.at(-1)?.position === position - 1
      ranges.push({ first: isNext ? ranges.pop().first : line, last: line, position })
    }
    return ranges.map(({ first, last }) => `${file}:${first}${last > first ? `-${last}` : ""}`)
  })
}
