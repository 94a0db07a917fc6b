/** The commands of the manual, so that tests run them word for word. */
import { read } from "../../docs/Markdown.js"

/** The blocks of code between a heading and the next one, without their prompts. */
export const recipesOf = (heading: string, page = "deployment"): ReadonlyArray<string> => {
  const sections = read(`docs/${page}.md`).split(/^#+ /m)
  const section = sections.find((text) => text.startsWith(`${heading}\n`))
  if (section === undefined) throw new Error(`${page}.md has no section "${heading}"`)
  return [...section.matchAll(/^```\w+\n([^]*?)\n```/gm)]
    .map(([, code]) => code!.replace(/^\$ /gm, ""))
}

export const readDeployFile = (name: string): string => read(`deploy/${name}`)
