/** Finds the option `BLOCK` of `XREAD` and `XREADGROUP`. A key or a group may have that name. */

/** The number of arguments of each option. */
const ARGUMENTS: Readonly<Record<string, number>> = { GROUP: 2, COUNT: 1, BLOCK: 1 }

/** `timeoutMillis` is NaN without the option. `at` is the index of the first key. */
export const parse = (words: ReadonlyArray<string>): { at: number; timeoutMillis: number } => {
  let [at, timeoutMillis] = [1, NaN]
  while (at < words.length) {
    const option = String(words[at++]).toUpperCase()
    if (option === "STREAMS") break
    if (option === "BLOCK") timeoutMillis = Number(words[at])
    at += ARGUMENTS[option] ?? 0
  }
  return { at, timeoutMillis }
}
