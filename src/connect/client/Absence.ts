/** Tells whether a client has lacked something, such as a leader, for a whole request timeout. */
export class Absence {
  readonly #isPresent: () => boolean
  /** The deadline of a request that was made when the absence began. */
  #deadlineAtMillis = Infinity
  #isLong = false

  constructor(isPresent: () => boolean) {
    this.#isPresent = isPresent
  }

  get isLong(): boolean {
    return this.#isLong
  }

  /** Call it whenever the connection may have changed, with the deadline of a new request. */
  update(deadlineAtMillis: number): void {
    const isPresent = this.#isPresent()
    this.#deadlineAtMillis = isPresent
      ? Infinity
      : Math.min(this.#deadlineAtMillis, deadlineAtMillis)
    if (isPresent) this.#isLong = false
  }

  /** What was lacking has just been there. If it lacks again, a new absence begins. */
  end(): void {
    this.#deadlineAtMillis = Infinity
    this.#isLong = false
  }

  /** Expires like a request, so a pause of the process is no outage. Returns the next deadline. */
  expire(nowMillis: number): number {
    this.#isLong ||= nowMillis >= this.#deadlineAtMillis
    return this.#isLong ? Infinity : this.#deadlineAtMillis
  }
}
