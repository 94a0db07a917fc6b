/**
 * Tracks which records of keys a frozen view (`Keys.freeze`) may still show. Until the view ends or
 * has passed them, these records must not be modified, and their memory must not be reused.
 */
import type { Key } from "../../contract/Key.ts"
import type { Index } from "./Index.ts"
import type { Ref } from "./Pages.ts"
import { RefStack } from "./RefStack.ts"

/** A view releases what it has passed in 2 to this power equal slices of the places. */
const SLICE_BITS = 6
const SLICES = 2 ** SLICE_BITS

const sliceOf = (place: number): number => place >>> (32 - SLICE_BITS)

/** The record of a key (store/KeyRecord.ts). */
interface Record {
  readonly ref: Ref
  readonly name: Key
  readonly place: number
  readonly writtenAt: number
}

/** Removed or replaced records that the same views show, so that they are released together. */
interface Batch {
  readonly slice: number
  /** No view with a lower `upTo` shows them. */
  readonly upTo: number
  readonly refs: RefStack
  bytes: number
}

export interface View {
  /**
   * The highest revision (index of a log entry) that any record had when the view was opened. The
   * view shows no record with a higher revision.
   */
  readonly upTo: number
  readonly index: Index<Key>
  /** The view no longer shows keys whose place (the hash of the name) is less than `from`. */
  from: number
  /** Invariant: no later view shows these records. */
  readonly kept: Map<number, Batch>
}

export class FrozenViews {
  /** The open views, oldest first. */
  readonly #open: Array<View> = []
  /** Removed or replaced records that no view shows any more, so that their memory can be freed. */
  readonly #released = new RefStack()
  #keptBytes = 0

  get size(): number {
    return this.#open.length
  }

  /** Estimated memory that only the open views need. */
  get keptBytes(): number {
    return this.#keptBytes
  }

  open(upTo: number, index: Index<Key>): View {
    const view: View = { upTo, index, from: 0, kept: new Map() }
    this.#open.push(view)
    return view
  }

  /** Raises `view.from`, for a reader that visits the keys in order, such as a snapshot writer. */
  leaveBefore(view: View, place: number): void {
    if (sliceOf(place) > sliceOf(view.from)) this.#handOver(view, sliceOf(place))
    view.from = place
    view.index.dropBefore(place)
  }

  /** Ends a view. May be called several times. */
  end(view: View): void {
    const at = this.#open.indexOf(view)
    if (at < 0) return
    this.#handOver(view, SLICES)
    this.#open.splice(at, 1)
  }

  /** Whether any view may show the record. */
  shows(record: Record): boolean {
    for (let at = this.#open.length - 1; at >= 0; at--) {
      const { from, index, upTo } = this.#open[at]!
      const { place, writtenAt } = record
      if (writtenAt > upTo) return false
      if (place < from) continue
      if (writtenAt < upTo) return true
      // A transaction writes with the same revision before and after it opens a view.
      const entry = index.find(place, record.name)
      if (entry >= 0 && index.refAt(place, entry) === record.ref) return true
    }
    return false
  }

  /** Retains a record that the store has removed or replaced, but that a view shows. */
  keep({ place, ref, writtenAt }: Record): void {
    this.#batchOf(writtenAt, place)!.refs.push(ref)
  }

  /** Adds to `keptBytes`, for as long as a view may show a record of this revision and place. */
  count(revision: number, place: number, bytes: number): void {
    const batch = this.#batchOf(revision, place)
    if (batch === undefined) return
    batch.bytes += bytes
    this.#keptBytes += bytes
  }

  /** Returns a removed record whose slot may be freed now; undefined if there is none. */
  takeReleased(): Ref | undefined {
    return this.#released.pop()
  }

  /** Number of removed records whose slots are not freed yet. */
  get keptRecords(): number {
    const batches = this.#open.flatMap(({ kept }) => [...kept.values()])
    return batches.reduce((sum, { refs }) => sum + refs.size, this.#released.size)
  }

  #batchOf(revision: number, place: number): Batch | undefined {
    const oldest = this.#open.find(({ upTo }) => upTo >= revision)
    return oldest && this.#batchBefore(this.#open.length, oldest.upTo, sliceOf(place))
  }

  /** The batch of the latest view before position `end` that may show such records. */
  #batchBefore(end: number, upTo: number, slice: number): Batch | undefined {
    for (let at = end - 1; at >= 0 && this.#open[at]!.upTo >= upTo; at--) {
      const { from, kept } = this.#open[at]!
      if (sliceOf(from) > slice) continue
      const id = (this.#open[at]!.upTo - upTo) * SLICES + slice
      if (!kept.has(id)) kept.set(id, { slice, upTo, refs: new RefStack(), bytes: 0 })
      return kept.get(id)
    }
    return undefined
  }

  /** Passes the records before `endSlice` to earlier views that show them, or releases them. */
  #handOver(view: View, endSlice: number): void {
    const at = this.#open.indexOf(view)
    for (const [id, { bytes, refs, slice, upTo }] of view.kept) {
      if (slice >= endSlice) continue
      view.kept.delete(id)
      const heir = this.#batchBefore(at, upTo, slice)
      if (heir === undefined) {
        this.#released.takeAll(refs)
        this.#keptBytes -= bytes
      } else {
        heir.refs.takeAll(refs)
        heir.bytes += bytes
      }
    }
  }
}
