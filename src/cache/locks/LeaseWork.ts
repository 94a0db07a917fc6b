/**
 * The work of `hold` and `singleton` that runs in one process. A closing cache waits for it, and
 * never releases its leases, because the next holder would then work at the same time.
 */
import { Effect, Exit } from "effect"
import type { Cancel } from "../../access/Access.ts"
import type { Grant } from "../../api/Data.ts"
import { Lifetime } from "../requests/Lifetime.ts"

export class LeaseWork {
  /** Ends when a closing cache waits for the work no longer. */
  readonly wait = new Lifetime()
  /** Ends when it waits at most for work that has itself called `close`. */
  readonly waitForOthers = new Lifetime()
  /** The names of the leases, by their tokens. */
  readonly #running = new Map<number, string>()
  readonly #others = new Set<number>()
  #isClosing = false

  get isRunning(): boolean {
    return this.#running.size > 0
  }

  readonly has = (token: number): boolean => this.#running.has(token)

  begin({ name, token }: Grant): void {
    this.#running.set(token, name)
    this.#others.add(token)
  }

  end(token: number): void {
    this.#running.delete(token)
    this.closes(token)
  }

  /** The work has called `close`, and may not end before that call returns. */
  closes(token: number): void {
    this.#others.delete(token)
    this.#review()
  }

  /** The cache begins to close, and no further work begins. `deadline` limits the wait. */
  close(deadline: (giveUp: () => void) => Cancel): void {
    this.#isClosing = true
    this.#review()
    if (this.isRunning) this.wait.onEnd(deadline(() => this.wait.finish(Exit.void)))
  }

  #review(): void {
    if (this.#isClosing && this.#others.size === 0) this.waitForOthers.finish(Exit.void)
    if (this.#isClosing && !this.isRunning) this.wait.finish(Exit.void)
  }

  /** Tells the application of the leases that a closed cache leaves behind. */
  readonly warn: Effect.Effect<void> = Effect.suspend(() => {
    const [name] = this.#running.values()
    if (name === undefined) return Effect.void
    const others = this.#running.size > 1 ? `, and so do ${this.#running.size - 1} more` : ""
    return Effect.logWarning(
      `the lease ${JSON.stringify(name)} lasts until its TTL ends${others}, because its work ` +
        "still runs while the cache is closed. End the work when its lease is lost, within " +
        "requestTimeout"
    )
  })
}
