/** Turns the programs of the manual into applications that have the libraries of this folder. */
import { readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { temporaryFolder } from "../process/Cluster.ts"

/** The blocks of code that begin with a file's name in a comment, by that name. */
export const filesOf = (page) => {
  const text = readFileSync(join(import.meta.dirname, "../../docs", page), "utf8")
  const blocks = text.matchAll(/^```\w+\n((?:\/\/|--) ([\w.]+)\n.*?)^```/gms)
  return Object.fromEntries(blocks.map(([, code, name]) => [name, code]))
}

/** Throws if the manual lacks the text, so that a test never runs without its edit. */
export const replaced = (code, text, by) => {
  if (!code.includes(text)) throw new Error(`the program of the manual does not contain ${text}`)
  return code.replace(text, () => by)
}

/** Returns a temporary folder with these files. */
export const applicationOf = (files) => {
  const folder = temporaryFolder()
  symlinkSync(join(import.meta.dirname, "node_modules"), join(folder, "node_modules"))
  for (const [name, code] of Object.entries(files)) writeFileSync(join(folder, name), code)
  return folder
}
