/**
 * Runs the work of the typed API, mostly of its loading caches, outside of the callbacks of its
 * node or client. What a turn collects leaves as one request. A burst is spread over turns of the
 * event loop: done at once, it would block the process for seconds, which would lose its claims and
 * its node.
 */
import { Queue } from "../../base/Queue.ts"
import type { AfterIo } from "../../base/ReadSlices.ts"

/** Time that each of the two queues gets in one turn. */
const TURN_MILLIS = 3

/** Maximum number of tasks that each queue runs in one turn. */
export const TURN_TASKS = 2_048

/**
 * Maximum number of turns at one reading of the clock. The next turn sleeps first, because a
 * simulated clock would otherwise stand still.
 */
const STANDSTILL_TURNS = 256

type Task = () => void

export interface Dependencies {
  readonly afterIo: AfterIo
  readonly nowMillis: () => number
  readonly sleep: (millis: number, work: () => void) => void
}

export class Turns {
  readonly #deps: Dependencies
  readonly #lookups = new Queue<Task>()
  readonly #loads = new Queue<Task>()
  #isDue = false
  #lastMillis = 0
  #turnsSince = 0

  constructor(deps: Dependencies) {
    this.#deps = deps
  }

  /** For the work of lookups, so that hits never queue behind misses. */
  first(task: Task): void {
    this.#lookups.add(task)
    this.#schedule()
  }

  /** Runs `task` after all that were added before it. */
  later(task: Task): void {
    this.#loads.add(task)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isDue) return
    this.#isDue = true
    if (this.#turnsSince < STANDSTILL_TURNS) this.#deps.afterIo(this.#turn)
    else this.#deps.sleep(1, this.#turn)
  }

  readonly #turn = (): void => {
    const nowMillis = this.#deps.nowMillis()
    this.#turnsSince = nowMillis === this.#lastMillis ? this.#turnsSince + 1 : 0
    this.#lastMillis = nowMillis
    try {
      this.#run(this.#loads, this.#run(this.#lookups, nowMillis))
    } finally {
      this.#isDue = false
      if (!this.#lookups.isEmpty || !this.#loads.isEmpty) this.#schedule()
    }
  }

  /** Returns the time at its end. */
  #run(queue: Queue<Task>, fromMillis: number): number {
    let nowMillis = fromMillis
    for (let left = TURN_TASKS; left > 0 && nowMillis < fromMillis + TURN_MILLIS; left--) {
      const task = queue.take()
      if (task === undefined) break
      task()
      nowMillis = this.#deps.nowMillis()
    }
    return nowMillis
  }
}
