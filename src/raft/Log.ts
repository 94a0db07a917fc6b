/**
 * The replicated log as an immutable value: appending or truncating returns a new log and leaves
 * all older versions unchanged. Versions share pages of entries, but each version sees only the
 * entries up to its own last index, `last`. An append costs about as much as an array push, and a
 * truncation only lowers `last`. The entries up to `base` have been compacted: a snapshot covers
 * them (thesis 5). The next ones, up to `unloaded`, are only on disk (LogTail.ts).
 *
 * Invariant: from one entry to the next, the index grows by 1 and the term never decreases.
 */
import type { Entry } from "./Entry.ts"
import * as Entries from "./Entry.ts"
import type { EntryId, Index, Term } from "./EntryId.ts"
import * as EntryIds from "./EntryId.ts"
import { LogPage, PAGE_ENTRIES } from "./LogPage.ts"
import * as Outline from "./Outline.ts"

/**
 * One immutable version of the log. Several versions share the pages of entries (LogPage.ts). The
 * pages are private, so that no other code can read or modify the entries that newer versions have
 * appended to them.
 *
 * ```ts
 * const log: Log.Log = Log.empty.append([Entry.noop(1, 1)])
 * const entry = log.at(1)
 * ```
 */
export class Log {
  readonly #pages: ReadonlyArray<LogPage>
  /** The first slot of the first page belongs to the entry at index `#start + 1`. */
  readonly #start: Index
  /** The last compacted entry; `EntryId.zero` if there is none. */
  readonly base: EntryId
  /** Index of the last entry; `base.index` if the log has no entries. */
  readonly last: Index
  /** Describes the entries after `base` and up to `unloaded`. */
  readonly outline: Outline.Outline
  /** Only the entries after this index are in memory. At least `base.index`. */
  readonly unloaded: Index
  /** Total size of the entries in memory, as in `Entry.sizeBytes`. */
  readonly loadedBytes: number

  private constructor(
    pages: ReadonlyArray<LogPage>,
    start: Index,
    base: EntryId,
    last: Index,
    outline: Outline.Outline,
    loadedBytes: number
  ) {
    this.#pages = pages
    this.#start = start
    this.base = base
    this.last = last
    this.outline = outline
    this.unloaded = outline.at(-1)?.last ?? base.index
    this.loadedBytes = loadedBytes
  }

  static readonly empty: Log = new Log([], 0, EntryIds.zero, 0, [], 0)

  /** A log that has only the unloaded entries of `outline`, which directly follow `base`. */
  static after(base: EntryId, outline: Outline.Outline = []): Log {
    const last = outline.at(-1)?.last ?? base.index
    return new Log([], last, base, last, outline, 0)
  }

  /**
   * The entry at `index`; undefined if it is compacted or beyond `last`, or if it is unloaded and
   * no configuration.
   */
  at(index: Index): Entry | undefined {
    if (index <= this.unloaded) return Outline.find(this.outline, index)?.membership
    return this.#pageOf(index)?.at(this.#slotOf(index), index)
  }

  /**
   * The term of the entry at `index`, without creating the entry object; undefined if there is no
   * entry.
   */
  termAt(index: Index): Term | undefined {
    if (index <= this.unloaded) return Outline.find(this.outline, index)?.term
    return this.#pageOf(index)?.termAt(this.#slotOf(index))
  }

  /**
   * Size of the entry at `index` in bytes, as in `Entry.sizeBytes`; 0 if there is no entry. For an
   * unloaded entry, it is the average of its neighbours.
   */
  sizeAt(index: Index): number {
    if (index > this.unloaded) return this.#pageOf(index)?.sizeAt(this.#slotOf(index)) ?? 0
    const span = Outline.find(this.outline, index)
    return span === undefined ? 0 : Outline.entryBytes(span)
  }

  /** Appends `entries`, the first of which must have index `last + 1`. */
  append(entries: ReadonlyArray<Entry>): Log {
    if (entries.length === 0) return this
    let pages = this.#pages
    let last = this.last
    let loadedBytes = this.loadedBytes
    for (const entry of entries) {
      const slot = this.#slotOf(last + 1)
      const number = (last - this.#start - slot) / PAGE_ENTRIES
      let page = pages[number]
      if (page === undefined) {
        page = new LogPage(pages[number - 1])
        pages = [...pages, page]
      } else if (page.length > slot) {
        // Another version of the log has already written to this slot, so this version continues in
        // a copy of the page.
        page = page.copy(0, slot)
        pages = [...pages.slice(0, number), page]
      } // Otherwise no version has written after `last`, and the page is shared.
      page.append(entry)
      last += 1
      loadedBytes += Entries.sizeBytes(entry)
    }
    return new Log(pages, this.#start, this.base, last, this.outline, loadedBytes)
  }

  /** Removes all entries from index `from` on. `from` must be greater than `base.index`. */
  truncate(from: Index): Log {
    if (from > this.last) return this
    if (from <= this.unloaded) return Log.after(this.base, Outline.slice(this.outline, 0, from - 1))
    const loadedBytes = this.loadedBytes - rangeBytes(this, from, this.last)
    return new Log(this.#pages, this.#start, this.base, from - 1, this.outline, loadedBytes)
  }

  /**
   * Removes the entries up to `upTo` inclusive, because a snapshot covers them. Returns the log
   * unchanged if it has no entry at `upTo`.
   */
  compact(upTo: Index): Log {
    const term = this.termAt(upTo)
    if (term === undefined) return this
    const outline = Outline.slice(this.outline, upTo + 1, Infinity)
    const loadedBytes = this.loadedBytes - rangeBytes(this, this.unloaded + 1, upTo)
    const [pages, start] = this.#pagesAfter(Math.max(upTo, this.unloaded))
    return new Log(pages, start, EntryIds.make(term, upTo), this.last, outline, loadedBytes)
  }

  /** Unloads the oldest entries until `bytes` are freed, but none after `upTo`. */
  unload(bytes: number, upTo: Index): Log {
    if (upTo <= this.unloaded) return this
    const outline = Outline.draft(this.outline)
    let index = this.unloaded
    let freedBytes = 0
    while (freedBytes < bytes && index < Math.min(upTo, this.last)) {
      const page = this.#pageOf(++index)!
      const slot = this.#slotOf(index)
      const entryBytes = page.sizeAt(slot)
      Outline.add(outline, index, page.termAt(slot), entryBytes, page.membershipAt(slot))
      freedBytes += entryBytes
    }
    const [pages, start] = this.#pagesAfter(index)
    return new Log(pages, start, this.base, this.last, outline, this.loadedBytes - freedBytes)
  }

  /** The pages without the entries up to `upTo` inclusive, and their `#start`. */
  #pagesAfter(upTo: Index): readonly [ReadonlyArray<LogPage>, Index] {
    const removed = upTo - this.#start
    const slot = removed % PAGE_ENTRIES
    const pages = this.#pages.slice((removed - slot) / PAGE_ENTRIES)
    // Copy the rest of the page, so that the memory of the earlier entries can be freed. Older
    // versions of the log keep the original page.
    if (pages[0] !== undefined && slot > 0) pages[0] = pages[0].copy(slot, pages[0].length)
    return [pages, upTo - slot]
  }

  /** The page with the entry at `index`; undefined if there is no entry. */
  #pageOf(index: Index): LogPage | undefined {
    if (!(index > this.unloaded && index <= this.last && Number.isInteger(index))) {
      return undefined
    }
    return this.#pages[Math.floor((index - this.#start - 1) / PAGE_ENTRIES)]
  }

  #slotOf(index: Index): number {
    // `PAGE_ENTRIES` is a power of two. `%` is slow if V8 stores the index as a float.
    return (index - this.#start - 1) & (PAGE_ENTRIES - 1)
  }
}

/** A log without entries. */
export const empty: Log = Log.empty

/**
 * A log without entries, whose next entry follows `base`.
 *
 * ```ts
 * const log = Log.after(EntryId.make(3, 120)).append([Entry.noop(4, 121)])
 * ```
 */
export const after = (base: EntryId): Log => Log.after(base)

/**
 * A log that consists of `entries`, which must directly follow `base`.
 *
 * ```ts
 * const log = Log.fromEntries([Entry.noop(4, 121)], EntryId.make(3, 120))
 * ```
 */
export const fromEntries = (entries: ReadonlyArray<Entry>, base = EntryIds.zero): Log =>
  Log.after(base).append(entries)

/**
 * The term of the entry at `index`; undefined if there is no entry or if it was compacted. The term
 * of `base`, the last compacted entry, is still known.
 *
 * ```ts
 * const term = Log.termAt(state.log, state.commit)
 * ```
 */
export const termAt = (self: Log, index: Index): Term | undefined =>
  index === self.base.index ? self.base.term : self.termAt(index)

/**
 * The id of the last entry; that of `base` if the log has no entries.
 *
 * ```ts
 * const { index } = Log.lastId(state.log)
 * ```
 */
export const lastId = (self: Log): EntryId => EntryIds.make(termAt(self, self.last) ?? 0, self.last)

/**
 * Whether the log contains the entry `id`. If two logs contain it, they are identical up to it
 * (thesis 3.5).
 *
 * ```ts
 * const matches = Log.has(state.log, EntryId.make(3, 120))
 * ```
 */
export const has = (self: Log, id: EntryId): boolean => termAt(self, id.index) === id.term

/**
 * The entries from `from` to `upTo` inclusive, as many as fit into `limitBytes`. The first one is
 * always included, even if it is larger. They end where `at` returns no entry.
 *
 * ```ts
 * const entries = Log.slice(state.log, 101, 120, 64 << 10) // at most 64 KB
 * ```
 */
export const slice = (
  self: Log,
  from: Index,
  upTo: Index,
  limitBytes: number
): ReadonlyArray<Entry> => {
  const entries: Array<Entry> = []
  let bytes = 0
  for (let index = from; index <= upTo; index++) {
    const entry = self.at(index)
    if (entry === undefined) break
    bytes += self.sizeAt(index)
    if (bytes > limitBytes && entries.length > 0) break
    entries.push(entry)
  }
  return entries
}

/**
 * The last entry at or before `id.index` whose term is at most `id.term`. This is the last entry at
 * which this log may match a log that ends in `id`. Followers send the result to the leader when
 * they reject an append, so that the leader can skip all entries of a conflicting term at once
 * (thesis 3.5). `EntryId.zero` if the entry would be before `base`.
 *
 * ```ts
 * const hint = Log.lastPossibleMatch(state.log, EntryId.make(3, 120))
 * ```
 */
export const lastPossibleMatch = (self: Log, id: EntryId): EntryId => {
  let index = Math.min(id.index, self.last)
  while (index >= self.base.index) {
    const term = termAt(self, index) ?? 0
    if (term <= id.term) return EntryIds.make(term, index)
    index -= 1
  }
  return EntryIds.zero
}

/**
 * Total size in bytes of the entries from `from` to `upTo` inclusive, as in `Entry.sizeBytes`.
 *
 * ```ts
 * const uncommittedBytes = Log.rangeBytes(state.log, state.commit + 1, state.log.last)
 * ```
 */
export const rangeBytes = (self: Log, from: Index, upTo: Index): number => {
  let bytes = 0
  if (from <= self.unloaded) {
    for (const span of Outline.slice(self.outline, from, upTo)) bytes += span.bytes
  }
  const last = Math.min(upTo, self.last)
  for (let at = Math.max(from, self.unloaded + 1); at <= last; at++) bytes += self.sizeAt(at)
  return bytes
}
