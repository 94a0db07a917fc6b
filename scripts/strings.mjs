/**
 * Joins the strings that esbuild's `lineLimit` has continued on the next line. Rollup indents
 * CommonJS, and would put a tab into each of them. It leaves template literals alone.
 */
import { parse, tokTypes } from "acorn"

/**
 * The line breaks move behind the string. Spaces keep the next token in its column, so that a
 * source map stays valid.
 */
const joined = (literal) => {
  const lines = literal.split("\\\n")
  return lines.join("") + "\n".repeat(lines.length - 1) + " ".repeat(lines.at(-1).length)
}

export const withWholeStrings = (code) => {
  const parts = []
  let copied = 0
  const onToken = ({ end, start, type }) => {
    if (type !== tokTypes.string || !code.slice(start, end).includes("\n")) return
    parts.push(code.slice(copied, start), joined(code.slice(start, end)))
    copied = end
  }
  parse(code, { ecmaVersion: "latest", onToken })
  return parts.join("") + code.slice(copied)
}
