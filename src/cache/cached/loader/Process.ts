/** What the loading caches of one process share, as long as its node or client lives. */
import type { Scope } from "effect"
import { Clock, Duration, Effect } from "effect"
import { Chain } from "../../../base/Chain.ts"
import type { Scheduler } from "../../scheduler/Scheduler.ts"
import type { Dependencies as OutageDependencies } from "./Outages.ts"
import { Outages } from "./Outages.ts"
import { RecentKeys } from "./RecentKeys.ts"
import { Refreshes } from "./Refreshes.ts"
import type { Dependencies as UnsentDependencies } from "./Unsent.ts"
import { Unsent } from "./Unsent.ts"

/** Time after a slow miss within which another miss of the same key counts as repeated. */
export const REPEATED_MILLIS = 60_000

/** Maximum number of keys whose slow misses are remembered. The latest ones are kept. */
export const REPEATED_KEYS = 10_000

export interface Process {
  readonly outages: Outages
  readonly refreshes: Refreshes
  readonly unsent: Unsent
  /** The keys whose miss has not waited for a slow claim. */
  readonly unstored: RecentKeys
  /** The notes of the open database transactions (Transaction.ts). */
  readonly openNotes: Set<{ readonly leave: () => void }>
  /** Are called when the process closes its node or client. */
  readonly closers: Chain<() => void>
  readonly isClosed: () => boolean
  /** Whether no call waits and no load runs. */
  readonly isIdle: () => boolean
}

export interface Dependencies extends OutageDependencies, Pick<UnsentDependencies, "send"> {
  readonly scheduler: Scheduler
  /** How long closing waits for the invalidations of database transactions. Default 0. */
  readonly closeMillis?: number
}

export const make = (deps: Dependencies): Effect.Effect<Process, never, Scope.Scope> =>
  Effect.gen(function*() {
    const { clock, closeMillis = 0, scheduler: { fork, nowMillis }, send } = deps
    const unsent = new Unsent({
      send,
      fork: (work) => fork(Effect.provideService(work, Clock.Clock, clock))
    })
    const closers = new Chain<() => void>()
    let isClosed = false
    yield* Effect.addFinalizer(() =>
      Effect.sync(() => {
        isClosed = true
        unsent.close()
        closers.drain((close) => close())
      })
    )
    const openNotes: Process["openNotes"] = new Set()
    yield* Effect.addFinalizer(() =>
      Effect.suspend(() => {
        // That is too early for an open transaction, but the last chance. Its end is reported.
        for (const notes of openNotes) notes.leave()
        return unsent.mayClose.isOpen()
          ? Effect.void
          : Effect.raceFirst(unsent.mayClose.await, clock.sleep(Duration.millis(closeMillis)))
      })
    )
    return {
      outages: yield* Outages.make(deps),
      refreshes: new Refreshes(),
      unsent,
      unstored: new RecentKeys(nowMillis, REPEATED_MILLIS, REPEATED_KEYS),
      openNotes,
      closers,
      isClosed: () => isClosed,
      isIdle: () => closers.oldest === undefined
    }
  })
