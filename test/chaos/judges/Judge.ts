/**
 * A judge checks one feature of the embedded API on real processes. Its application runs in each of
 * three processes and records events. At the end, the judge reads the events of all of them.
 */
import type { Options, RaftCache } from "raftcache/promise"
import type { Reply } from "../../process/RespClient.ts"
import type { Draw } from "../Draw.ts"

/** The machine's monotonic clock in milliseconds: the same in all processes. */
export const now = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000

/** What every process records, whatever its application is. */
export type Common =
  | { readonly _tag: "Problem"; readonly text: string }
  /** The process did not run from `since` until the time of the event. */
  | { readonly _tag: "Paused"; readonly since: number }
  /** All loops of the application have ended. */
  | { readonly _tag: "Quiet" }
  | { readonly _tag: "Checked" }

export type Recorded<Event> = (Event | Common) & { readonly pid: number; readonly at: number }

/** The surroundings of an application in one process. */
export interface Member<Event> {
  /** 1, 2 or 3. */
  readonly number: number
  /** A folder that all processes share. */
  readonly folder: string
  readonly draw: Draw
  /** Whether the faults have ended, and the application should come to rest. */
  readonly isCalm: () => boolean
  readonly record: (event: Event) => void
  readonly problem: (text: string) => void
  /** Sends a command to the Redis port of this process. A client uses `cache.command`. */
  readonly redis: (...words: ReadonlyArray<string>) => Promise<Reply>
  /**
   * Repeats `step` until the faults have ended. An error is a problem, unless the documentation
   * allows it under faults, or its code or name is among `allowed`.
   */
  readonly repeat: (step: () => Promise<unknown>, ...allowed: ReadonlyArray<string>) => void
  /** Like `repeat`, but until the process ends. */
  readonly follow: (step: () => Promise<unknown>, ...allowed: ReadonlyArray<string>) => void
  /** Asks `question` until it finds no problem. Records the problem if that takes too long. */
  readonly eventually: (question: () => Promise<string | undefined>) => Promise<void>
}

export interface Judge<Event extends { readonly _tag: string }> {
  readonly options?: Partial<Options>
  /** Whether `FLUSHALL` is among the faults. */
  readonly survivesFlush: boolean
  /** Starts the application. Returns a check for when all processes have come to rest. */
  application(cache: RaftCache, member: Member<Event>): (() => Promise<void>) | undefined
  /** The event that shows that the application has done its work. */
  readonly progress: Event["_tag"]
  /** `events` are in the order of their times. */
  problems(events: ReadonlyArray<Recorded<Event>>): Iterable<string>
  /** The control: a cache with a defect. The judge must find a problem that matches `found`. */
  readonly control: {
    readonly defect: (cache: RaftCache) => RaftCache
    readonly found: RegExp
  }
}
