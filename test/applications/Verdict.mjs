/** Compares the programs that have failed with those that may fail (Broken.mjs). */

const unwrapped = (text) => text.replace(/\s+/g, " ").trim()

/** The required actions of the newest version. */
const actionsIn = (changelog) =>
  /\*\*Required actions:\*\*([^]*?)(?:\n#|$)/.exec(changelog.split(/^## /m)[1])?.[1] ?? ""

/** Returns a sentence for each problem. `failed` has the names of programs. */
export const problemsOf = (failed, broken, changelog) => {
  const actions = unwrapped(actionsIn(changelog))
  const isQuoted = ({ action = "" }) => action.trim() !== "" && actions.includes(unwrapped(action))
  return [
    ...failed.filter((name) => !broken.some(({ program }) => program === name)).map((name) =>
      `"${name}" fails. Fix the working tree, or list the program in Broken.mjs`
    ),
    ...broken.filter(({ program }) => !failed.includes(program)).map(({ program }) =>
      `"${program}" does not fail. Remove it from Broken.mjs`
    ),
    ...broken.filter((entry) => !isQuoted(entry)).map(({ program }) =>
      `"${program}" quotes no required action of the newest version in CHANGELOG.md`
    )
  ]
}
