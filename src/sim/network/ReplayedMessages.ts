/**
 * Records the messages that arrive on a link during an `Echo` fault (faults/Scenario.ts). They are
 * delivered a second time when the last such fault on the link ends.
 */

export class ReplayedMessages<A> {
  /** By link: the number of `Echo` faults in progress. */
  readonly #recording: Uint8Array
  readonly #recorded: ReadonlyArray<Array<A>>
  readonly #limit: number

  /** Records at most the last `limit` messages of each link. */
  constructor(links: number, limit: number) {
    this.#recording = new Uint8Array(links)
    this.#recorded = Array.from({ length: links }, () => [])
    this.#limit = limit
  }

  begin(link: number): void {
    this.#recording[link]! += 1
  }

  record(link: number, message: A): void {
    if (this.#recording[link] === 0) return
    const recorded = this.#recorded[link]!
    if (recorded.push(message) > this.#limit) recorded.shift()
  }

  /**
   * Ends one `Echo` fault on the link. Returns the recorded messages, to be delivered again in this
   * order, or none while another `Echo` fault on the link lasts.
   */
  end(link: number): ReadonlyArray<A> {
    this.#recording[link] = Math.max(0, this.#recording[link]! - 1)
    return this.#recording[link] === 0 ? this.#recorded[link]!.splice(0) : []
  }

  discard(link: number): void {
    this.#recording[link] = 0
    this.#recorded[link]!.length = 0
  }
}
