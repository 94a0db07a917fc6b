/**
 * Tells from which reading of the cluster's clock (Marks.ts) a computation of this process counts.
 * Any reading from before its start is safe, and the latest one is best.
 */
import type { Moment } from "./Marks.ts"

/**
 * Maximum number of remembered readings, and of remembered shared results. A computation that is
 * older than what is remembered is not stored.
 */
const REMEMBERED = 1_000

/** The least step of `now`, which a double still shows. */
const STEP_MILLIS = 0.001

/**
 * Maximum number of times that an older start time is passed on. Each computation that takes it is
 * a guess, so without a limit, overlapping ones could keep it alive for ever, and none would ever
 * be valid.
 */
const NESTING = 4

/** `born` is undefined if it is unknown. `steps` counts the computations that passed it on. */
export interface StartTime {
  readonly born: Moment | undefined
  readonly steps: number
}

interface Reading {
  readonly atMillis: number
  readonly moment: Moment
}

interface Shared extends StartTime {
  readonly atMillis: number
  readonly tags: ReadonlyArray<string>
}

/** The time as Next.js takes it. It forbids `Date.now` during a prerender. */
export const wallMillis = (): number => performance.timeOrigin + performance.now()

export class StartTimes {
  readonly #readings: Array<Reading> = []
  readonly #shared: Array<Shared> = []
  #forgottenAtMillis = 0
  #lastMillis = 0

  /** The time for the start of a computation. It never repeats. */
  now(): number {
    return this.#lastMillis = Math.max(wallMillis(), this.#lastMillis + STEP_MILLIS)
  }

  read(moment: Moment): void {
    if (this.#aheadOf(moment) <= 0) return
    if (this.#readings.push({ atMillis: this.now(), moment }) > REMEMBERED) this.#readings.shift()
  }

  /**
   * Notes a result that the computations under way may contain although it is older than they are.
   * Each that has all its tags then counts from its start time.
   */
  share({ born, steps }: StartTime, tags: ReadonlyArray<string>): void {
    if (steps >= NESTING || (born !== undefined && this.#aheadOf(born) >= 0)) return
    if (this.#shared.push({ atMillis: this.now(), born, steps, tags }) <= REMEMBERED) return
    this.#forgottenAtMillis = this.#shared.shift()!.atMillis
  }

  /** For a computation that began at this time, and has these tags. */
  of(beganMillis: number, tags: ReadonlyArray<string>): StartTime {
    const read = this.#readings.findLast(({ atMillis }) => atMillis < beganMillis)
    let startTime: StartTime = {
      born: beganMillis < this.#forgottenAtMillis ? undefined : read?.moment,
      steps: 0
    }
    for (const { atMillis, born, steps, tags: own } of this.#shared) {
      if (startTime.born === undefined) break
      if (atMillis < beganMillis || !own.every((tag) => tags.includes(tag))) continue
      const older = born?.epoch === startTime.born.epoch ? born : undefined
      if (older === undefined || older.time < startTime.born.time) {
        startTime = { born: older, steps: steps + 1 }
      }
    }
    return startTime
  }

  /** By how much a moment is later than the latest reading. NaN if they cannot be compared. */
  #aheadOf({ epoch, time }: Moment): number {
    const latest = this.#readings.at(-1)?.moment
    return latest !== undefined && latest.epoch === epoch ? time - latest.time : NaN
  }
}
