/**
 * The work of `hold` and `singleton` that runs in one process. A closing cache waits for it, and
 * never releases its leases, because the next holder would then work at the same time.
 */
import { Effect, Exit } from "effect"
import type { Cancel } from "../access/Access.js"
import type { Grant } from "../api/Data.js"
import { Lifetime } from "./Lifetime.js"

export class LeaseWork {
  /** Ends when a closing cache waits for the work no longer. */
  readonly wait = new Lifetime()
  /** The names of the leases, by their tokens. */
  readonly #running = new Map<number, string>()
  readonly #awaited = new Set<number>()
  #isClosing = false

  get isRunning(): boolean {
    return this.#running.size > 0
  }

  readonly has = (token: number): boolean => this.#running.has(token)

  begin({ name, token }: Grant): void {
    this.#running.set(token, name)
    this.#awaited.add(token)
  }

  end(token: number): void {
    this.#running.delete(token)
    this.ignore(token)
  }

  /** The work goes on, but a closing cache does not wait for it. */
  ignore(token: number): void {
    this.#awaited.delete(token)
    if (this.#isClosing && this.#awaited.size === 0) this.wait.finish(Exit.void)
  }

  /** The cache begins to close, and no further work begins. `deadline` limits the wait. */
  close(deadline: (giveUp: () => void) => Cancel): void {
    this.#isClosing = true
    const finish = (): void => this.wait.finish(Exit.void)
    if (this.#awaited.size === 0) finish()
    else this.wait.onEnd(deadline(finish))
  }

  /** Tells the application of the leases that a closed cache leaves behind. */
  readonly warn: Effect.Effect<void> = Effect.suspend(() => {
    const [name] = this.#running.values()
    if (name === undefined) return Effect.void
    const others = this.#running.size > 1 ? `, and so do ${this.#running.size - 1} more` : ""
    return Effect.logWarning(
      `the lease ${JSON.stringify(name)} lasts until its TTL ends${others}, because its work ` +
        "still runs while the cache is closed. End the work when its lease is lost, within " +
        "requestTimeout, and close the cache outside of it"
    )
  })
}
