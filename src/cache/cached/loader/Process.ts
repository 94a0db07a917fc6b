/** What the loading caches of one process share, as long as its node or client lives. */
import type { Scope } from "effect"
import { Clock, Effect } from "effect"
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
  /** Are called when the process closes its node or client. */
  readonly closers: Chain<() => void>
  readonly isClosed: () => boolean
  /** Whether no call waits and no load runs. */
  readonly isIdle: () => boolean
}

export interface Dependencies extends OutageDependencies, Pick<UnsentDependencies, "send"> {
  readonly scheduler: Scheduler
}

export const make = (deps: Dependencies): Effect.Effect<Process, never, Scope.Scope> =>
  Effect.gen(function*() {
    const { clock, scheduler: { fork, nowMillis }, send } = deps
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
    return {
      outages: yield* Outages.make(deps),
      refreshes: new Refreshes(),
      unsent,
      unstored: new RecentKeys(nowMillis, REPEATED_MILLIS, REPEATED_KEYS),
      closers,
      isClosed: () => isClosed,
      isIdle: () => closers.oldest === undefined
    }
  })
