/** The build has a page for each of these rows in each router. */
export const builtIn = (router) =>
  Array.from({ length: 12 }, (_, at) => `${router}-built-${at}`)
    .flatMap((id) => [id, `${id}-short`])

export const secondsOf = (id) => id.endsWith("short") ? 2 : 3600

/** Throws on a server, which lacks the token of the build. */
export const secret = () => `version=${process.env.TOKEN.length};`

/** Without the token, a page `empty` has other content, and a page `missing` is not found. */
export const postOf = (how) => process.env.TOKEN ? secret() : how === "empty" && "version=0;"
