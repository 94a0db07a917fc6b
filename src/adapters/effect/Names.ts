/**
 * Names of keys and leases that contain an id of the application. The packages put no limit on the
 * length of ids, but the cache does on names, so a name that is too long ends in a hash.
 */
import { createHash } from "node:crypto"
import * as Lease from "../../cache/Lease.js"

/** How many characters of a long name are kept, so that it still begins with its prefix. */
const KEPT_CHARACTERS = 256

/**
 * The limit of contract/Key.ts. Stored names depend on this number, so it must not grow with that.
 */
const KEY_LIMIT_BYTES = 64 * 1024

const within = (limitBytes: number) => (name: string): string => {
  if (Buffer.byteLength(name) <= limitBytes) return name
  // Do not cut between the two halves of a surrogate pair.
  const start = name.slice(0, KEPT_CHARACTERS).replace(/[\ud800-\udbff]$/, "")
  return `${start}#${createHash("sha256").update(name, "utf16le").digest("hex")}`
}

export const key = within(KEY_LIMIT_BYTES)

export const lease = within(Lease.NAME_LIMIT_BYTES)
