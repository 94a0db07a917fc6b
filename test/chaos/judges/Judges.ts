/** All judges, by the names that `--judge` takes. */
import { bank } from "./Bank.ts"
import { changes } from "./Changes.ts"
import { getOrSet } from "./GetOrSet.ts"
import type { Judge } from "./Judge.ts"
import { leases } from "./Leases.ts"

export const judges = { leases, bank, changes, getOrSet } as unknown as Readonly<
  Record<string, Judge<{ readonly _tag: string }>>
>

/** What the processes of a trial are told, as JSON in the environment variable `CHAOS_TRIAL`. */
export interface Trial {
  readonly judge: string
  /** Whether the processes are clients of three servers, instead of members. */
  readonly connects: boolean
  readonly hasDefect: boolean
  readonly seed: number
  readonly folder: string
}

/** The signals by which a trial directs its processes. SIGTERM closes the cache. */
export const SIGNALS = { block: "SIGUSR2", calm: "SIGHUP", check: "SIGINT" } as const

/** Longer than the TTL of a lease. */
export const OUTAGE_MILLIS = 2_800

/** What a client prints when it has begun its work. */
export const CONNECTED = "has connected"

export const EVENTS_FILE = "events-"
