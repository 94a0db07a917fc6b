/**
 * How many entries a consumer group has read, and how many it has yet to read: `entries-read` and
 * `lag` of XINFO. The tree could count the latter exactly, but clients know the rules of Redis,
 * which derives both from counters and gives up where deleted entries make them unreliable.
 */
import * as Levels from "../../../contract/Levels.ts"
import type { Progress } from "./Group.ts"
import { UNKNOWN } from "./Group.ts"
import type { History, Stream } from "./Stream.ts"
import type { Id } from "./StreamId.ts"
import * as StreamId from "./StreamId.ts"

/** Valid until the entries of the stream change. */
export class Lag {
  readonly #history: History
  readonly #size: bigint
  readonly #firstId: Id
  readonly #isCorrected: boolean

  constructor({ entries, history }: Stream, featureLevel: number) {
    this.#isCorrected = featureLevel >= Levels.CORRECTED_REPLIES
    this.#history = history
    this.#size = BigInt(entries.size)
    this.#firstId = entries.first?.id ?? StreamId.MIN
  }

  /** The progress of a group after it has read its next entry, which has this id. */
  advance({ entriesRead, lastId }: Progress, id: Id): Progress {
    const isCounted = this.#isCounted(entriesRead, id) &&
      (!this.#isCorrected || this.#isCounted(entriesRead, lastId))
    return { lastId: id, entriesRead: isCounted ? entriesRead + 1n : this.#addedUpTo(id) }
  }

  /** Undefined if it is not known. */
  of({ entriesRead, lastId }: Progress): bigint | undefined {
    const { added } = this.#history
    if (added === 0n) return 0n
    const read = this.#isCounted(entriesRead, lastId) ? entriesRead : this.#addedUpTo(lastId)
    return read === UNKNOWN ? undefined : added - read
  }

  /**
   * Whether the counter of a group at `id` can be relied on. Redis 7.0 relies on it even if entries
   * were removed that the group had not read, and its lag then stays too high for good.
   */
  #isCounted(entriesRead: bigint, id: Id): boolean {
    const isAtAnEnd = this.#size === 0n || id < this.#firstId || id === this.#history.lastId
    if (this.#isCorrected && isAtAnEnd) return false
    return entriesRead !== UNKNOWN && !(this.#hasGaps() && id <= this.#history.deletedId)
  }

  /** Whether an entry after the first was deleted. */
  #hasGaps(): boolean {
    const { deletedId } = this.#history
    return this.#size > 0n && deletedId !== StreamId.MIN && deletedId >= this.#firstId
  }

  /** How many entries were added up to `id`. Known only at the ends of the stream. */
  #addedUpTo(id: Id): bigint {
    const { added, lastId } = this.#history
    if (added === 0n || id === lastId || (id < lastId && this.#size === 0n)) return added
    if (id > lastId || id > this.#firstId || this.#hasGaps()) return UNKNOWN
    return added - this.#size + (id === this.#firstId ? 1n : 0n)
  }
}
