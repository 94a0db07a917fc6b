/**
 * A page of consecutive log entries. It stores the bytes of all commands in one buffer, one after
 * the other, and the offset at which each command ends. A busy node has 100,000 entries in
 * memory. If each were an object, garbage collection would take longer than the writes themselves.
 *
 * A page is append-only. So several versions of the log (Log.ts) can share a page if each version
 * knows how many entries it may read. The bytes of an entry that was read are a view of the buffer,
 * and never change.
 */
import type { Entry, Membership } from "./Entry.ts"
import * as Entries from "./Entry.ts"
import type { Index, Term } from "./EntryId.ts"

export const PAGE_ENTRIES = 1024

/** Initial capacity of a page that has no predecessor. */
const FIRST_ENTRIES = 16
const FIRST_BYTES = 1024

/**
 * Maximum length of the commands that are copied into the buffer. Longer ones are stored as
 * objects, because copying them would cost more than garbage collection does.
 */
const COPIED_LIMIT_BYTES = 4096

/**
 * Spare capacity that is added when a buffer grows, as a fraction of the bytes needed now. The
 * buffer never grows beyond the expected size of the full page.
 */
const GROWTH = 1 / 2

/**
 * Safety margin, as a fraction, on the expected size of a full page. That size is estimated from
 * the earlier entries, and later ones may be longer.
 */
const SPARE = 1 / 128

/** The entries from slot `from` on have this term, up to the next run. */
interface TermRun {
  readonly from: number
  readonly term: Term
}

export class LogPage {
  #length = 0
  /** Ordered by slot. Most pages have a single run. */
  #terms: Array<TermRun> = []
  /** The offset in `#bytes` at which each entry ends. */
  #ends: Uint32Array
  #bytes: Uint8Array
  /** Entries stored as objects, by slot: long commands, no-ops and configurations. */
  #kept: Map<number, Entry> | undefined

  /** Creates an empty page, which is expected to be as large as the page `before`, if any. */
  constructor(before?: LogPage) {
    this.#ends = new Uint32Array(before === undefined ? FIRST_ENTRIES : PAGE_ENTRIES)
    this.#bytes = new Uint8Array(
      before === undefined ? FIRST_BYTES : Math.ceil((1 + SPARE) * before.#endOf(before.#length))
    )
  }

  get length(): number {
    return this.#length
  }

  append(entry: Entry): void {
    const slot = this.#length
    const from = this.#endOf(slot)
    const isCopied = entry.kind === "Command" && entry.bytes.length <= COPIED_LIMIT_BYTES
    const end = isCopied ? from + entry.bytes.length : from
    this.#makeRoom(slot + 1, end)
    const { term } = entry
    if (slot === 0 || term !== this.termAt(slot)) this.#terms.push({ from: slot, term })
    this.#ends[slot] = end
    if (isCopied) this.#bytes.set(entry.bytes, from)
    else (this.#kept ??= new Map()).set(slot, entry)
    this.#length++
  }

  termAt(slot: number): Term {
    let run = this.#terms.length - 1
    while (this.#terms[run]!.from > slot) run--
    return this.#terms[run]!.term
  }

  /**
   * The entry at `slot`. The page does not store indexes, so the caller passes the entry's `index`.
   */
  at(slot: number, index: Index): Entry {
    const kept = this.#kept?.get(slot)
    if (kept !== undefined) return kept
    const bytes = this.#bytes.subarray(this.#endOf(slot), this.#ends[slot])
    return Entries.command(this.termAt(slot), index, bytes)
  }

  /** The entry at `slot` if it has a configuration. */
  membershipAt(slot: number): Membership | undefined {
    const kept = this.#kept?.get(slot)
    return kept?.kind === "Configuration" ? kept : undefined
  }

  /** Size of the entry in bytes, as in `Entry.sizeBytes`. */
  sizeAt(slot: number): number {
    const kept = this.#kept?.get(slot)
    return kept === undefined
      ? Entries.OVERHEAD_BYTES + this.#ends[slot]! - this.#endOf(slot)
      : Entries.sizeBytes(kept)
  }

  /**
   * An independent page with the entries of the slots `from` (inclusive) to `to` (exclusive). They
   * keep their slots.
   */
  copy(from: number, to: number): LogPage {
    const copy = new LogPage()
    const first = this.#endOf(from)
    copy.#makeRoom(to, this.#endOf(to) - first)
    copy.#length = to
    copy.#terms = this.#terms.filter((run) => run.from < to)
    for (let slot = from; slot < to; slot++) copy.#ends[slot] = this.#ends[slot]! - first
    copy.#bytes.set(this.#bytes.subarray(first, this.#endOf(to)))
    const kept = [...this.#kept ?? []].filter(([slot]) => slot >= from && slot < to)
    if (kept.length > 0) copy.#kept = new Map(kept)
    return copy
  }

  /** The offset in `#bytes` at which the entry before `slot` ends. */
  #endOf(slot: number): number {
    return slot === 0 ? 0 : this.#ends[slot - 1]!
  }

  /**
   * Makes room for `entries` entries and `bytes` bytes in total. Entries that were read from this
   * page keep referring to the old buffer.
   */
  #makeRoom(entries: number, bytes: number): void {
    if (entries > this.#ends.length) {
      const room = Math.min(PAGE_ENTRIES, Math.max(entries, this.#ends.length * 4))
      const ends = new Uint32Array(room)
      ends.set(this.#ends)
      this.#ends = ends
    }
    if (bytes <= this.#bytes.length) return
    const expected = (1 + SPARE) * PAGE_ENTRIES / entries
    const longer = new Uint8Array(Math.ceil(bytes * Math.min(1 + GROWTH, expected)))
    longer.set(this.#bytes.subarray(0, this.#endOf(this.#length)))
    this.#bytes = longer
  }
}
