/** Many timeouts on one timer. Most are cancelled, and a timer of Effect's clock costs a fiber. */
import type { Cancel } from "../../access/Access.ts"

interface Alarm {
  readonly atMillis: number
  readonly work: () => void
}

export interface Dependencies {
  readonly nowMillis: () => number
  readonly sleep: (millis: number, work: () => void) => Cancel
}

export class Alarms {
  readonly #deps: Dependencies
  /** Alarms with the same delay are due in the order in which they were set. */
  readonly #byDelay = new Map<number, Set<Alarm>>()
  #armedFor = Infinity
  #disarm: Cancel | undefined

  constructor(deps: Dependencies) {
    this.#deps = deps
  }

  /** `work` must not throw. */
  after(millis: number, work: () => void): Cancel {
    const alarm = { atMillis: this.#deps.nowMillis() + millis, work }
    const alarms = this.#byDelay.getOrInsertComputed(millis, () => new Set()).add(alarm)
    this.#arm(alarm.atMillis)
    return () => {
      this.#remove(millis, alarms, alarm)
      if (this.#byDelay.size > 0) return
      // A timer on the application's clock would keep its process alive.
      this.#disarm?.()
      this.#disarm = undefined
      this.#armedFor = Infinity
    }
  }

  #remove(millis: number, alarms: Set<Alarm>, alarm: Alarm): void {
    if (alarms.delete(alarm) && alarms.size === 0) this.#byDelay.delete(millis)
  }

  #arm(atMillis: number): void {
    if (atMillis >= this.#armedFor) return
    this.#armedFor = atMillis
    this.#disarm?.()
    this.#disarm = this.#deps.sleep(Math.max(0, atMillis - this.#deps.nowMillis()), this.#ring)
  }

  readonly #ring = (): void => {
    // A test may have faked the timers, and not the time.
    const nowMillis = Math.max(this.#armedFor, this.#deps.nowMillis())
    const due: Array<Alarm> = []
    let nextMillis = Infinity
    for (const [millis, alarms] of this.#byDelay) {
      for (const alarm of alarms) {
        if (alarm.atMillis > nowMillis) {
          nextMillis = Math.min(nextMillis, alarm.atMillis)
          break
        }
        due.push(alarm)
        this.#remove(millis, alarms, alarm)
      }
    }
    this.#armedFor = Infinity
    this.#disarm = undefined
    this.#arm(nextMillis)
    for (const { work } of due) work()
  }
}
