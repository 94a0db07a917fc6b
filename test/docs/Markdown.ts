/** Reads the text and the links of a page of the documentation. */
import { readdirSync, readFileSync } from "node:fs"
import { join, sep } from "node:path"

export const root = join(import.meta.dirname, "../..")

export const read = (path: string): string => readFileSync(join(root, path), "utf8")

export const filesIn = (folder: string, ending: string): ReadonlyArray<string> =>
  readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(ending))
    .map((path) => `${folder}/${path.split(sep).join("/")}`)

/** Removes code, which may contain text that looks like links and headings. */
export const textOf = (page: string): string =>
  page.replace(/^( *)```[^]*?^\1```/gm, "").replace(
    /`[^`\n]*`/g,
    (code) => code.replace(/[[\]]/g, "")
  )

/** The targets of the links in a page, as they are written. */
export const linksOf = (page: string): ReadonlyArray<string> =>
  [...textOf(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, target]) => target!)
