/**
 * Lets a snapshot keep ahead of the writes. Its frozen view holds the values that are replaced
 * before it has passed them. When those take too much memory, entries wait before they are applied.
 * That gives the snapshot the processor, and slows down the clients that wait for their writes.
 * A digest (checks/Digester.ts) has such a view, too, and is paced in the same way.
 */
import type { Config } from "../raft/State.ts"
import type { StateMachine } from "../service/StateMachine.ts"

/** Replaced values may take this fraction of the state, and at least as much as the log's tail. */
const FREE_FRACTION = 1 / 16

/** They may grow further by this fraction of what the snapshot has written. */
const EARNED_FRACTION = 1 / 16

export class SnapshotPace {
  readonly #memory: StateMachine["Service"]["memory"]
  readonly #leastBytes: number
  readonly #wake: () => void
  /** The size of the state when the snapshot began. */
  #firstBytes = 0
  /** Infinity while no snapshot is taken. */
  #allowedBytes = Infinity
  #isAwaited = false

  /** `wake` is called when a snapshot that was found to be behind has caught up. */
  constructor(
    { memory }: Pick<StateMachine["Service"], "memory">,
    { tailBytes }: Config["limits"],
    wake: () => void
  ) {
    this.#memory = memory
    this.#leastBytes = tailBytes
    this.#wake = wake
  }

  begin(): void {
    if (this.#memory === undefined) return
    const { frozenBytes, usedBytes } = this.#memory()
    this.#firstBytes = usedBytes + frozenBytes
    this.#allowedBytes = Math.max(this.#leastBytes, FREE_FRACTION * usedBytes)
  }

  /** Called with the size of each part, and with `Infinity` at the end. */
  advance(bytes: number): void {
    this.#allowedBytes += EARNED_FRACTION * bytes
    if (this.#isAwaited && !this.isBehind()) this.#wake()
  }

  isBehind(): boolean {
    if (this.#allowedBytes === Infinity) return (this.#isAwaited = false)
    const { frozenBytes, usedBytes } = this.#memory!()
    // A deleted value takes no more memory in the view than it did before.
    const extraBytes = Math.min(frozenBytes, usedBytes + frozenBytes - this.#firstBytes)
    return (this.#isAwaited = extraBytes > this.#allowedBytes)
  }
}
