/**
 * What the storage of a simulated node has reported as durable: the term, the vote and the log. The
 * simulator keeps this record when the node crashes. After a restart, the state that the node
 * recovers from its disk must match the record.
 */
import type { HardState, Write } from "../../raft/Action.ts"
import type { Entry } from "../../raft/Entry.ts"
import * as Entries from "../../raft/Entry.ts"
import type { EntryId, Term } from "../../raft/EntryId.ts"
import * as EntryIds from "../../raft/EntryId.ts"
import type { Recovered } from "../../service/Storage.ts"

export class DurableState {
  hardState: HardState = { term: 0, vote: undefined }
  /**
   * All entries. Entry `i` is at position `i - 1`. Entries that a snapshot has replaced are
   * included.
   */
  readonly entries: Array<Entry> = []
  /**
   * `base` is the last entry that was removed from the log, `snapshot` the last entry that the
   * latest snapshot covers.
   */
  base: EntryId = EntryIds.zero
  snapshot: EntryId = EntryIds.zero
  /**
   * Returns the committed entry at an index. Used for entries that the node did not receive itself,
   * but only as part of a snapshot from another node.
   */
  readonly #committed: (index: number) => Entry | undefined
  /**
   * The entries on the disk before it was replaced by an empty one or by an old copy. They still
   * count when a check asks whether a majority has stored an entry (`hasHeld`).
   */
  #beforeWipe: ReadonlyArray<Entry> | undefined
  /**
   * Index of the last entry that is synced. If logs are synced only once a second
   * (`Persist.syncsLater`), later entries may be missing after a power cut.
   */
  #synced = 0
  /**
   * Entries that were missing after a power cut, because they were not synced. They still count
   * when a check asks whether a majority has stored an entry (`hasHeld`).
   */
  readonly lost: Array<EntryId> = []
  /**
   * Whether the node may lack entries that it has acknowledged. True from the loss of unsynced data
   * until the node has caught up with a leader.
   */
  mayLackEntries = false
  /** Whether a marker on the node's disk says that acknowledged entries may be missing. */
  #isMarked = false
  /**
   * Whether the node has ever restarted with entries possibly missing. Leaders may then have
   * lowered the match index that they keep for it.
   */
  hasRejoined = false
  /** Writes that the storage has received, but has not reported as durable. */
  #inFlight: ReadonlyArray<Write> = []

  constructor(committed: (index: number) => Entry | undefined = () => undefined) {
    this.#committed = committed
  }

  /** Whether a snapshot from another node is about to replace the log. */
  get isInstalling(): boolean {
    return this.#inFlight.some(({ _tag }) => _tag === "InstallSnapshot")
  }

  /**
   * The term of the entry at `index`: 0 before the first entry, undefined if there is no such
   * entry.
   */
  termAt(index: number): Term | undefined {
    return index === 0 ? 0 : this.entries[index - 1]?.term
  }

  get wasWiped(): boolean {
    return this.#beforeWipe !== undefined
  }

  get hasLostEntries(): boolean {
    return this.lost.length > 0
  }

  /**
   * Whether the node has this entry, or had it before its disk was replaced or a power cut removed
   * the end of its log.
   */
  hasHeld(index: number, term: Term): boolean {
    return this.termAt(index) === term || this.#beforeWipe?.[index - 1]?.term === term ||
      this.lost.some((lost) => lost.index === index && lost.term === term)
  }

  begin(writes: ReadonlyArray<Write>): void {
    this.#inFlight = writes
  }

  done(): void {
    for (const write of this.#inFlight) this.#keep(write)
    const syncsLater = this.#inFlight.every((write) => write._tag === "Persist" && write.syncsLater)
    this.#synced = syncsLater ? Math.min(this.#synced, this.entries.length) : this.entries.length
    this.#inFlight = []
  }

  /**
   * Forgets the durable state, because the disk was replaced by an empty one. `hasHeld` still
   * counts the old entries as copies.
   */
  wipe(): void {
    this.#beforeWipe ??= [...this.entries]
    this.hardState = { term: 0, vote: undefined }
    this.entries.length = 0
    this.base = EntryIds.zero
    this.snapshot = EntryIds.zero
    this.#inFlight = []
  }

  /** The durable state of a copy of the disk that is made now. */
  copy(): DurableState {
    const copy = new DurableState(this.#committed)
    copy.#assign(this)
    return copy
  }

  /** Like `wipe`, for a disk that was replaced by `copy`. */
  restore(copy: DurableState): void {
    this.wipe()
    this.#assign(copy)
  }

  #assign(other: DurableState): void {
    this.hardState = other.hardState
    for (const entry of other.entries) this.entries.push(entry)
    this.base = other.base
    this.snapshot = other.snapshot
    this.#inFlight = other.#inFlight
  }

  /**
   * Checks what a process has recovered from its disk at its start. This must be the durable state,
   * either without the writes that were in flight or with all of them. If the log is synced only
   * once a second, its last entries may be missing. `wrong` describes any other result, and
   * `hadMore` tells whether the recovered state includes writes that were in flight.
   */
  recovered(found: Recovered): { readonly wrong: string | undefined; readonly hadMore: boolean } {
    if (this.#isMarked && !found.mayLackEntries) {
      return {
        wrong:
          "the disk was marked as possibly lacking entries, but the node did not find the marker",
        hadMore: false
      }
    }
    this.mayLackEntries = this.#isMarked = found.mayLackEntries
    this.hasRejoined ||= found.mayLackEntries
    if (found.mayLackEntries) this.#loseAfter(found.base.index + found.entries.length)
    const without = this.#difference(found)
    if (without === undefined) {
      this.#inFlight = []
      return { wrong: undefined, hadMore: false }
    }
    if (this.#inFlight.length === 0) return { wrong: without, hadMore: false }
    this.done()
    const wrong = this.#difference(found) === undefined ? undefined : without
    return { wrong, hadMore: true }
  }

  /**
   * Called when the node is about to remove the "entries may be missing" marker from its disk. If
   * the node crashes now, it may restart with or without the marker.
   */
  rejoins(): void {
    this.#isMarked = false
  }

  #loseAfter(last: number): void {
    if (last < this.#synced) return
    for (const { index, term } of this.entries.splice(last)) {
      this.lost.push(EntryIds.make(term, index))
    }
  }

  #keep(write: Write): void {
    if (write._tag === "Compact") {
      this.base = write.upTo
      this.snapshot = write.snapshot.id
      return
    }
    if (write._tag === "InstallSnapshot") {
      this.base = this.snapshot = write.snapshot.id
      for (let index = 1; index <= this.base.index; index++) {
        this.entries[index - 1] = this.#committed(index)!
      }
      this.entries.length = this.base.index
      return
    }
    const { append, hardState, truncateFrom } = write
    if (truncateFrom !== undefined) {
      this.entries.length = Math.min(this.entries.length, Math.max(0, truncateFrom - 1))
    }
    for (const entry of append) this.entries[entry.index - 1] = entry
    if (hardState !== undefined) this.hardState = hardState
  }

  #difference({ base, entries, hardState, snapshot }: Recovered): string | undefined {
    const { term, vote } = hardState
    const mine = this.hardState
    if (term !== mine.term || vote !== mine.vote) {
      return `term ${mine.term} and vote ${mine.vote ?? "for nobody"} were durable, but term ` +
        `${term} and vote ${vote ?? "for nobody"} were recovered`
    }
    const covered = snapshot?.id ?? EntryIds.zero
    if (!EntryIds.equals(covered, this.snapshot) || !EntryIds.equals(base, this.base)) {
      return `a snapshot up to ${this.snapshot.index} and entries after ${this.base.index} were ` +
        `durable, but a snapshot up to ${covered.index} and entries after ${base.index} were ` +
        "recovered"
    }
    if (base.index + entries.length !== this.entries.length) {
      return `${this.entries.length} entries were durable, but ${base.index + entries.length} ` +
        "were recovered"
    }
    for (let at = 0; at < entries.length; at++) {
      if (!Entries.equals(entries[at]!, this.entries[base.index + at]!)) {
        return `the recovered entry ${base.index + at + 1} differs from the durable one`
      }
    }
    return undefined
  }
}

export const sameBytes = (one: Uint8Array, other: Uint8Array): boolean => {
  if (one.length !== other.length) return false
  for (let at = 0; at < one.length; at++) if (one[at] !== other[at]) return false
  return true
}
