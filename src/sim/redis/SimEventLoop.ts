/**
 * The event loop of a simulated process (service/EventLoop.ts). Simulated time stands still within
 * a turn, so the seed decides when the monotonic clock leaps, and thereby where a time slice ends.
 */
import type { EventLoop } from "../../service/EventLoop.ts"
import type { Host } from "../cluster/Host.ts"
import type { Rng } from "../engine/Rng.ts"
import type { World } from "../engine/World.ts"

/** The share of the clock's readings at which it leaps, in a fast, a usual and a slow process. */
const LEAPS_PER_MILLE = [0, 30, 200] as const

/** A little more than the longest time slice of the server. */
const LONGEST_LEAP_MILLIS = 10

/** How long one iteration of the event loop may take, in an idle and in a busy process. */
const ITERATION_MICROS = [50, 5_000] as const

/** For the process that runs on `host` now. */
export const make = ({ timeline }: World, host: Host, rng: Rng): EventLoop["Service"] => {
  const { clock: { service: clock }, number } = host
  const { scheduler } = host.process!
  const leaps = rng.oneOf(LEAPS_PER_MILLE)
  const iterationMicros = rng.oneOf(ITERATION_MICROS)
  let leapedMillis = 0
  const soon = (work: () => void): void => scheduler.scheduleTask(work)
  const after = (micros: number, work: () => void) =>
    timeline.after(micros, number, "event loop of the server", () => soon(work))
  const later = (work: () => void): void => void after(rng.between(1, iterationMicros), work)
  return {
    nowMillis: clock.currentTimeMillisUnsafe,
    monotonicMillis: () => {
      if (rng.chance(leaps)) leapedMillis += rng.between(1, LONGEST_LEAP_MILLIS)
      return Number(clock.monotonicTimeNanosUnsafe()) / 1e6 + leapedMillis
    },
    soon,
    afterIo: later,
    background: later,
    after: (millis, work) => {
      const timer = after(1_000 * millis, work)
      return () => void (timer.isCancelled = true)
    }
  }
}
