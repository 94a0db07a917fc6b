/**
 * The invalidations within one database transaction. Until its commit, other callers would load the
 * old row again. So they are only noted, and hide hits from the transaction itself. They are sent
 * when it has ended, whatever its outcome, because a COMMIT that fails may have taken effect.
 */
import { Cause, Effect } from "effect"
import type { Key } from "../../../contract/Key.ts"
import * as CacheError from "../../CacheError.ts"
import type { Report } from "./BackgroundError.ts"
import { DOWN } from "./Outages.ts"
import type { Call } from "./Ports.ts"
import type { Process } from "./Process.ts"
import type { Dependencies, Invalidation } from "./Unsent.ts"
import { invalidationOf, namesOf, Pending } from "./Unsent.ts"

/** A client or a node. Its `send` must soon give up on a cluster that is silent. */
export interface Target extends Pick<Dependencies, "send"> {
  readonly process: Pick<Process, "isClosed" | "openNotes" | "outages" | "unsent">
}

export interface Note {
  readonly target: Target
  readonly invalidation: Invalidation
  /** The prefix of its loading cache, or undefined for tags. Each gets one report of a failure. */
  readonly prefix: Key | undefined
  readonly report: Report
}

/** The notes for one target. */
class Notes extends Pending<Report> {
  readonly #target: Target
  readonly #reports = new Map<Key | undefined, Report>()

  constructor(target: Target) {
    super()
    this.#target = target
  }

  add({ invalidation, prefix, report }: Note): void {
    const first = this.#reports.getOrInsert(prefix, report)
    for (const name of namesOf(invalidation)) this[invalidation._tag].set(name, first)
  }

  send(): Array<Effect.Effect<void>> {
    const { process: { isClosed, outages }, send } = this.#target
    return this.#invalidations().map((invalidation) =>
      Effect.acquireUseRelease(
        // If this shows an outage, the next transactions do not wait.
        Effect.sync(() => outages.watch(() => {}, true)),
        () =>
          outages.isDown
            ? Effect.fail(CacheError.ofFailure(DOWN))
            : Effect.asVoid(send(invalidation)),
        (unwatch) => Effect.sync(unwatch)
      ).pipe(Effect.catchCause((cause) =>
        Effect.sync(() => {
          // Otherwise `Unsent` reports that it gives up.
          const isDelayed = !isClosed() && !(Cause.squash(cause) instanceof CacheError.Invalid)
          this.#leave(invalidation, isDelayed ? cause : undefined)
        })
      ))
    )
  }

  leave(): void {
    for (const invalidation of this.#invalidations()) this.#leave(invalidation, undefined)
  }

  /** All keys and tags are one invalidation. */
  #invalidations(): Array<Invalidation> {
    const cleared = [...this.Prefix.keys()].map((prefix) => invalidationOf("Prefix", [prefix]))
    const keys = [...this.Keys.keys()]
    return keys.length === 0 ? cleared : [{ _tag: "Keys", keys }, ...cleared]
  }

  #leave(invalidation: Invalidation, cause: Cause.Cause<unknown> | undefined): void {
    const [{ _tag }, { process: { unsent } }] = [invalidation, this.#target]
    const byReport = Map.groupBy(namesOf(invalidation), (name) => this[_tag].get(name)!)
    for (const [report, names] of byReport) {
      unsent.add(invalidationOf(_tag, names), report, true)
      if (cause !== undefined) report("Delayed", names[0]!, cause)
    }
  }
}

export class Transaction {
  #isOpen = true
  readonly #notes = new Map<Target["process"], Notes>()
  readonly #mayNeverEnd: boolean

  /** With `mayNeverEnd`, no process keeps its notes for the time when that process closes. */
  constructor({ mayNeverEnd = false } = {}) {
    this.#mayNeverEnd = mayNeverEnd
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get notes(): Iterable<Pending<Report>> {
    return this.#notes.values()
  }

  note(note: Note): void {
    if (!this.#isOpen) throw new Error("an invalidation was noted after the end of its transaction")
    const { target } = note
    if (namesOf(note.invalidation).length === 0) return
    const notes = this.#notes.getOrInsertComputed(target.process, () => new Notes(target))
    notes.add(note)
    const { process: { openNotes } } = target
    if (!this.#mayNeverEnd) openNotes.add(notes)
  }

  /**
   * Ends it, and sends its notes. That never fails, because the rows may be committed. The process
   * retries whatever the cluster has not confirmed in time.
   */
  readonly end: Effect.Effect<void> = Effect.suspend(() =>
    Effect.all(this.#close().flatMap((notes) => notes.send()), {
      concurrency: "unbounded",
      discard: true
    })
  )

  /** Ends it for a caller that cannot wait. The process sends its notes in the background. */
  abandon(): void {
    for (const notes of this.#close()) notes.leave()
  }

  #close(): Array<Notes> {
    const all = [...this.#notes.values()]
    this.#isOpen = false
    for (const [{ openNotes }, notes] of this.#notes) openNotes.delete(notes)
    this.#notes.clear()
    return all
  }
}

/**
 * `Call.hides` for a caller in these transactions, or undefined if they have no notes. The notes
 * for other clients count, too, because these may use the same cluster.
 */
export const hidesOf = (all: ReadonlyArray<Transaction>): Call["hides"] => {
  if (all.length === 0) return undefined
  const notes = all.flatMap((each) => [...each.notes])
  return notes.length === 0 ? undefined : (...value) => notes.some((it) => it.concerns(...value))
}
