/**
 * Password hashes. The node keeps only the scrypt hash of a password, written as
 * `$scrypt$ln=14,r=8,p=1$salt$key` (the PHC string format). Verifying a password takes tens of
 * milliseconds and megabytes of memory, in the thread pool of Node.js.
 */
import { Effect } from "effect"
import * as Crypto from "node:crypto"
import * as SystemTime from "../../live/SystemTime.ts"

export interface PasswordHash {
  /** Base-2 logarithm of scrypt's cost parameter N. */
  readonly costLog: number
  readonly blockSize: number
  readonly parallelism: number
  readonly salt: Uint8Array
  readonly key: Uint8Array
}

const COST_LOG = 14
const BLOCK_SIZE = 8
const PARALLELISM = 1
const SALT_BYTES = 16
const KEY_BYTES = 32

/**
 * Limits for the parameters of a hash. Beyond them, it would take seconds and gigabytes to verify a
 * password, so such a hash must be a mistake.
 */
const COST_LOG_LIMIT = 20
const BLOCK_SIZE_LIMIT = 32
const PARALLELISM_LIMIT = 16
const BYTES_LIMIT = 64

/** Memory that scrypt may use: twice the size of its table and of its other blocks. */
const memoryBytes = ({ blockSize, costLog, parallelism }: PasswordHash): number =>
  2 * 128 * (2 ** costLog + parallelism) * blockSize

/** Gives no key if scrypt fails, or refuses this combination of parameters. */
const derive = (
  password: Uint8Array,
  hash: PasswordHash,
  done: (key: Uint8Array | undefined) => void
): void => {
  try {
    Crypto.scrypt(password, hash.salt, hash.key.length, {
      cost: 2 ** hash.costLog,
      blockSize: hash.blockSize,
      parallelization: hash.parallelism,
      maxmem: memoryBytes(hash)
    }, (error, key) => done(error === null ? key : undefined))
  } catch {
    SystemTime.soon(() => done(undefined))
  }
}

export const make = (password: Uint8Array): Effect.Effect<PasswordHash> =>
  Effect.callback((resume) => {
    const hash: PasswordHash = {
      costLog: COST_LOG,
      blockSize: BLOCK_SIZE,
      parallelism: PARALLELISM,
      salt: Crypto.randomBytes(SALT_BYTES),
      key: new Uint8Array(KEY_BYTES)
    }
    derive(password, hash, (key) =>
      resume(
        key === undefined
          ? Effect.die(new Error("scrypt failed"))
          : Effect.succeed({ ...hash, key })
      ))
  })

/** Calls `done` once, asynchronously. Takes the same time for a right and a wrong password. */
export const verify = (
  password: Uint8Array,
  hash: PasswordHash,
  done: (isCorrect: boolean) => void
): void =>
  derive(
    password,
    hash,
    (key) => done(key !== undefined && Crypto.timingSafeEqual(key, hash.key))
  )

const toText = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64")

export const format = (hash: PasswordHash): string =>
  `$scrypt$ln=${hash.costLog},r=${hash.blockSize},p=${hash.parallelism}` +
  `$${toText(hash.salt)}$${toText(hash.key)}`

const FORM = /^\$scrypt\$ln=(\d{1,3}),r=(\d{1,3}),p=(\d{1,3})\$([\w+/=-]+)\$([\w+/=-]+)$/

/**
 * Parses a hash. Returns undefined if the text is not a hash, or if its parameters exceed
 * `COST_LOG_LIMIT` or another limit.
 */
export const parse = (text: string): PasswordHash | undefined => {
  const found = FORM.exec(text)
  if (found === null) return undefined
  const [costLog, blockSize, parallelism] = found.slice(1, 4).map(Number) as [
    number,
    number,
    number
  ]
  const salt = Buffer.from(found[4]!, "base64")
  const key = Buffer.from(found[5]!, "base64")
  const isSane = costLog >= 1 && costLog <= COST_LOG_LIMIT &&
    blockSize >= 1 && blockSize <= BLOCK_SIZE_LIMIT &&
    parallelism >= 1 && parallelism <= PARALLELISM_LIMIT &&
    salt.length <= BYTES_LIMIT && key.length > 0 && key.length <= BYTES_LIMIT
  return isSane ? { costLog, blockSize, parallelism, salt, key } : undefined
}
