/** The text of a file through the steps of its compilation, and the way back to its own places. */
import { existsSync, readFileSync } from "node:fs"
import { dirname, resolve } from "node:path"
import { realProcess } from "../Turns.ts"

/** Jest's version of `node:module` lacks this class. */
const { SourceMap } = realProcess.getBuiltinModule("node:module")

const MAP_URL = /(?:^|\n)\/\/# sourceMappingURL=(?:data:.*base64,(\S*)|(\S+))\s*$/

/** Takes a line and a column of the code, both from 0. Undefined for what a compiler has added. */
export type Locate = (line: number, column: number) => string | undefined

export interface Source {
  readonly path: string
  readonly code: string
  readonly locate: Locate
  /** Whether its places differ from those of the original file. */
  readonly isMoved: boolean
}

/** It must keep the line breaks of what it replaces. */
export interface Edit {
  readonly start: number
  readonly end: number
  readonly text: string
}

const placeOf = (path: string, line: number, column: number): string =>
  `${path}:${line + 1}:${column + 1}`

export const plain = (path: string, code: string): Source => ({
  path,
  code: code.replace(/^(\uFEFF?)#!/, "$1//"),
  locate: (line, column) => placeOf(path, line, column),
  isMoved: false
})

/** Uses the source map that the code names in its last line. It is read when a stack needs it. */
export const mapped = (path: string, text: string): Source => {
  const found = MAP_URL.exec(text)
  const source = plain(path, text.slice(0, found?.index))
  if (found === null) return source
  const [, inline, name] = found
  const file = name === undefined ? path : resolve(dirname(path), name)
  if (name !== undefined && (path.includes("node_modules") || !existsSync(file))) return source
  let map: InstanceType<typeof SourceMap> | undefined
  const locate: Locate = (line, column) => {
    try {
      map ??= new SourceMap(
        JSON.parse(`${inline ? Buffer.from(inline, "base64") : readFileSync(file)}`)
      )
    } catch {
      // As in Node.js, a broken map leaves the place as it is.
      return source.locate(line, column)
    }
    const at = map.findEntry(line, column)
    if (!("originalSource" in at) || !at.originalSource) return undefined
    return placeOf(resolve(dirname(file), at.originalSource), at.originalLine, at.originalColumn)
  }
  return { ...source, locate, isMoved: true }
}

/** An edit within the range of another one is left out. */
export const edited = (source: Source, edits: ReadonlyArray<Edit>): Source => {
  const shifts: Array<{ readonly start: number; readonly growth: number }> = []
  let [code, at] = ["", 0]
  for (const { end, start, text } of edits.toSorted((a, b) => a.start - b.start || a.end - b.end)) {
    if (start < at) continue
    code += source.code.slice(at, start) + text
    at = end
    if (text.length !== end - start) shifts.push({ start, growth: text.length - (end - start) })
  }
  let lineStarts: ReadonlyArray<number> | undefined
  const locate: Locate = (line, column) => {
    lineStarts ??= [0, ...Array.from(source.code.matchAll(/\n/g), ({ index }) => index + 1)]
    const first = lineStarts[line]
    if (first === undefined) return undefined
    let offset = first + column
    for (const { growth, start } of shifts) {
      if (start >= first && start < offset) offset = Math.max(start, offset - growth)
    }
    return source.locate(line, offset - first)
  }
  const isMoved = source.isMoved || shifts.length > 0
  return { path: source.path, code: code + source.code.slice(at), locate, isMoved }
}
