/**
 * Counters of a server since its start or the last CONFIG RESETSTAT, for `INFO stats`. The store
 * keeps some counters of its own.
 */

export interface Totals {
  connections: number
  rejectedConnections: number
  evictedClients: number
  commands: number
  /** Bytes received from clients, and bytes written to them. */
  inputBytes: number
  outputBytes: number
  /** Number of times that data was received, and that data was written. */
  inputs: number
  outputs: number
  errors: number
  deniedPasswords: number
  expiredKeys: number
}

const NOTHING: Totals = {
  connections: 0,
  rejectedConnections: 0,
  evictedClients: 0,
  commands: 0,
  inputBytes: 0,
  outputBytes: 0,
  inputs: 0,
  outputs: 0,
  errors: 0,
  deniedPasswords: 0,
  expiredKeys: 0
}

export const make = (): Totals => ({ ...NOTHING })

export const reset = (totals: Totals): void => void Object.assign(totals, NOTHING)

/** A rate is the mean of this many samples, as in Redis. */
const SAMPLES = 16

/** If no sample was taken for this long, the earlier samples are discarded. */
const PAUSE_MILLIS = 1_000

/** The growth rate of a counter, from samples taken at regular intervals. */
export class Rate {
  readonly #perSecond: Array<number> = []
  #total = 0
  #atMillis: number

  constructor(nowMillis: number) {
    this.#atMillis = nowMillis
  }

  /** Adds a sample. A counter that is lower than at the previous sample was reset. */
  sample(total: number, nowMillis: number): void {
    const grown = total < this.#total ? total : total - this.#total
    const millis = nowMillis - this.#atMillis
    this.#total = total
    this.#atMillis = nowMillis
    if (millis <= 0) return
    if (millis > PAUSE_MILLIS) this.#perSecond.length = 0
    this.#perSecond.push(grown * 1_000 / millis)
    if (this.#perSecond.length > SAMPLES) this.#perSecond.shift()
  }

  get perSecond(): number {
    return this.#perSecond.reduce((sum, each) => sum + each, 0) / SAMPLES
  }
}

/** The rates that INFO reports. */
export class Rates {
  readonly #totals: Totals
  readonly commands: Rate
  readonly inputBytes: Rate
  readonly outputBytes: Rate

  constructor(totals: Totals, nowMillis: number) {
    this.#totals = totals
    this.commands = new Rate(nowMillis)
    this.inputBytes = new Rate(nowMillis)
    this.outputBytes = new Rate(nowMillis)
  }

  /** Takes a sample of each counter. To be called about ten times a second. */
  sample(nowMillis: number): void {
    this.commands.sample(this.#totals.commands, nowMillis)
    this.inputBytes.sample(this.#totals.inputBytes, nowMillis)
    this.outputBytes.sample(this.#totals.outputBytes, nowMillis)
  }
}
