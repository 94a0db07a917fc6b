/**
 * Tracks which records of keys a frozen view (`Keys.freeze`) may still show. Until the view ends,
 * these records must not be modified, and their memory must not be reused.
 */
import type { Ref } from "./Pages.js"
import { RefStack } from "./RefStack.js"

export interface View {
  /**
   * The highest revision (index of a log entry) that any record had when the view was opened. The
   * view shows no record with a higher revision.
   */
  readonly upTo: number
  /**
   * The view no longer shows keys whose place (the hash of the name) is less than `from`. A reader
   * that visits the keys in this order, such as a snapshot writer, keeps raising `from`.
   */
  from: number
  /**
   * Records that the store removed or replaced after this view was opened, and before the next view
   * was opened.
   */
  readonly kept: RefStack
}

export class FrozenViews {
  /** The open views, oldest first. */
  readonly #open: Array<View> = []
  /** Removed or replaced records that no view shows any more, so that their memory can be freed. */
  readonly #released = new RefStack()

  open(upTo: number): View {
    const view = { upTo, from: 0, kept: new RefStack() }
    this.#open.push(view)
    return view
  }

  /** Ends a view. May be called several times. */
  end(view: View): void {
    const at = this.#open.indexOf(view)
    if (at < 0) return
    this.#open.splice(at, 1)
    // The previous view may show these records, too, so it has to keep them now. Later views do not
    // show them: the records were already removed when those views were opened.
    const heir = this.#open[at - 1]?.kept ?? this.#released
    heir.takeAll(view.kept)
  }

  /** Whether any view may show a record with this revision. `place` is the hash of its name. */
  shows(revision: number, place: number): boolean {
    for (let at = this.#open.length - 1; at >= 0; at--) {
      const { from, upTo } = this.#open[at]!
      if (revision > upTo) return false
      if (place >= from) return true
    }
    return false
  }

  /** Retains a record that the store has removed or replaced, but that a view shows. */
  keep(ref: Ref): void {
    this.#open[this.#open.length - 1]!.kept.push(ref)
  }

  /** Returns a removed record whose slot may be freed now; undefined if there is none. */
  takeReleased(): Ref | undefined {
    return this.#released.pop()
  }

  /** Number of removed records whose slots are not freed yet. */
  get keptRecords(): number {
    return this.#open.reduce((sum, { kept }) => sum + kept.size, this.#released.size)
  }
}
