/**
 * Takes the place of an `Undo` in a dry run (kv/DryRun.ts). The store tells its `Undo` of each
 * change before it makes the change, so a guard that throws there keeps the store as it is.
 */
import { Undo } from "./Undo.js"

/** Ends a dry run. It is no `Error`, because a stack trace would cost more than the run. */
export const NEEDS_LOG = Symbol("the request needs a log entry")

export const needsLog = (): never => {
  throw NEEDS_LOG
}

export class Guard extends Undo {
  /** What a read also does on its node, such as counting a hit. A run that is given up does not. */
  readonly counts: Array<() => void> = []
  /** Whether `Database.readMillis` is close enough to the leader's time for a reply to show it. */
  readonly hasLeadersTime: () => boolean

  constructor(hasLeadersTime: () => boolean) {
    super([], undefined)
    this.hasLeadersTime = hasLeadersTime
  }

  /** Also puts off the counts of the reads on a frozen view, which is a store of its own. */
  extendTo(view: { undo: Undo | undefined }): void {
    view.undo = this
    this.counts.push(() => void (view.undo = undefined))
  }

  override save(): never {
    return needsLog()
  }

  override saveBytes(): never {
    return needsLog()
  }

  override saveWhole(): never {
    return needsLog()
  }

  /** A report is an effect even if no key changes: it may end the claim on a missing key. */
  override hold(): never {
    return needsLog()
  }
}

/** Undefined outside a dry run. */
export const guardOf = ({ undo }: { readonly undo: Undo | undefined }): Guard | undefined =>
  undo !== undefined && undo instanceof Guard ? undo : undefined
