/**
 * The clock of one simulated node: Effect's `Clock` in simulated time (Timeline.ts). The wall clock
 * may be wrong, may run too fast or too slow, and may jump. The monotonic clock may only run too
 * fast or too slow.
 */
import { type Clock, Duration, Effect } from "effect"
import {
  READING_MILLIS,
  ROUND_TRIP_LIMIT_MILLIS,
  TOLERANCE_MILLIS
} from "../../node/checks/ClusterClock.ts"
import type { ClockConditions } from "../faults/Scenario.ts"
import type { Timeline } from "./Timeline.ts"

const MILLION = 1_000_000

/**
 * The wall-clock time at the start of a simulation: 2026-01-01T00:00:00Z. It is realistic, so that
 * code that only works with small timestamps fails.
 */
export const EPOCH_MILLIS = 1_767_225_600_000

/** What a monotonic clock with this drift shows at the true time `micros`. */
export const drifted = (micros: number, driftPartsPerMillion: number): number =>
  micros + Math.floor(micros * driftPartsPerMillion / MILLION)

const dateOf = (micros: number): number => EPOCH_MILLIS + Math.floor(micros / 1_000)

/**
 * The least and the greatest error of the times that nodes use. If clocks are far apart, a node may
 * use a reading of another one, which has aged on its way and is carried on by its own drift.
 */
const errorsOf = (clocks: ReadonlyArray<SimClock>, micros: number): SimClock["errorMillis"] => {
  const least = Math.min(...clocks.map(({ errorMillis }) => errorMillis.least))
  const most = Math.max(...clocks.map(({ errorMillis }) => errorMillis.most))
  const drift = Math.max(...clocks.map((clock) => Math.abs(clock.drift))) / MILLION
  const driftMillis = 2 + Math.ceil(2 * drift * Math.min(READING_MILLIS, micros / 1_000))
  const lateMillis = ROUND_TRIP_LIMIT_MILLIS + driftMillis
  return most - least + lateMillis <= TOLERANCE_MILLIS
    ? { least, most }
    : { least: least - lateMillis, most: most + driftMillis }
}

/** The true time `micros` by the slowest that any of these clocks has been so far. */
export const earliestAt = (clocks: ReadonlyArray<SimClock>, micros: number): number =>
  dateOf(micros) + errorsOf(clocks, micros).least

/** The true time `micros` by the fastest that any of these clocks has been so far. */
export const latestAt = (clocks: ReadonlyArray<SimClock>, micros: number): number =>
  dateOf(micros) + errorsOf(clocks, micros).most

export class SimClock {
  /** By how much the wall clock was ahead of the true time, in all its readings so far. */
  readonly errorMillis: { least: number; most: number }
  readonly #timeline: Timeline
  readonly #owner: number
  readonly drift: number
  /** The true time of the last jump. */
  jumpedMicros = -Infinity
  #skewMillis: number
  readonly service: Clock.Clock

  constructor(timeline: Timeline, owner: number, conditions: ClockConditions) {
    this.#timeline = timeline
    this.#owner = owner
    this.drift = conditions.driftPartsPerMillion
    this.#skewMillis = conditions.skewMillis
    this.errorMillis = { least: conditions.skewMillis, most: conditions.skewMillis }
    this.service = {
      currentTimeMillisUnsafe: () => this.#wallMillis(),
      currentTimeNanosUnsafe: () => this.#monotonicNanos(),
      monotonicTimeNanosUnsafe: () => this.#monotonicNanos(),
      currentTimeMillis: Effect.sync(() => this.#wallMillis()),
      currentTimeNanos: Effect.sync(() => this.#monotonicNanos()),
      monotonicTimeNanos: Effect.sync(() => this.#monotonicNanos()),
      sleep: (duration) => this.#sleep(duration)
    }
  }

  /** Moves the wall clock by `millis`. */
  jump(millis: number): void {
    this.#skewMillis += millis
    this.jumpedMicros = this.#timeline.nowMicros
  }

  /**
   * The wall clock, for oracles. Unlike the readings of a node, it is not a part of `errorMillis`.
   */
  get shownMillis(): number {
    return dateOf(this.#monotonicMicros()) + this.#skewMillis
  }

  #monotonicMicros(): number {
    return drifted(this.#timeline.nowMicros, this.drift)
  }

  #monotonicNanos(): bigint {
    return BigInt(this.#monotonicMicros()) * 1_000n
  }

  #wallMillis(): number {
    const millis = this.shownMillis
    const error = millis - dateOf(this.#timeline.nowMicros)
    this.errorMillis.least = Math.min(this.errorMillis.least, error)
    this.errorMillis.most = Math.max(this.errorMillis.most, error)
    return millis
  }

  /** Sleeps until the node's own clock has advanced by at least `duration`. */
  #sleep(duration: Duration.Duration): Effect.Effect<void> {
    const micros = Math.max(0, Math.ceil(Duration.toMillis(duration) * 1_000))
    const trueMicros = Math.ceil(micros * MILLION / (MILLION + this.drift)) + 1
    return Effect.callback<void>((resume) => {
      const timer = this.#timeline.after(
        trueMicros,
        this.#owner,
        "timer",
        () => resume(Effect.void)
      )
      return Effect.sync(() => void (timer.isCancelled = true))
    })
  }
}
