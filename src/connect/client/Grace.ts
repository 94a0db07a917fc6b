/**
 * Postpones the deadlines of a client whose process was frozen or blocked. When it goes on, its
 * timer runs first, while the replies still wait in the socket. So after a late tick, no request
 * expires for as long as the tick was late, and at most for the request timeout.
 *
 * No clock is changed, so the pause still counts for leases and for the age of a near cache.
 */
export class Grace {
  readonly #limitMillis: number
  #beginMillis = -Infinity
  #endMillis = -Infinity

  constructor(limitMillis: number) {
    this.#limitMillis = limitMillis
  }

  get endMillis(): number {
    return this.#endMillis
  }

  /** Call it at each tick. Returns the time up to which deadlines count as passed. */
  expiredUpTo(nowMillis: number, lateMillis: number): number {
    if (nowMillis < this.#endMillis) return -Infinity
    // What was overdue when the last period began gets no second one. Otherwise nothing would ever
    // expire in a process that is always late.
    const expiredMillis = lateMillis > 0 ? this.#beginMillis : nowMillis
    this.#beginMillis = nowMillis
    this.#endMillis = nowMillis + Math.min(lateMillis, this.#limitMillis)
    return expiredMillis
  }
}
