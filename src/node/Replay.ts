/** Applies a log without a cluster. All its entries count as committed. */
import { Clock, Effect } from "effect"
import type { Entry } from "../raft/Entry.ts"
import type { Index } from "../raft/EntryId.ts"
import type { Trials } from "../service/StateMachine.ts"
import type { Storage, StorageError } from "../service/Storage.ts"
import type { Applier } from "./Applier.ts"
import * as Ticker from "./Ticker.ts"
import { Verdicts } from "./Verdicts.ts"

export interface Dependencies extends Pick<Storage["Service"], "readEntries"> {
  readonly applier: Applier
  readonly trials: Trials | undefined
  /** The last entry of the log. */
  readonly last: Index
  /**
   * A trial whose verdict the log lacks is dismissed. With this, it first runs for as long as a
   * leader would let it.
   */
  readonly runsUndecided?: true
}

/** Returns a function that applies the next entries. */
export const make = (
  { applier, last, readEntries, runsUndecided, trials }: Dependencies
): (entries: ReadonlyArray<Entry>) => Effect.Effect<void, StorageError> => {
  const verdicts = new Verdicts(trials)
  let ahead: ReadonlyArray<Entry> = []
  const entryAt = (index: Index): Entry | undefined => ahead[index - (ahead[0]?.index ?? index)]
  return (entries) =>
    Effect.gen(function*() {
      const elapsedMicros = Ticker.stopwatch(yield* Clock.Clock)
      for (const _ of applier.apply(entries)) {
        const trial = verdicts.open
        if (trial === undefined) continue
        let lacking: Index | undefined
        while ((lacking = verdicts.search(trial, entryAt, last)) !== undefined) {
          ahead = yield* readEntries(lacking)
        }
        trial.millis = elapsedMicros() / 1_000
        if (runsUndecided !== true || trial.propose() !== undefined) verdicts.open?.dismiss()
      }
    })
}
