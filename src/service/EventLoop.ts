/**
 * The time and the callbacks of a server that runs no Effect for a request. Effect's `Clock` and
 * `Scheduler` would need a fiber for each of these calls.
 */
import { Context } from "effect"

export type Cancel = () => void

export class EventLoop extends Context.Service<EventLoop, {
  /** The wall clock, in milliseconds since 1970. */
  readonly nowMillis: () => number
  /** Never goes back. It may advance within a turn, which ends the slices of long work. */
  readonly monotonicMillis: () => number
  /** Runs `work` when the current turn has ended, before any socket is read. */
  readonly soon: (work: () => void) => void
  /** Runs `work` after all sockets that are readable have been read. */
  readonly afterIo: (work: () => void) => void
  /** Runs `work` as background work (service/Background.ts). */
  readonly background: (work: () => void) => void
  readonly after: (millis: number, work: () => void) => Cancel
}>()("raftcache/EventLoop") {}
