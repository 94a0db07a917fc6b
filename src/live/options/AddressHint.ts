/** The error for a client that got its address in the manner of a Redis client, or got none. */

/** Only a plain host and port are quoted, because any other text may contain a password. */
const PLAIN = /^([\w.-]+|\[[\da-f]*:[\da-f]*:[\da-f:]*\]):\d{1,5}$/i

const exampleOf = (given: unknown): string => {
  const { href, sentinels, socket, url = href } = Object(given)
  const list = sentinels ?? given
  if (Array.isArray(list)) return exampleOf(list[0])
  if (typeof given === "string") return PLAIN.test(given) ? `"${given}"` : "url"
  if (url !== undefined) return "url"
  const { host = "localhost", port = 6379 } = Object(
    typeof given === "number" ? { port: given } : socket ?? given
  )
  const address = [`${host}:${port}`, `[${host}]:${port}`].find((each) => PLAIN.test(each))
  return `"${address ?? "localhost:6379"}"`
}

export const messageOf = (given: unknown, entryPoint: string): string =>
  "at is not set. This option takes the addresses or URLs of the nodes. " +
  `Call ${entryPoint}({ at: ${exampleOf(given)} })`
