/**
 * The error replies that `connect` and the embedded API recognise. A reply has no tag, and released
 * clients compare these texts, so they are a part of the protocol: never change one.
 */

/** As in Redis. A transaction that is discarded for it has this text at its end. */
export const OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'."

export const LEASE_LOST = "ERR the lease has ended, and the request was not carried out"

export const DROPPED = "ERR the request was executed, but its reply needs more memory than this " +
  "node has for it, and was dropped. Ask for less at once"

export const NOT_UNDERSTOOD = "ERR command not understood: it comes from a newer version. " +
  "Upgrade every node to that version"

export const MALFORMED = "ERR the submitted command is malformed, or not one that a client may " +
  "send. Use connect() of the same version as the server"

/** The reply of a node that lacks feature level 12. */
const NO_INVALIDATE = "ERR unknown command 'invalidate'"

const TOO_LARGE =
  /^ERR ((the|an) [\w ]+ ((is|are) longer|(has|would have|names) more) than|string exceeds max)/

/** `rest` names the limit, and says what to do. */
export const tooLarge = (
  what: `${"command" | "request" | "reply"} ${"is longer" | "has more"}`,
  rest: string
): string => `ERR the ${what} than ${rest}`

export type Tag = "OutOfMemory" | "LeaseLost" | "Dropped" | "NotUnderstood" | "TooLarge"

/** Texts are read here, where a reply arrives. All later code decides by the tag. */
export const tagOf = (text: string): Tag | undefined => {
  if (text.endsWith(OUT_OF_MEMORY)) return "OutOfMemory"
  if (text === LEASE_LOST) return "LeaseLost"
  if (text === DROPPED) return "Dropped"
  if (text === NOT_UNDERSTOOD || text === MALFORMED || text === NO_INVALIDATE) {
    return "NotUnderstood"
  }
  return TOO_LARGE.test(text) ? "TooLarge" : undefined
}
