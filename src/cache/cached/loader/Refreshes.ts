/**
 * The refreshes of stale values in one process, of `cached` and `getOrSet`. No caller waits for
 * them, so a process that closes its client or is frozen could lose each of them unnoticed.
 */
import type { Key } from "../../../contract/Key.ts"

/** Number of times that the claim of a refresh must expire before the refresh is reported. */
const EXPIRIES = 3

/** Maximum number of values whose expired claims are counted. */
const COUNTED_VALUES = 10_000

const CUT_OFF = "the client was closed before the refresh had ended. `close` waits for up to " +
  "requestTimeout, but not for a refresh that has exceeded maxWait or has called `close`. Raise " +
  "those limits, or leave out staleFor"

export const NOT_BEGUN = "the client was closed while this refresh, and perhaps others, waited " +
  "for earlier ones. Use loadMany, or leave out staleFor"

export const FROZEN = `this process was frozen or blocked during ${EXPIRIES} attempts in a row ` +
  "to refresh the value. On a serverless platform that freezes it between calls, leave out staleFor"

export class Refreshes {
  /** Each with the function that reports it. */
  readonly #running = new Map<object, (why: string) => void>()
  /** The running refreshes that a closing client waits for, each with its `onClose`. */
  readonly #awaited = new Map<object, (() => void) | undefined>()
  /** By revision and key, the oldest first. */
  readonly #expiries = new Map<string, number>()
  #onEnd: (() => void) | undefined

  get isClosing(): boolean {
    return this.#onEnd !== undefined
  }

  get areAwaited(): boolean {
    return this.#awaited.size > 0
  }

  begin(refresh: object, report: (why: string) => void, onClose?: () => void): void {
    this.#running.set(refresh, report)
    this.#awaited.set(refresh, onClose)
  }

  /**
   * Notes that the load of a refresh has lasted `maxWait`, and may hang. A `close` that already
   * waits for it goes on.
   */
  overdue(refresh: object): void {
    if (!this.isClosing) this.#awaited.delete(refresh)
  }

  end(refresh: object): void {
    this.#running.delete(refresh)
    if (this.#awaited.delete(refresh)) this.#onEnd?.()
  }

  /** The client begins to close. Calls `onEnd` after each refresh that it waits for. */
  close(onEnd: () => void): void {
    this.#onEnd = onEnd
    for (const onClose of this.#awaited.values()) onClose?.()
  }

  /** The client waits no longer. */
  cutOff(): void {
    for (const report of this.#running.values()) report(CUT_OFF)
  }

  /**
   * Counts a claim that has expired during a pause of this process. Returns true once for each
   * revision of a key, when that is to be reported.
   */
  expired(key: Key, revision: number): boolean {
    const name = `${revision} ${key}`
    const count = (this.#expiries.get(name) ?? 0) + 1
    if (this.#expiries.set(name, count).size > COUNTED_VALUES) {
      this.#expiries.delete(this.#expiries.keys().next().value!)
    }
    return count === EXPIRIES
  }
}
