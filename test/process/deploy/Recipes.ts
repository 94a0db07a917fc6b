/** The commands of the manual, so that tests run them word for word. */
import { read } from "../../docs/Markdown.ts"

const PAGES = ["deployment", "recovery", "upgrades"]

/** The blocks of code between a heading and the next one, without their prompts. */
export const recipesOf = (heading: string): ReadonlyArray<string> => {
  const [section, ...others] = PAGES.flatMap((page) => read(`docs/${page}.md`).split(/^#+ /m))
    .filter((text) => text.startsWith(`${heading}\n`))
  if (section === undefined || others.length > 0) {
    throw new Error(`The pages ${PAGES.join(", ")} must have exactly one section "${heading}"`)
  }
  return [...section.matchAll(/^```\w+\n([^]*?)\n```/gm)]
    .map(([, code]) => code!.replace(/^\$ /gm, ""))
}

export const readDeployFile = (name: string): string => read(`deploy/${name}`)
