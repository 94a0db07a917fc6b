/** Reads the text and the links of a page of the documentation. */

/** Removes code, which may contain text that looks like links and headings. */
export const textOf = (page: string): string =>
  page.replace(/^( *)```[^]*?^\1```/gm, "").replace(
    /`[^`\n]*`/g,
    (code) => code.replace(/[[\]]/g, "")
  )

/** The targets of the links in a page, as they are written. */
export const linksOf = (page: string): ReadonlyArray<string> =>
  [...textOf(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, target]) => target!)
