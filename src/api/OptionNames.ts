/**
 * Refuses the names that a function does not know, because such an option may have been meant to
 * protect or separate data. It needs no Effect, so the adapters can use it, too.
 */
import * as Spelling from "./Spelling.ts"

/** The error for the option `name` of `owner`. `prefix` names its group, as in "redis.". */
export const unknown = (
  owner: string,
  name: string,
  names: ReadonlyArray<string>,
  prefix = ""
): string =>
  `${owner} has no option ${prefix}${name}` +
  (Spelling.hint(name, names, (meant) => `"${prefix}${meant}"`) ||
    `. Leave it out, or use one of: ${names.join(", ")}`)

/** The error for the first option that is set and is not among `names`, if there is one. */
export const mistakeIn = (
  owner: string,
  given: unknown,
  names: ReadonlyArray<string>
): string | undefined => {
  if (typeof given !== "object" || given === null || Array.isArray(given)) {
    return `the options of ${owner} must be an object, with any of: ${names.join(", ")}`
  }
  const wrong = Object.entries(given).find(([name, value]) =>
    value !== undefined && !names.includes(name)
  )
  return wrong && unknown(owner, wrong[0], names)
}
