/**
 * The entries that recovery has found so far (Recovery.ts). A short log is kept in memory. Of a
 * longer one only the outline is kept, and its entries are read again when they are needed.
 */
import type { Configuration } from "../../raft/Configuration.ts"
import type { Entry } from "../../raft/Entry.ts"
import * as Entries from "../../raft/Entry.ts"
import type { EntryId, Index } from "../../raft/EntryId.ts"
import * as EntryIds from "../../raft/EntryId.ts"
import * as Outline from "../../raft/Outline.ts"
import type { Recovered } from "../../service/Storage.ts"

export type Found = Pick<Recovered, "entries" | "memory" | "outline">

export class ScannedEntries {
  /**
   * Index of the entry before the first one. Earlier entries were in removed segments, or were
   * replaced by a snapshot.
   */
  beforeIndex: Index = 0
  #outline: Outline.Draft = []
  #kept: { entries: Array<Entry>; memory: Array<Uint8Array> } | undefined
  #roomBytes: number

  /** A log is short if all its segments have at most `shortBytes`. */
  constructor(shortBytes: number) {
    this.#roomBytes = shortBytes
    this.#kept = { entries: [], memory: [] }
  }

  get lastIndex(): Index {
    return this.#outline.at(-1)?.last ?? this.beforeIndex
  }

  /** Undefined if there is no entry. */
  get lastId(): EntryId | undefined {
    const span = this.#outline.at(-1)
    return span && EntryIds.make(span.term, span.last)
  }

  /** The latest configuration among the entries. */
  get configuration(): Configuration | undefined {
    return Outline.memberships(this.#outline).at(-1)?.configuration
  }

  /** Called before the entries in these bytes are added. */
  beginSegment(bytes: Uint8Array): void {
    this.#roomBytes -= bytes.length
    if (this.#roomBytes < 0) this.#kept = undefined
    this.#kept?.memory.push(bytes)
  }

  add(entry: Entry): void {
    const membership = entry.kind === "Configuration" ? entry : undefined
    Outline.add(this.#outline, entry.index, entry.term, Entries.sizeBytes(entry), membership)
    this.#kept?.entries.push(entry)
  }

  truncate(from: Index): void {
    this.beforeIndex = Math.min(this.beforeIndex, from - 1)
    this.#outline = Outline.slice(this.#outline, 0, from - 1)
    this.#kept?.entries.splice(from - 1 - this.beforeIndex)
  }

  /** Removes all entries. The next one follows `index`. */
  restartAfter(index: Index): void {
    this.truncate(1)
    this.beforeIndex = index
  }

  after(index: Index): Found {
    return this.#kept === undefined
      ? { entries: [], memory: [], outline: Outline.slice(this.#outline, index + 1, Infinity) }
      : { ...this.#kept, entries: this.#kept.entries.slice(index - this.beforeIndex) }
  }
}
