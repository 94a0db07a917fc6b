/** Describes flags for `--help`, in two columns. */
import type { Flag } from "../live/options/Flag.ts"
import * as Flags from "./Flags.ts"

const COLUMNS = 80

/** The column in which the descriptions begin. */
const INDENT = 24

/** The default of a flag as the help shows it; undefined if it shows none. */
export const defaultOf = (flag: Flag<unknown>): string | undefined =>
  flag.otherwise ?? (flag.default === undefined || flag.placeholder === undefined
    ? undefined
    : (flag.format ?? String)(flag.default))

/** The flag with the placeholder of its value, such as `--data FOLDER`. */
export const usageOf = (name: string, { placeholder }: Flag<unknown>): string =>
  placeholder === undefined ? `--${name}` : `--${name} ${placeholder}`

const linesOf = (name: string, flag: Flag<unknown>): ReadonlyArray<string> => {
  if (flag.help === undefined || flag.isSecret === true) return []
  const shown = defaultOf(flag)
  const words = [...flag.help.split(" "), ...(shown === undefined ? [] : [`(default: ${shown})`])]
  const margin = " ".repeat(INDENT - 1)
  const usage = `  ${usageOf(name, flag)}`.padEnd(margin.length)
  const lines = usage.length > margin.length ? [usage, margin] : [usage]
  for (const word of words) {
    if (`${lines.at(-1)} ${word}`.length > COLUMNS) lines.push(margin)
    lines.push(`${lines.pop()} ${word}`)
  }
  return lines
}

export const of = (flags: Flags.Table): string =>
  Object.entries(Flags.byName(flags)).flatMap(([name, flag]) => linesOf(name, flag)).join("\n")
