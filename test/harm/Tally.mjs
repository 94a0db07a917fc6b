/** What one program suffers in one run. All its processes share this object. */

/**
 * The figures, from the worst kind down. A change counts only if it exceeds `least`. A figure that
 * `breaksPromise` is 0 in every correct run, so chance cannot explain it.
 */
export const FIGURES = {
  "wrong values": { least: 0, breaksPromise: true },
  "lost writes": { least: 0, breaksPromise: true },
  "lost messages": { least: 0.5 },
  "repeated effects": { least: 0.5 },
  "failed calls": { least: 0.5 },
  "slowest call s": { least: 0.05 },
  "loads": { least: 1.5 },
  "entries per call": { least: 0.1 }
}

/** How long a program may take to settle after its last call. BullMQ's locks last 30 s. */
const SETTLE_MILLIS = 70_000
const POLL_MILLIS = 100

export const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis))

/** Waits until `isDone` resolves to true, or the time is up. */
export const settle = async (isDone, millis = SETTLE_MILLIS) => {
  for (const end = Date.now() + millis; Date.now() < end && !await isDone();) {
    await sleep(POLL_MILLIS)
  }
}

export class Tally {
  figures = Object.fromEntries(Object.keys(FIGURES).map((name) => [name, 0]))
  /** The calls that have succeeded, also those of the programs beside the measured one. */
  successes = 0
  isOver = false
  /** The start times of the open calls. */
  #open = new Set()

  add(figure, count = 1) {
    this.figures[figure] += Number(count)
  }

  /** Makes a call of the measured program. Resolves to `{ value }`, or to nothing if it fails. */
  async call(work) {
    const call = { beganAt: Date.now() }
    this.#open.add(call)
    try {
      const value = await work()
      this.successes++
      return { value }
    } catch {
      if (this.#open.has(call)) this.add("failed calls")
    } finally {
      if (this.#open.delete(call)) this.#took(Date.now() - call.beganAt)
    }
  }

  #took(millis) {
    this.figures["slowest call s"] = Math.max(this.figures["slowest call s"], millis / 1_000)
  }

  /** Calls `work(number)` at a fixed rate, as requests arrive: none waits for an earlier one. */
  every(millis, work) {
    let count = 0
    const timer = setInterval(() => this.isOver ? clearInterval(timer) : work(count++), millis)
  }

  /** Makes no more calls. A call that does not end has failed, and has no duration. */
  async end() {
    this.isOver = true
    await settle(() => this.#open.size === 0)
    this.add("failed calls", this.#open.size)
    this.#open.clear()
  }
}
