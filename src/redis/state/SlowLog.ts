/**
 * The slowest requests of this node, as `SLOWLOG` returns them. The duration of a request runs from
 * when it was parsed to when its reply was written. It includes replication through the log,
 * because the client waited for that, too. Connection.ts reads the time only once per batch of
 * requests and after each operation that may be slow, so that a fast request costs only a
 * subtraction.
 */
import * as Latin1 from "../../base/bytes/Latin1.ts"
import type { Words } from "../../contract/Command.ts"
import * as Command from "../../contract/Command.ts"
import type { Description } from "../../kv/commands/Description.ts"
import type { Client } from "./ConnectedClient.ts"
import { shownName } from "./ConnectedClient.ts"
import type { Setting } from "./Settings.ts"
import * as Settings from "./Settings.ts"

/** Default limits, the same as in Redis. */
export const SLOWER_THAN_MICROS = 10_000
export const ENTRIES_LIMIT = 128

/**
 * Maximum number of arguments that an entry shows, and maximum bytes of each argument, as in Redis.
 */
export const WORDS_LIMIT = 32
export const WORD_LIMIT_BYTES = 128

/**
 * An encoded command up to this size is stored as it is, and shortened only when it is shown,
 * because few entries are ever shown. A larger one is shortened before it is stored.
 */
const KEPT_BYTES = 1_024

/** About what an entry takes in memory, and each of its shortened arguments. */
const PART_BYTES = 400

const MILLI_MICROS = 1_000

export interface Entry {
  /** Identifies the entry. Never reused while the node runs. */
  readonly id: number
  /** When the reply was written, in seconds since 1970. */
  readonly atSeconds: number
  readonly micros: number
  readonly words: Words
  readonly address: string
  readonly clientName: string
}

interface Kept extends Omit<Entry, "words"> {
  /** The arguments, or the encoded command that contains them. */
  readonly words: Words | Uint8Array
}

/** The part of a command (commands/Command.ts) that decides how its requests are shown. */
export type Shown = Description & { readonly conceal?: (words: Words) => Words }

/** The part of a request (server/Request.ts) that an entry shows. */
interface Request {
  readonly command: Shown | undefined
  readonly words: Words
}

export class SlowLog {
  /** Requests that take at least this long are recorded. */
  limitMillis = SLOWER_THAN_MICROS / MILLI_MICROS
  entriesLimit = ENTRIES_LIMIT
  /** The newest is last. Holds up to twice `entriesLimit`, to remove old entries in batches. */
  #entries: Array<Kept> = []
  #lastId = -1
  #bytes = 0
  readonly #limitBytes: number
  readonly #nowMillis: () => number

  constructor(nowMillis: () => number, limitBytes = Infinity) {
    this.#limitBytes = limitBytes
    this.#nowMillis = nowMillis
  }

  get length(): number {
    return Math.min(this.#entries.length, this.entriesLimit)
  }

  /**
   * Returns the latest entries, the newest first. Entries that are added during the iteration are
   * not included.
   */
  *latest(count: number): Generator<Entry> {
    const entries = this.#entries.slice(this.#entries.length - Math.min(count, this.length))
    for (const kept of entries.toReversed()) yield { ...kept, words: shown(kept) }
  }

  clear(): void {
    this.#drop(Infinity)
  }

  /** Records a request, if it executed a command without the flag `skip_slowlog`. */
  add(request: Request, encoded: Uint8Array | undefined, client: Client, millis: number): void {
    const words = wordsOf(request, encoded)
    if (words === undefined) return
    const kept: Kept = {
      id: ++this.#lastId,
      atSeconds: Math.floor(this.#nowMillis() / 1000),
      micros: Math.round(millis * MILLI_MICROS),
      words,
      address: client.address(),
      clientName: shownName(client.name)
    }
    const count = this.#entries.push(kept)
    this.#bytes += sizeOf(kept)
    if (count > 2 * this.entriesLimit) this.#drop(count - this.entriesLimit)
    else if (this.#bytes > this.#limitBytes) this.#drop(Math.ceil(count / 2))
  }

  #drop(count: number): void {
    for (const kept of this.#entries.splice(0, count)) this.#bytes -= sizeOf(kept)
  }

  readonly settings: ReadonlyArray<Setting> = [
    Settings.integer(
      "slowlog-log-slower-than",
      { min: -1, max: Settings.INTEGER_MAX },
      () => this.limitMillis === Infinity ? -1 : this.limitMillis * MILLI_MICROS,
      (micros) => void (this.limitMillis = micros < 0 ? Infinity : micros / MILLI_MICROS)
    ),
    Settings.integer(
      "slowlog-max-len",
      { min: 0, max: Settings.INTEGER_MAX },
      () => this.entriesLimit,
      (entries) => void (this.entriesLimit = entries)
    )
  ]
}

const sizeOf = ({ clientName, words }: Kept): number =>
  PART_BYTES + clientName.length +
  (ArrayBuffer.isView(words) ? words.length : PART_BYTES * words.length)

/** Returns what to store of a request. The arguments of a write are only in its encoded command. */
const wordsOf = (
  { command, words }: Request,
  encoded: Uint8Array | undefined
): Kept["words"] | undefined => {
  if (command === undefined || command.flags.includes("skip_slowlog")) return undefined
  // Hide passwords.
  if (encoded === undefined) return shorten(command.conceal?.(words) ?? words)
  if (encoded.length <= KEPT_BYTES) return encoded
  const decoded = Command.decode(encoded)
  return decoded?._tag === "Call" ? shorten(decoded.words) : undefined
}

const shown = ({ words }: Kept): Words => {
  if (!ArrayBuffer.isView(words)) return words
  const decoded = Command.decode(words)
  return decoded?._tag === "Call" ? shorten(decoded.words) : []
}

export const shorten = (
  words: Words,
  limits = { words: WORDS_LIMIT, wordBytes: WORD_LIMIT_BYTES }
): Words => {
  const isWhole = words.length <= limits.words
  const shown = (isWhole ? words : words.slice(0, limits.words - 1))
    .map((word) => shortenWord(word, limits.wordBytes))
  const left = words.length - shown.length
  return isWhole ? shown : [...shown, Latin1.encode(`... (${left} more arguments)`)]
}

/**
 * Shortens an argument. Always copies it, because the original is a view of a larger buffer, which
 * would stay in memory as a whole.
 */
const shortenWord = (word: Uint8Array, limitBytes: number): Uint8Array => {
  if (word.length <= limitBytes) return word.slice()
  const left = Latin1.encode(`... (${word.length - limitBytes} more bytes)`)
  const shown = new Uint8Array(limitBytes + left.length)
  shown.set(word.subarray(0, limitBytes))
  shown.set(left, limitBytes)
  return shown
}
