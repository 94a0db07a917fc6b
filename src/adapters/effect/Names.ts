/**
 * Names of keys that contain an id of the application. Effect puts no limit on the length of ids,
 * but the cache does on keys, so a name that is too long ends in a hash.
 */
import { createHash } from "node:crypto"

/** How many characters of a long name are kept, so that it still begins with its prefix. */
const KEPT_CHARACTERS = 256

/**
 * The limit of contract/Key.ts. Stored names depend on this number, so it must not grow with that.
 */
const KEY_LIMIT_BYTES = 64 * 1024

export const key = (name: string): string => {
  if (Buffer.byteLength(name) <= KEY_LIMIT_BYTES) return name
  // Do not cut between the two halves of a surrogate pair.
  const start = name.slice(0, KEPT_CHARACTERS).replace(/[\ud800-\udbff]$/, "")
  return `${start}#${createHash("sha256").update(name, "utf16le").digest("hex")}`
}
